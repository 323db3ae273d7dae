package io.spg99.client.transfer;

import io.spg99.client.io.Progress;
import io.spg99.client.postgres.BackgroundWork;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.postgres.TransferFailure;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Runs ANALYZE on the tables of an imported database, and reads their row counts and checksums, over several
 * connections.
 */
public final class Analysis {

    private interface Task {
        void run(Connection connection) throws SQLException;
    }

    private static final String DOING = "cannot analyze and count the tables";

    private Analysis() {}

    static RowCounts run(TransferTarget target, ImportOptions options, Checksum method, Progress progress) {
        Queue<RowCounts.Part> parts = new ConcurrentLinkedQueue<>();
        Queue<Task> tasks = new ConcurrentLinkedQueue<>();
        AtomicLong counted = new AtomicLong();
        List<BackgroundWork<Boolean>> helpers = new ArrayList<>();
        try (Connection connection = target.connect()) {
            // ANALYZE of a partitioned table includes its partitions.
            String analyzed =
                    """
            SELECT c.oid::regclass::text FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
            WHERE c.relkind IN ('r', 'p', 'm') AND NOT c.relispartition AND %s AND %s
            ORDER BY c.relpages DESC
            """.formatted(options.copiedSchema(), SmallQueries.outsideExtensions("pg_class", "c.oid"));
            for (String table : SmallQueries.strings(connection, analyzed)) {
                tasks.add(own -> SmallQueries.execute(own, "ANALYZE " + table));
            }
            List<Table> tables = Table.all(connection, options);
            for (Table table : tables) {
                tasks.add(own -> {
                    parts.add(RowCounts.readAsOwner(own, table, method));
                    counted.addAndGet(table.bytes());
                });
            }
            tasks.add(own -> parts.add(RowCounts.largeObjects(own, method)));
            long total = tables.stream().mapToLong(Table::bytes).sum();
            progress.step("Analyzing and comparing", total, counted::get).during(() -> {
                for (int i = 1; i < options.jobs(); i++) {
                    helpers.add(new BackgroundWork<>(DOING, () -> help(target, tasks)));
                }
                work(connection, tasks);
                helpers.forEach(BackgroundWork::join);
            });
            return RowCounts.sumOf(parts, method);
        } catch (SQLException e) {
            throw TransferFailure.of(DOING, e);
        } finally {
            tasks.clear();
        }
    }

    private static boolean help(TransferTarget target, Queue<Task> tasks) throws SQLException {
        try (Connection connection = target.connect()) {
            work(connection, tasks);
            return true;
        }
    }

    private static void work(Connection connection, Queue<Task> tasks) throws SQLException {
        for (Task task = tasks.poll(); task != null; task = tasks.poll()) {
            task.run(connection);
        }
    }
}
