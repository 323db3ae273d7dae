package io.spg99.operations.health;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.operations.files.SavedKeysFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BucketKeyFaultsTest {

    private static final String OLD = "a".repeat(16);
    private static final String NEW = "b".repeat(16);

    private static NodeReport report(String node, List<String> held, List<String> saved) {
        return report(node, new NodeReport.Keys(held, saved, List.of(), false));
    }

    private static NodeReport report(String node, NodeReport.Keys keys) {
        return new NodeReport(
                node,
                1,
                new NodeReport.Load(1, 0, 1, 0),
                0,
                NodeReport.Storage.OK,
                List.of(),
                List.of(),
                List.of(),
                new NodeReport.Lag(Map.of(), 0, 0),
                List.of(),
                Set.of(),
                null,
                null,
                null,
                0,
                keys);
    }

    private static List<String> messages(NodeReport... reports) {
        return BucketKeyFaults.find(List.of(reports)).stream()
                .map(Fault::message)
                .toList();
    }

    @Test
    void givenAPlainPlatformOrKeysThatAnyNodeHasSaved_thenThereIsNoFault() {
        assertEquals(List.of(), messages(report("db1", List.of(), List.of())));
        assertEquals(
                List.of(),
                messages(report("control", List.of(), List.of(OLD)), report("compute", List.of(OLD), List.of())));
    }

    @Test
    void givenAKeyThatWasJustAdded_thenItIsAFaultUntilItIsSavedAndOnAllNodes() {
        assertEquals(
                List.of(
                        "nobody has saved the bucket key " + NEW + ", and a lost key loses all databases",
                        "node db2 lacks the bucket key " + NEW + ", which another node has"),
                messages(report("db1", List.of(OLD, NEW), List.of(OLD)), report("db2", List.of(OLD), List.of())));
    }

    @Test
    void severalKeysAreNamedInThePlural() {
        assertEquals(
                List.of("nobody has saved the bucket keys %s and %s, and a lost key loses all databases"
                        .formatted(OLD, NEW)),
                messages(report("db1", List.of(OLD, NEW), List.of())));
    }

    @Test
    void givenACopyWithAKeyOfItsOwn_thenThatIsAFaultUntilAnyNodeHasSavedIt() {
        NodeReport copier = report("db2", new NodeReport.Keys(List.of(), List.of(), List.of(NEW), false));

        assertEquals(
                List.of("the copy that node db2 makes needs the bucket key " + NEW + ", which nobody has saved"),
                messages(copier));
        assertEquals(List.of(), messages(copier, report("db1", List.of(), List.of(NEW))));
    }

    @Test
    void theRecordOfSavedKeysGrows_andIgnoresOtherLines(@TempDir Path data) throws IOException {
        SavedKeysFile.add(data, List.of());
        assertEquals(0, data.toFile().list().length);
        Files.writeString(data.resolve(SavedKeysFile.NAME), "other\n" + OLD + "\n");

        SavedKeysFile.add(data, List.of(NEW));

        assertEquals(NEW + "\n" + OLD + "\n", Files.readString(data.resolve(SavedKeysFile.NAME)));
    }
}
