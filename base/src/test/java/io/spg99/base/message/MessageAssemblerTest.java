package io.spg99.base.message;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MessageAssemblerTest {

    private record Sent(List<Integer> items, MessagePart part) {}

    private final MessageAssembler<List<Integer>> assembler = new MessageAssembler<>();

    private static List<Sent> split(Integer... items) {
        return MessagePart.split(List.of(items), 2, Sent::new);
    }

    /** Returns the values that these messages complete. */
    private List<List<Integer>> receive(Sent... messages) {
        return Stream.of(messages)
                .flatMap(sent -> assembler.add(sent.part(), sent.items()).stream())
                .map(parts -> parts.stream().flatMap(List::stream).toList())
                .toList();
    }

    @Test
    void givenTwoSenders_whenTheirPartsAlternate_thenBothValuesArrive() {
        List<Sent> one = split(1, 2, 3);
        List<Sent> other = split(4, 5, 6, 7);

        assertEquals(
                List.of(List.of(1, 2, 3), List.of(4, 5, 6, 7)),
                receive(one.get(0), other.get(0), one.get(1), other.get(1)));
    }

    @Test
    void givenALostPart_thenNothingOfThatValueArrives() {
        List<Sent> parts = split(1, 2, 3, 4, 5);

        assertEquals(List.of(), receive(parts.get(1), parts.get(2)));
        assertEquals(List.of(), receive(parts.get(0), parts.get(2)));
    }

    @Test
    void givenAnEmptyValueOrOneWithoutParts_thenItArrivesInOneMessage() {
        assertEquals(List.of(List.of()), receive(split().getFirst()));
        assertEquals(Optional.of(List.of(List.of(1))), assembler.add(null, List.of(1)));
    }

    @Test
    void givenTooManyIncompleteValues_thenTheOldestIsForgotten() {
        List<List<Sent>> all = Stream.generate(() -> split(1, 2, 3))
                .limit(MessageAssembler.MOST_INCOMPLETE + 1)
                .toList();
        all.forEach(parts -> receive(parts.getFirst()));

        assertEquals(List.of(), receive(all.get(0).getLast()));
        assertEquals(List.of(List.of(1, 2, 3)), receive(all.get(1).getLast()));
    }
}
