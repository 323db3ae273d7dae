package io.spg99.operations.health;

import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.partitioningBy;

import io.spg99.control.cluster.Health.Kind;
import io.spg99.lifecycle.database.DatabaseProblems;
import io.spg99.lifecycle.database.DatabaseProblems.Affected;
import io.spg99.lifecycle.database.DatabaseProblems.Cause;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Puts the {@link DatabaseProblems} of one node into words.
 *
 * @param systemId the ID of the system database
 */
public record DatabaseFaults(String node, String systemId, DatabaseProblems problems) {

    /** If more databases than this have the same cause, they share one fault. */
    private static final int MOST_NAMED = 3;

    private static final String RESTART = "run 'spg99 db restart'";

    /**
     * @param lacksSafekeeper whether a Safekeeper is unreachable, which has a fault of its own and concerns all
     *     databases
     */
    public List<Fault> find(boolean lacksSafekeeper) {
        List<Fault> faults = new ArrayList<>();
        for (Cause cause : Cause.values()) {
            if (cause == Cause.SAFEKEEPER_MISSING && lacksSafekeeper) {
                continue;
            }
            Map<Boolean, List<Affected>> bySystem = problems.affectedBy(cause).stream()
                    .collect(partitioningBy(each -> each.databaseId().equals(systemId)));
            bySystem.getOrDefault(true, List.of()).forEach(system -> faults.add(ofSystem(cause, system)));
            List<Affected> others = bySystem.getOrDefault(false, List.of());
            if (others.size() > MOST_NAMED) {
                faults.add(ofMany(cause, others));
            } else {
                others.forEach(database -> faults.add(ofOne(cause, database)));
            }
        }
        return faults;
    }

    /** Returns the cause of a fault that {@link #find} has made, on whichever node. */
    static Optional<Cause> causeOf(Fault fault) {
        boolean isOurs = fault.kind() == Kind.DATABASE || fault.kind() == Kind.CATALOG;
        return Arrays.stream(Cause.values())
                .filter(cause -> isOurs && fault.subject().startsWith(subject(cause, "")))
                .findFirst();
    }

    private Fault ofSystem(Cause cause, Affected system) {
        String message = "the system database: " + shown(cause, system);
        // That command knows only the databases of tenants.
        return new Fault(
                Kind.CATALOG,
                node,
                subject(cause, ""),
                message,
                fix(cause).replace(RESTART, "restart the node " + node));
    }

    private Fault ofOne(Cause cause, Affected database) {
        String message = "database %s: %s".formatted(database.databaseId(), shown(cause, database));
        return new Fault(Kind.DATABASE, node, subject(cause, database.databaseId()), message, fix(cause));
    }

    private Fault ofMany(Cause cause, List<Affected> all) {
        String named = all.stream().limit(MOST_NAMED).map(Affected::databaseId).collect(joining(", "));
        String message = "databases %s and %d more have the same problem; the first reports: %s"
                .formatted(named, all.size() - MOST_NAMED, shown(cause, all.getFirst()));
        return new Fault(Kind.DATABASE, node, subject(cause, ""), message, fix(cause));
    }

    private static String subject(Cause cause, String databaseId) {
        return cause.word() + ":" + databaseId;
    }

    /** The reason why a standby fails can quote the log of its server, and so a tenant's data. */
    private static String shown(Cause cause, Affected database) {
        return cause == Cause.STANDBY_MISSING ? "its standby is missing" : NodeFaults.quoted(database.sentence());
    }

    private static String fix(Cause cause) {
        return switch (cause) {
            case COMMITS_WAIT ->
                "resolve other problems first, and see \"Commits hang\" in docs/operations/troubleshooting.md";
            case WRITER_UNREACHABLE ->
                "check that the Gateway's machine can reach the ports of spg99.compute.ports on the writer's machine";
            case SAFEKEEPER_MISSING ->
                "check that Safekeeper's disk, and that it can reach the ports of the writer's machine; if both work, "
                        + RESTART;
            case CHECKPOINTS_HANG -> "check the disk of the writer's machine, and " + RESTART;
            case GATEWAY_FULL ->
                "find the application that leaves its connections open, or raise spg99.gateway.max-connections";
            case STANDBY_MISSING -> "read the cause in the database's last_error, which 'spg99 db show' prints";
        };
    }
}
