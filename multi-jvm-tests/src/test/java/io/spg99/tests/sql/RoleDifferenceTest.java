package io.spg99.tests.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RoleDifferenceTest {

    @Test
    void theManualListsExactlyTheDifferencesThatTheTestAccepts() throws IOException {
        List<String> rows = Files.readAllLines(Path.of("..", "docs", "guide", "shared-roles.md")).stream()
                .dropWhile(line -> !line.equals("## Differences from one server"))
                .dropWhile(line -> !line.startsWith("|---"))
                .skip(1)
                .takeWhile(line -> line.startsWith("|"))
                .toList();

        assertEquals(
                Stream.of(RoleDifference.values())
                        .map(RoleDifference::rowInManual)
                        .toList(),
                rows);
    }
}
