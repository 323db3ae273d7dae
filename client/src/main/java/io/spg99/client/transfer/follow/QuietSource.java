package io.spg99.client.transfer.follow;

import io.spg99.client.transfer.Background;
import io.spg99.client.transfer.Finding;
import io.spg99.client.transfer.ImportOptions;
import io.spg99.client.transfer.Progress;
import io.spg99.client.transfer.RowCounts;
import io.spg99.client.transfer.Sql;
import io.spg99.client.transfer.TransferFailure;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Waits for a time in which the source's tables do not change, and compares both databases within it.
 *
 * <p>The source's WAL cannot tell whether they change, because other databases and VACUUM write to it too. But each
 * transaction that arrives takes a transaction ID in the target, where nothing else writes.
 */
final class QuietSource {

    /** After this time without a write, the comparison begins. */
    private static final Duration FIRST_LOOK = Duration.ofMillis(150);

    /** The least time without a write, including the comparison. */
    private static final Duration QUIET = Duration.ofMillis(750);

    private static final String NEXT_TRANSACTION = "SELECT pg_snapshot_xmax(pg_current_snapshot())::text::bigint";

    /** Every role sees these columns. Autovacuum has no user. */
    private static final String OPEN_WRITES = """
            SELECT 'process ' || pid FROM pg_stat_activity
            WHERE datname = current_database() AND backend_xid IS NOT NULL AND usesysid IS NOT NULL
            UNION ALL
            SELECT 'prepared transaction ' || gid FROM pg_prepared_xacts WHERE database = current_database()""";

    /** This commit flushes the WAL of all earlier ones, including asynchronous commits. It changes no data. */
    private static final String MARK = "SELECT pg_logical_emit_message(true, 'spg99', 'cutover'::text) - '0/0',"
            + " set_config('synchronous_commit', 'local', true)";

    /** What was read while the source was quiet. */
    record State(RowCounts counts, Sequences sequences) {}

    /** @param root a hash can put a row into another partition on another server, so partitions count together */
    private record Table(String name, String root) {}

    private final Link link;
    private final Connection source;
    private final Connection target;
    private final ImportOptions options;
    private final Deadline deadline;

    QuietSource(Link link, Connection target, ImportOptions options, Deadline deadline) {
        this.link = link;
        this.source = link.source();
        this.target = target;
        this.options = options;
        this.deadline = deadline;
    }

    /** @throws TransferFailure if the schemas or the row counts differ */
    State await(Progress progress) throws SQLException {
        link.requireSameSchema();
        List<Table> tables = Sql.list(
                target,
                "SELECT srrelid::regclass::text, coalesce(pg_partition_root(srrelid), srrelid::regclass)::text"
                        + " FROM pg_subscription_rel",
                row -> new Table(row.getString(1), row.getString(2)));
        link.requirePublished(tables.size());
        catchUp();
        Progress.Step waiting = progress.step("Waiting until the source is quiet");
        try (waiting) {
            while (!deadline.hasPassed()) {
                Optional<State> state = attempt(tables);
                if (state.isPresent()) {
                    return state.get();
                }
            }
        }
        List<String> open = Sql.strings(source, OPEN_WRITES);
        throw new TimedOut("the source is still being written%s. Stop its applications, and repeat the cutover"
                .formatted(open.isEmpty() ? "" : ", by " + Finding.some(open)));
    }

    private Optional<State> attempt(List<Table> tables) throws SQLException {
        long applied = Sql.number(target, NEXT_TRANSACTION);
        Deadline quiet = Deadline.after(QUIET);
        Deadline.after(FIRST_LOOK).await();
        if (!isQuietSince(applied)) {
            return Optional.empty();
        }
        RowCounts expected;
        RowCounts actual;
        try (Background<RowCounts> here = new Background<>("cannot count the rows", () -> count(target, tables))) {
            link.requireSameSchema();
            expected = count(source, tables);
            actual = here.join();
        }
        quiet.await();
        link.requireSameSchema();
        Sequences sequences = Sequences.of(source, options);
        if (!isQuietSince(applied)) {
            return Optional.empty();
        }
        List<String> differences = expected.differences(actual);
        if (!differences.isEmpty()) {
            throw new TransferFailure("the row counts differ, so there is no cutover: " + Finding.some(differences));
        }
        return Optional.of(new State(actual, sequences));
    }

    /** Open transactions are listed first, so one that commits meanwhile is before the mark. */
    private boolean isQuietSince(long applied) throws SQLException {
        if (Sql.number(target, NEXT_TRANSACTION) != applied
                || !Sql.strings(source, OPEN_WRITES).isEmpty()) {
            return false;
        }
        catchUp();
        return Sql.number(target, NEXT_TRANSACTION) == applied;
    }

    private void catchUp() throws SQLException {
        link.await(Sql.number(source, MARK), deadline);
    }

    private static RowCounts count(Connection connection, List<Table> tables) throws SQLException {
        Map<String, Long> counts = new TreeMap<>();
        for (Table table : tables) {
            counts.merge(table.root(), Sql.number(connection, "SELECT count(*) FROM ONLY " + table.name()), Long::sum);
        }
        return new RowCounts(counts);
    }
}
