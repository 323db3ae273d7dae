package io.spg99.tests.faults.soak;

import static io.spg99.tests.faults.soak.GrowthTable.Course.CYCLIC;
import static io.spg99.tests.faults.soak.GrowthTable.Course.LIMITED;
import static io.spg99.tests.faults.soak.GrowthTable.Course.STEADY;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.harness.LoopbackCluster;
import io.spg99.harness.SentSizes;
import io.spg99.harness.SystemConnection;
import io.spg99.storage.object.ListedObject;
import io.spg99.storage.object.ObjectStore;
import io.spg99.tests.support.FirstColumn;
import java.io.IOException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Measures from outside what a cluster keeps. The noise of each count is far below one for each wake of a long run's third.
 *
 * @param roles the role of each node
 */
record ClusterSampler(LoopbackCluster cluster, List<String> roles, ObjectStore bucket, GrowthTable table) {

    /** These keep 100,000 events, 10,000 lines of a log, or the records of a day and more. */
    private static final Set<String> RECORDS = Set.of("event", "log_line", "wake", "sample", "statement_step", "audit");

    /** Smaller messages get no row of their own. */
    private static final int SMALL_MESSAGE = 1000;

    void sample(int wakes) throws IOException, SQLException {
        table.beginSample(wakes);
        String systemTimeline = bucket.listDirectories("system/").getFirst();
        for (int node = 1; node <= roles.size(); node++) {
            sampleNode(node, systemTimeline);
        }
        sampleObjects(systemTimeline);
        sampleMessages();
        sampleRows();
    }

    private void sampleNode(int node, String systemTimeline) throws IOException {
        String role = roles.get(node - 1);
        String name = node + " " + role;
        Resources resources = new Resources(cluster.nodePids().get(node - 1), cluster.data(node));
        table.add("heap in KB: " + name, resources.heap().bytes() >> 10, STEADY, 1500);
        table.add("threads: " + name, resources.threads(), STEADY, 30);
        table.add("descriptors: " + name, resources.descriptors(), STEADY, 30);
        table.add(
                "lines of metrics: " + name,
                cluster.metrics(node).text().lines().count(),
                STEADY,
                30);
        int files = resources.disk(systemTimeline).others().size();
        if (role.equals("safekeeper")) {
            // The highest sample can miss a cycle's peak by the wakes between two samples.
            table.add("files: " + name, files, CYCLIC, 250);
        } else {
            table.add("files: " + name, files, STEADY, 25);
        }
    }

    private void sampleObjects(String systemTimeline) throws IOException {
        List<ListedObject> all = bucket.describe("");
        List<ListedObject> others = all.stream()
                .filter(object -> !object.key().contains(systemTimeline))
                .toList();
        table.add("objects", others.size(), STEADY, 25);
        table.add(
                "objects in KB", others.stream().mapToLong(ListedObject::bytes).sum() >> 10, CYCLIC, 1000);
        table.add("objects of the system database", all.size() - others.size(), LIMITED, 0);
    }

    private void sampleMessages() throws IOException {
        Map<String, Long> largest = new TreeMap<>();
        for (int node = 1; node <= roles.size(); node++) {
            SentSizes.read(cluster.data(node))
                    .forEach((type, bytes) ->
                            largest.merge(type.substring(type.lastIndexOf('.') + 1), bytes, Math::max));
        }
        assertTrue(largest.containsKey("SafekeeperReply$Promised"), () -> "no promise was measured: " + largest);
        largest.forEach((type, bytes) -> {
            if (bytes >= SMALL_MESSAGE) {
                // Pekko's tables of frequent names have up to 256 entries.
                table.add(
                        "most bytes so far: " + type,
                        bytes,
                        type.startsWith("CompressionProtocol") ? LIMITED : CYCLIC,
                        3000);
            }
        });
    }

    private void sampleRows() throws IOException, SQLException {
        long others = 0;
        try (Connection system = SystemConnection.open(cluster.data(roles.indexOf("compute") + 1));
                Statement statement = system.createStatement();
                ResultSet tables = statement.executeQuery(
                        "SELECT schemaname, tablename FROM pg_tables WHERE schemaname IN ('public', 'catalog')")) {
            while (tables.next()) {
                String name = tables.getString(2);
                long rows = Long.parseLong(
                        FirstColumn.text(system, "SELECT count(*) FROM " + tables.getString(1) + "." + name));
                if (tables.getString(1).equals("public")) {
                    table.add("rows of the journal: " + name, rows, CYCLIC, name.equals("event_journal") ? 120 : 2);
                } else if (RECORDS.contains(name)) {
                    table.add("rows of the catalog: " + name, rows, LIMITED, 0);
                } else {
                    others += rows;
                }
            }
        }
        table.add("rows of the catalog: all other tables", others, STEADY, 10);
    }
}
