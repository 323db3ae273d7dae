package io.spg99.client.transfer.follow;

import io.spg99.client.io.Progress;
import io.spg99.client.postgres.BackgroundWork;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.transfer.Checksum;
import io.spg99.client.transfer.Table;
import io.spg99.client.transfer.TransferTarget;
import io.spg99.client.transfer.follow.RowBuckets.Verdict;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/**
 * Compares the contents of tables while the source is being written. It takes no lock that a writer waits for.
 *
 * <p>The target's snapshot is a moment older than the source's, so a few rows differ for good reason. The source
 * recognizes the rows that it has written in that moment by their xmin, and the target those that it then replaces by
 * their xmax. The rows are spread over many buckets by their hash, and a bucket with such a row is not compared. A
 * wrong value changes two buckets, so it hides only if both have such a row. A bulk update can put one into every
 * bucket, so {@link RowBuckets} requires a least coverage.
 *
 * @param here a session of the target in auto-commit mode
 */
record LiveComparison(SourceLink link, TransferTarget target, Connection here) {

    /** A subtransaction's ID is above its parent's, so the oldest transaction that has ended is a lower bound. */
    private static final String OLDEST_ENDED = """
            SELECT least(txid_snapshot_xmax(earlier), (SELECT min(id) FROM txid_snapshot_xip(earlier) id
                WHERE txid_visible_in_snapshot(id, txid_current_snapshot())))
            FROM CAST(? AS txid_snapshot) earlier""";

    private static final String NEXT_TRANSACTION = "SELECT txid_snapshot_xmax(txid_current_snapshot())";
    private static final long LOW_32_BITS = 0xFFFFFFFFL;
    private static final int ATTEMPTS = 3;

    /** A snapshot, in which a row is recent if this system column has an ID from {@code first} to {@code last}. */
    private record Side(Connection snapshot, String column, long first, long last) {}

    private record Bucket(int number, long sum, boolean recent) {}

    /**
     * @param different the names of the tables that differ
     * @param undecided the tables and partitions that were written too much to be compared
     */
    record Result(List<String> different, List<Table> undecided) {}

    /** Repeats the comparison of each table that is not equal, because a TRUNCATE or a bulk update can disturb one. */
    Result run(List<Table> tables, Progress progress) throws SQLException {
        Set<String> suspects = new HashSet<>();
        Set<String> different = new TreeSet<>();
        List<Table> open = tables;
        for (int attempt = 0; attempt < ATTEMPTS && !open.isEmpty(); attempt++) {
            Map<String, Verdict> verdicts = compare(open, progress);
            verdicts.forEach((root, verdict) -> {
                if (verdict == Verdict.DIFFERENT && !suspects.add(root)) {
                    different.add(root);
                }
            });
            open = open.stream()
                    .filter(table -> verdicts.get(table.root()) != Verdict.EQUAL && !different.contains(table.root()))
                    .toList();
        }
        return new Result(List.copyOf(different), open);
    }

    private Map<String, Verdict> compare(List<Table> tables, Progress progress) throws SQLException {
        Checksum method = Checksum.forSource(link.source());
        try (Connection copy = target.connect();
                Connection source = link.endpoint().connect()) {
            String earlier = SmallQueries.text(link.source(), "SELECT txid_current_snapshot()::text");
            link.catchUp(FollowDeadline.never());
            begin(copy);
            long firstApplied = SmallQueries.number(copy, "SELECT txid_snapshot_xmin(txid_current_snapshot())");
            begin(source);
            Side there = new Side(
                    source,
                    "xmin",
                    SmallQueries.number(source, OLDEST_ENDED, earlier),
                    SmallQueries.number(source, NEXT_TRANSACTION));
            link.catchUp(FollowDeadline.never());
            return compare(
                    tables,
                    method,
                    there,
                    new Side(copy, "xmax", firstApplied, SmallQueries.number(here, NEXT_TRANSACTION)),
                    progress);
        }
    }

    private static void begin(Connection connection) throws SQLException {
        connection.setAutoCommit(false);
        SmallQueries.execute(
                connection, "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ ONLY; SET LOCAL work_mem = '32MB'");
    }

    private static Map<String, Verdict> compare(
            List<Table> tables, Checksum method, Side source, Side copy, Progress progress) throws SQLException {
        Map<String, Verdict> verdicts = new HashMap<>();
        AtomicLong done = new AtomicLong();
        Map<String, List<Table>> roots =
                tables.stream().collect(Collectors.groupingBy(Table::root, TreeMap::new, Collectors.toList()));
        progress.step(
                        "Comparing the contents",
                        tables.stream().mapToLong(Table::bytes).sum(),
                        done::get)
                .during(() -> {
                    for (List<Table> parts : roots.values()) {
                        try (BackgroundWork<RowBuckets> actual =
                                new BackgroundWork<>("cannot read the new database", () -> read(copy, parts, method))) {
                            verdicts.put(
                                    parts.getFirst().root(),
                                    read(source, parts, method).compare(actual.join()));
                        }
                        done.addAndGet(parts.stream().mapToLong(Table::bytes).sum());
                    }
                });
        return verdicts;
    }

    private static RowBuckets read(Side side, List<Table> parts, Checksum method) throws SQLException {
        RowBuckets buckets = new RowBuckets();
        for (Table table : parts) {
            String query = String.format(
                    Locale.ROOT,
                    """
            SELECT hash OPERATOR(pg_catalog.&) 65535, pg_catalog.sum(hash OPERATOR(pg_catalog.>>) 16),
                pg_catalog.bool_or(age OPERATOR(pg_catalog.>=) pg_catalog.age('%3$d'::xid)
                    AND age OPERATOR(pg_catalog.<=) pg_catalog.age('%4$d'::xid))
            FROM (SELECT %1$s AS hash, pg_catalog.age(%2$s) AS age FROM ONLY %5$s OFFSET 0) t
            GROUP BY 1""",
                    method.ofRow(side.snapshot(), table.name()),
                    side.column(),
                    side.last() & LOW_32_BITS,
                    side.first() & LOW_32_BITS,
                    table.name());
            for (Bucket bucket : table.query(
                    side.snapshot(),
                    query,
                    row -> new Bucket(row.getInt(1), row.getBigDecimal(2).longValue(), row.getBoolean(3)))) {
                buckets.add(bucket.number(), bucket.sum(), bucket.recent());
            }
        }
        return buckets;
    }
}
