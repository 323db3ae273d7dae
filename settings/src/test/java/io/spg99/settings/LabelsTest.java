package io.spg99.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.testrules.Seed;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LabelsTest {

    private final Random random = Seed.random();

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ring=canary, plan = pro | plan=pro,ring=canary
            plan=pro,plan=pro       | plan=pro
            None                    | none
            none=none               | none=none
            example.com/to=a@b.c    | example.com/to=a@b.c
            """)
    void typedLabelsGetOneText(String typed, String stored) {
        assertEquals(stored, Labels.parse(typed).text());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ''                 | write NAME=VALUE
            plan:pro           | 'plan:pro'
            plan=              | plan has no value
            plan=pro plus      | cannot be the value
            plan==pro          | cannot be the value
            plan!=pro          | cannot be the name
            plan=pro,free      | 'free'
            plan=pro,plan=free | is given as pro and free
            """)
    void aBadLabelNamesItsCause(String typed, String cause) {
        String reason =
                assertThrows(Labels.Invalid.class, () -> Labels.parse(typed)).reason();
        assertTrue(reason.contains(cause), reason);
    }

    private String text(String letters, int longest) {
        return random.ints(random.nextInt(longest + 1), 0, letters.length())
                .mapToObj(index -> letters.substring(index, index + 1))
                .collect(Collectors.joining());
    }

    @Test
    void anyTextIsRefusedOrHasAStableForm() {
        for (int round = 0; round < 20_000; round++) {
            DatabaseSetting.LABELS
                    .type()
                    .parse(text("aaabb11===,, +-\n\0é", 9))
                    .ifPresent(
                            stored -> assertEquals(stored, Labels.parse(stored).text()));
        }
    }

    @Test
    void changesHaveTheEffectThatTheyHaveOnAMap() {
        SortedMap<String, String> model = new TreeMap<>();
        String stored = Labels.NONE.text();
        for (int round = 0; round < 2_000; round++) {
            Map<String, Optional<String>> change = new LinkedHashMap<>();
            for (int i = random.nextInt(4); i > 0; i--) {
                change.put(
                        "k" + text("a-.", 2), Optional.of("v" + text("1:/", 2)).filter(_ -> random.nextBoolean()));
            }
            change.forEach((name, value) -> model.compute(name, (_, _) -> value.orElse(null)));
            stored = Labels.Type.after(stored, Labels.Type.change(change));
            assertEquals(model, Labels.parse(stored).pairs());
        }
    }
}
