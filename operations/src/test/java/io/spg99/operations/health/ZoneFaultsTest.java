package io.spg99.operations.health;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.control.cluster.ClusterFigures.SafekeeperFigures;
import io.spg99.control.cluster.ClusterNodes.ClusterNode;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ZoneFaultsTest {

    /** Each letter is the zone of one node, and a dash is no zone. Each three Safekeepers are a group. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ---   | ------ | ''
            abc   | abccba | ''
            aabbc | abc    | ''
            abc   | abcaba | zone a has 2 of the 3 Safekeepers of group 2 (sk1 on wal4, sk3 on wal6)
            abc   | bbb    | zone b has 3 of the 3 Safekeepers of group 1 (sk1 on wal1, sk2 on wal2, sk3 on wal3)
            abb   | abc    | zone b has 2 of 3 control nodes (control2, control3)
            abca  | abc    | zone a has 2 of 4 control nodes (control1, control4)
            a     | abc    | zone a has 1 of 1 control nodes (control1)
            abc   | a--    | node wal2 has no zone; node wal3 has no zone
            """)
    void aZoneIsReportedIfTheOthersCannotContinueWithoutIt(String controls, String safekeepers, String expected) {
        List<ClusterNode> nodes = new ArrayList<>();
        List<SafekeeperFigures> figures = new ArrayList<>();
        for (int i = 0; i < controls.length(); i++) {
            nodes.add(node("control" + (i + 1), "control", controls.charAt(i)));
        }
        for (int i = 0; i < safekeepers.length(); i++) {
            nodes.add(node("wal" + (i + 1), "safekeeper", safekeepers.charAt(i)));
            figures.add(new SafekeeperFigures("sk" + (i % 3 + 1), "wal" + (i + 1), true, 0L, i / 3 + 1));
        }

        List<String> found = ZoneFaults.find(nodes, figures).stream()
                .map(fault -> fault.message().replaceFirst(", (so|although) .*", ""))
                .toList();

        assertEquals(expected, String.join("; ", found));
    }

    private static ClusterNode node(String name, String role, char zone) {
        return new ClusterNode(
                name,
                name + ":1",
                List.of(role),
                "1",
                "up",
                Instant.EPOCH,
                false,
                null,
                zone == '-' ? null : String.valueOf(zone),
                null,
                null,
                null);
    }
}
