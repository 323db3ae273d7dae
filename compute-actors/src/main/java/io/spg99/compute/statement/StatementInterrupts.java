package io.spg99.compute.statement;

import io.spg99.compute.log.ShownText;
import io.spg99.storage.agent.AgentStatements;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Cancels a {@link RunningStatement}, or ends its transaction together with its session. The library spg99_interrupt
 * makes sure that neither hits the next client of a pooled backend.
 *
 * <p>An ID is the process and a moment: when the statement began, or when its session became idle. A transaction that
 * began before that moment and is still open is the statement's own, whatever it runs now.
 */
public final class StatementInterrupts {

    /**
     * An order with this prefix ends the transaction. A further field of the message would not do, because a node of
     * release 0.6.0 would ignore it, and cancel the statement.
     */
    private static final String END = "end:";

    private static final Pattern ORDER =
            Pattern.compile("(?<end>" + END + ")?(?<process>[0-9]{1,9})\\.(?<moment>[0-9]{1,18})");

    /** It changes when a statement ends, so a late request to cancel that statement does not end its session. */
    private static final String MOMENT =
            micros("coalesce(CASE WHEN state = 'active' THEN query_start ELSE state_change END, backend_start)");

    /** Computes the ID from a row of pg_stat_activity. */
    static final String ID = "pid || '.' || " + MOMENT;

    /** A procedure that commits has transactions that are younger than its statement. */
    private static final String BEGUN = micros("least(xact_start, query_start)");

    /** A backend usually needs a few milliseconds to end, and much longer if its commit waits. */
    private static final int END_POLLS = 100;

    private StatementInterrupts() {}

    private static String micros(String time) {
        return "(extract(epoch FROM " + time + ") * 1000000)::bigint";
    }

    /** Returns empty if the text is no ID. */
    public static Optional<Integer> processOf(String id) {
        Matcher parts = ORDER.matcher(id);
        return parts.matches() && parts.group("end") == null
                ? Optional.of(Integer.valueOf(parts.group("process")))
                : Optional.empty();
    }

    /** Returns the order that ends a statement's transaction. The ID alone is the order that cancels the statement. */
    public static String toEnd(String id) {
        return END + id;
    }

    /** Returns empty if the statement or the transaction has finished. Blocks. */
    public static Optional<InterruptedSession> run(Connection agent, String order) throws SQLException {
        Matcher parts = ORDER.matcher(order);
        if (!parts.matches()) {
            return Optional.empty();
        }
        int process = Integer.parseInt(parts.group("process"));
        long moment = Long.parseLong(parts.group("moment"));
        boolean toEnd = parts.group("end") != null;
        String meant = MOMENT + " = " + moment;
        if (toEnd) {
            meant += " OR state <> 'idle' AND %d BETWEEN %s AND %s"
                    .formatted(moment, BEGUN, micros("clock_timestamp()"));
        }
        // An idle session has no statement to cancel. Only its end releases its locks.
        List<InterruptedSession> found = AgentStatements.rows(
                agent,
                "SELECT coalesce(usename, ''), application_name, state FROM pg_stat_activity WHERE pid = %d AND %s AND (%s)"
                        .formatted(process, StatementWatch.OF_TENANT, meant),
                row -> new InterruptedSession(
                        ShownText.harmless(row.getString(1)),
                        ShownText.harmless(row.getString(2)),
                        toEnd || !"active".equals(row.getString(3))));
        if (found.isEmpty()) {
            return Optional.empty();
        }
        boolean ends = found.getFirst().ended();
        AgentStatements.execute(
                agent,
                "SELECT set_config('spg99.interrupt', '%d %d %d', true)".formatted(process, moment, ends ? 1 : 0));
        return !ends || awaitEnd(agent, process, moment) ? Optional.of(found.getFirst()) : Optional.empty();
    }

    /** Returns false if the transaction has finished before the order came, so that the backend has ignored it. */
    private static boolean awaitEnd(Connection agent, int process, long moment) throws SQLException {
        String survived = """
                SELECT CASE WHEN state = 'idle' THEN %s ELSE CASE WHEN xact_start IS NOT NULL THEN %s END END > %d
                FROM pg_stat_activity, pg_sleep(0.01) WHERE pid = %d""".formatted(MOMENT, BEGUN, moment, process);
        for (int poll = 0; poll < END_POLLS; poll++) {
            List<Boolean> seen = AgentStatements.rows(agent, survived, row -> row.getBoolean(1));
            if (seen.isEmpty() || seen.getFirst()) {
                return seen.isEmpty();
            }
        }
        return true;
    }
}
