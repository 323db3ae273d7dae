package io.spg99.control.sql.runner;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.testrules.Seed;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CsvTextTest {

    @Test
    void givenCellsThatLookLikeFormulas_whenWritten_thenTextStaysTextAndNumbersStayNumbers() {
        assertEquals(
                List.of("'=1", "'+1", "'-1", "'@a", "\"'\t1\"", "' =1", "'\u00a0=1", "\"a;=1\"", "a-b", "\"\""),
                Stream.of("=1", "+1", "-1", "@a", "\t1", " =1", "\u00a0=1", "a;=1", "a-b", "")
                        .map(text -> CsvText.field(text, false))
                        .toList());
        assertEquals("''=1", CsvText.field("'=1", false));
        assertEquals("'tis", CsvText.field("'tis", false));
        assertEquals("\"\\.\"", CsvText.field("\\.", false));
        assertEquals("-19.90", CsvText.field("-19.90", true));
        assertEquals("'-Infinity", CsvText.field("-Infinity", true));
    }

    @Test
    void givenRandomNames_whenWrittenAsAHeader_thenTheyAreReadBackAndAPartOfItIsNot() {
        Random random = Seed.random();
        String letters = "aя \",;\r\n";
        for (int round = 0; round < 2000; round++) {
            List<String> names = Stream.generate(() -> random.ints(random.nextInt(5), 0, letters.length())
                            .mapToObj(at -> letters.substring(at, at + 1))
                            .collect(Collectors.joining("", "n", "")))
                    .limit(1 + random.nextInt(4))
                    .toList();
            String header =
                    names.stream().map(name -> CsvText.field(name, false)).collect(Collectors.joining(","));
            assertEquals(Optional.of(names), CsvText.firstRecord("\uFEFF" + header + "\r\n1,2", false));
            assertEquals(Optional.of(names), CsvText.firstRecord(header, true));
            assertEquals(
                    Optional.empty(),
                    CsvText.firstRecord(header.substring(0, random.nextInt(header.length())), false),
                    header);
        }
    }
}
