package io.spg99.client.transfer.follow;

import io.spg99.client.io.Progress;
import io.spg99.client.postgres.BackgroundWork;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.postgres.TransferFailure;
import io.spg99.client.transfer.ImportFinding;
import io.spg99.client.transfer.Table;
import io.spg99.client.transfer.server.RolesAndSettings;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Waits for a time in which the source has no clients and its tables do not change. It makes the source read-only at
 * the beginning of that time, and reads within it what replication does not carry.
 *
 * <p>The source's WAL cannot tell whether the tables change, because other databases and VACUUM write to it too. But
 * each transaction that arrives takes a transaction ID in the target, where nothing else writes.
 */
final class QuietSource {

    /** After this time without a write, the comparison begins. */
    private static final Duration FIRST_LOOK = Duration.ofMillis(150);

    /** The least time without a write, including the comparison. */
    private static final Duration QUIET = Duration.ofMillis(750);

    /** The quiet time has room to compare the smallest tables, up to this size and number together. */
    private static final long SMALL_BYTES = 8L << 20;

    private static final int SMALL_TABLES = 50;

    private static final String NEXT_TRANSACTION = "SELECT pg_snapshot_xmax(pg_current_snapshot())::text::bigint";

    /** Every role sees these columns. Autovacuum has no user. */
    private static final String OPEN_WRITES = """
            SELECT 'process ' || pid FROM pg_stat_activity
            WHERE datname = current_database() AND backend_xid IS NOT NULL AND usesysid IS NOT NULL
            UNION ALL
            SELECT 'prepared transaction ' || gid FROM pg_prepared_xacts WHERE database = current_database()""";

    /** What was read while the source was quiet. */
    record State(SourceSequences sequences, RolesAndSettings rolesAndSettings) {}

    private final SourceLink link;
    private final Connection source;
    private final Connection target;
    private final FollowDeadline deadline;
    private final List<String> ignoredRoles;

    /** @param ignoredRoles those whose clients never write, as the user says */
    QuietSource(SourceLink link, Connection target, FollowDeadline deadline, List<String> ignoredRoles) {
        this.ignoredRoles = ignoredRoles;
        this.link = link;
        this.source = link.source();
        this.target = target;
        this.deadline = deadline;
    }

    /** Whether the source's application is still writing. */
    boolean isInUse() throws SQLException {
        link.catchUp(deadline);
        long applied = SmallQueries.number(target, NEXT_TRANSACTION);
        FollowDeadline.after(FIRST_LOOK).await();
        return !isQuietSince(applied);
    }

    /**
     * Leaves the source read-only. The caller must undo that after a failure.
     *
     * @throws TransferFailure if the schemas or the contents differ
     */
    State await(List<Table> tables, ImportNotes notes, Progress progress) throws SQLException {
        List<String> clients = clients();
        if (!clients.isEmpty()) {
            progress.say("These clients must disconnect from the source: " + ImportFinding.some(clients) + ".");
        }
        Progress.Step waiting = progress.step("Waiting until the source is quiet");
        try (waiting) {
            while (!deadline.hasPassed()) {
                Optional<State> state = attempt(tables, notes);
                if (state.isPresent()) {
                    return state.get();
                }
                link.readOnly().undo(source);
            }
        }
        List<String> open = SmallQueries.strings(source, OPEN_WRITES);
        clients = clients();
        if (open.isEmpty() && !clients.isEmpty()) {
            throw new TimedOut(("these clients are still connected to the source, and their later writes would be lost:"
                            + " %s. Stop them, and repeat the cutover. If a role never writes, name it in --ignore-roles")
                    .formatted(ImportFinding.some(clients)));
        }
        throw new TimedOut("the source is still being written%s. Stop its applications, and repeat the cutover"
                .formatted(open.isEmpty() ? "" : ", by " + ImportFinding.some(open)));
    }

    private Optional<State> attempt(List<Table> tables, ImportNotes notes) throws SQLException {
        long atFirst = SmallQueries.number(target, NEXT_TRANSACTION);
        FollowDeadline quiet = FollowDeadline.after(QUIET);
        FollowDeadline.after(FIRST_LOOK).await();
        if (!isUnusedSince(atFirst)) {
            return Optional.empty();
        }
        link.readOnly().begin(source);
        // An event trigger of the source can have recorded that in a table.
        link.catchUp(deadline);
        long applied = SmallQueries.number(target, NEXT_TRANSACTION);
        Map<String, String> storage = link.storage();
        List<String> differences =
                link.differences(target, toCompare(tables, notes.baseline().storage(), storage));
        quiet.await();
        State state;
        try (BackgroundWork<List<String>> changes = link.schemaChanges()) {
            state = new State(SourceSequences.of(source, target, notes.options()), link.rolesAndSettings());
            link.requireNone(changes.join());
        }
        if (!isUnusedSince(applied) || !link.storage().equals(storage)) {
            return Optional.empty();
        }
        link.requireEqual(differences);
        return Optional.of(state);
    }

    /** Returns the tables that were rewritten and the smallest ones, each with all partitions of its root. */
    private static List<Table> toCompare(List<Table> tables, Map<String, String> known, Map<String, String> now) {
        Set<String> roots = new HashSet<>();
        Map<String, List<Table>> parts = tables.stream().collect(Collectors.groupingBy(Table::root));
        long bytes = 0;
        int number = 0;
        for (List<Table> root : parts.values().stream()
                .sorted(Comparator.comparingLong(QuietSource::bytes))
                .toList()) {
            bytes += bytes(root);
            number += root.size();
            if ((bytes <= SMALL_BYTES && number <= SMALL_TABLES)
                    || root.stream()
                            .anyMatch(table -> !Objects.equals(known.get(table.name()), now.get(table.name())))) {
                roots.add(root.getFirst().root());
            }
        }
        return tables.stream().filter(table -> roots.contains(table.root())).toList();
    }

    private static long bytes(List<Table> tables) {
        return tables.stream().mapToLong(Table::bytes).sum();
    }

    /** A renewal can take minutes, and a client that has connected meanwhile can override the read-only setting. */
    void requireNoNewClients() throws SQLException {
        List<String> clients = clients();
        if (!clients.isEmpty()) {
            throw new TransferFailure(("these clients have connected to the source during the cutover, and their writes"
                            + " would be lost: %s. Stop them, and repeat the cutover. If a role never writes, name it in --ignore-roles")
                    .formatted(ImportFinding.some(clients)));
        }
    }

    private List<String> clients() throws SQLException {
        return link.clients(ignoredRoles);
    }

    /** Clients are listed first, so the commits of one that leaves meanwhile are before the mark. */
    private boolean isUnusedSince(long applied) throws SQLException {
        return clients().isEmpty() && isQuietSince(applied);
    }

    /** Open transactions are listed first, so one that commits meanwhile is before the mark. */
    private boolean isQuietSince(long applied) throws SQLException {
        if (SmallQueries.number(target, NEXT_TRANSACTION) != applied
                || !SmallQueries.strings(source, OPEN_WRITES).isEmpty()) {
            return false;
        }
        link.catchUp(deadline);
        return SmallQueries.number(target, NEXT_TRANSACTION) == applied;
    }
}
