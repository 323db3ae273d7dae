package io.spg99.lifecycle.database;

import static io.spg99.lifecycle.database.event.EventFixtures.replacement;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.lifecycle.database.event.Replacement;
import io.spg99.lifecycle.model.StoredBase;
import io.spg99.postgres.wal.Lsn;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TimelinesTest {

    /** The first timeline has commits at 10 and 20 and ends at 90, the second at 110, 120 and 190, and so on. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            RESTORE 20                          | 20
            RESTORE 10, RESTORE 90              | 110 120
            RESTORE 20, RESTORE 120             | 20 120
            RESTORE 20, RESTORE 90, RESTORE 190 | 20 210 220
            RECOVERY 90                         | ''
            RESET 5000                          | 10 20
            RESET 15, RESTORE 90                | 110 120
            RESET 15, RESTORE 120               | 10 20 120
            """)
    void aCommitIsUndoneUnlessTheCurrentTimelineContinuesFromIt(String replacements, String undone) {
        List<Timelines.Former> former = new ArrayList<>();
        for (String text : replacements.split(", ", -1)) {
            String[] words = text.split(" ", -1);
            Lsn to = new Lsn(Long.parseLong(words[1]));
            Replacement replacement =
                    replacement(Replacement.Kind.valueOf(words[0]), "db1", "app", Optional.empty(), to, List.of());
            Lsn end = new Lsn(100L * former.size() + 90);
            former.add(new Timelines.Former(
                    StoredBase.of(Samples.RESTORED), Samples.AT, Samples.AT, end, 0, replacement, false));
        }
        Timelines timelines = new Timelines(
                2,
                0,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                former,
                List.of(),
                Optional.empty(),
                List.of(),
                Optional.empty(),
                Optional.empty());

        assertEquals(
                undone,
                Stream.of(10, 20, 110, 120, 210, 220, 310, 320)
                        .filter(commit -> timelines.isUndone(new Lsn(commit)))
                        .map(String::valueOf)
                        .collect(Collectors.joining(" ")));
    }
}
