package io.spg99.base.message;

import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiFunction;
import java.util.stream.IntStream;

/**
 * The place of a message among several that carry one value together. {@link MessageAssembler} collects them.
 *
 * @param series a random number that all those messages have
 * @param index counts from 0
 */
public record MessagePart(long series, int index, int count) {

    /** Makes messages of at most {@code most} items each. An empty list still gives one message. */
    public static <T, M> List<M> split(List<T> items, int most, BiFunction<List<T>, MessagePart, M> message) {
        long series = ThreadLocalRandom.current().nextLong();
        int count = Math.max(1, Math.ceilDiv(items.size(), most));
        return IntStream.range(0, count)
                .mapToObj(index -> message.apply(
                        items.subList(index * most, Math.min(items.size(), (index + 1) * most)),
                        new MessagePart(series, index, count)))
                .toList();
    }

    public boolean endsSeries() {
        return index == count - 1;
    }
}
