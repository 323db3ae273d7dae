package io.spg99.compute.job;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.spg99.base.time.ClusterClock;
import io.spg99.compute.log.ShownText;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.agent.QuietSession;
import io.spg99.storage.agent.StoppedBackends;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps the tables of pg_cron up to date, and claims the runs that are due. Every method blocks.
 *
 * <p>The extension's owner can replace its functions and add triggers. So all SQL runs in a session of that role, and
 * nothing that it returns is trusted: the rows are bounded, and a job's role is checked apart from the extension.
 * Text travels as hexadecimal digits, because the session's code can change the encoding.
 *
 * @param tenantRole the tenant's user, which can always log in
 */
public record JobTables(Path socket, String database, String tenantRole) {

    /** The most runs of one database at a time. */
    public static final int MOST_RUNS = 16;

    /** The most runs that have begun within the last minute. Jobs that are due together would otherwise overload the server. */
    static final int MOST_SHORT_RUNS = 4;

    /** A command has at most 1 MiB, and twice that as digits. */
    private static final int RESULT_BYTES = (2 * MOST_SHORT_RUNS + 1) << 20;

    private static final int LONGEST_MESSAGE = 8000;
    private static final int LONGEST_LABEL = 220;

    /** These override what the tenant has stored for its applications. */
    private static final String OPTIONS = "-c role=none -c search_path=pg_catalog -c spg99.job_scheduler=on"
            + " -c statement_timeout=20s -c lock_timeout=2s -c transaction_timeout=0 -c synchronous_commit=on"
            + " -c default_transaction_read_only=off -c default_transaction_isolation=read\\ committed -c row_security=on"
            + " -c local_preload_libraries= -c cron.database_name= -c jit=off -c client_connection_check_interval=1000";

    /** The statistics of statements leave out those that begin like this. */
    private static final String MARK = "/* spg99 */ ";

    private static final String OWNER = MARK + "SELECT " + hexOf("pg_catalog.pg_get_userbyid(extowner)") + ", "
            + CronExtension.IS_UPDATED + " FROM pg_catalog.pg_extension e WHERE extname = '" + CronExtension.NAME + "'";

    private static final String MAY_BECOME = MARK + """
            SELECT rolcanlogin, NOT rolsuper AND pg_catalog.pg_has_role(SESSION_USER, oid, 'SET')
            FROM pg_catalog.pg_roles WHERE rolname OPERATOR(pg_catalog.=) %s""";

    private static final String NEXT = MARK + """
            SELECT %s, %s, (SELECT %s FROM cron.job_plan JOIN cron.job USING (jobid) WHERE is_interval ORDER BY jobid LIMIT 1)
            FROM cron.job_plan""";

    /**
     * @param running the runs of this server that have no outcome yet
     * @param claimSince if present, due runs are claimed, but none for a time before this one
     */
    public record Request(
            Instant now, List<JobRun> running, Map<JobRun, JobRun.Outcome> ended, Optional<Instant> claimSince) {}

    /**
     * @param lost the jobs whose run an earlier server, or an interrupted poll, has left unfinished
     * @param next the earliest time of any job
     * @param nextFree the same among the jobs that are not running
     * @param interval the label of a job whose schedule is in seconds
     * @param unrecorded the ended runs whose row a user has locked, or for which the poll had no time
     * @param unscheduled the runs whose job is gone
     * @param recovered the ended runs that have succeeded after a failed run of their job
     * @param deleted the IDs of the jobs that are gone since the last poll, and whose last run has failed
     */
    public record State(
            List<JobRun> claimed,
            List<JobRun.Job> lost,
            Optional<Instant> next,
            Optional<Instant> nextFree,
            Optional<String> interval,
            List<JobRun> unrecorded,
            List<JobRun> unscheduled,
            List<JobRun> recovered,
            List<Long> deleted) {

        static final State NO_EXTENSION = new State(
                List.of(),
                List.of(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                List.of(),
                List.of(),
                List.of(),
                List.of());
    }

    /** Records the outcomes, plans changed jobs and claims runs, in one transaction. */
    public State poll(Request request) throws IOException {
        String owner;
        String schema;
        try (QuietSession session = logIn(tenantRole)) {
            List<List<String>> found = session.run(OWNER, RESULT_BYTES).orThrow();
            if (found.isEmpty()) {
                return State.NO_EXTENSION;
            }
            owner = text(found.getFirst().getFirst());
            // The jobs also run while the update of an earlier release's extension fails.
            schema = found.getFirst().get(1).equals("t") ? "cron_internal" : "cron";
            if (owner.equals(tenantRole)) {
                return poll(session, schema, request);
            }
        }
        try (QuietSession session = logIn(owner)) {
            return poll(session, schema, request);
        }
    }

    private QuietSession logIn(String role) throws IOException {
        if (isOfPlatform(role)) {
            throw new IOException("pg_cron belongs to a role of the platform");
        }
        return QuietSession.open(socket, database, role, StoppedBackends.SCHEDULER, OPTIONS, AgentSession.WORK_LIMIT);
    }

    private static boolean isOfPlatform(String role) {
        return role.startsWith("spg99_");
    }

    private static State poll(QuietSession session, String schema, Request request) throws IOException {
        List<List<String>> rows =
                session.run(statements(schema, request), RESULT_BYTES).orThrow();
        try {
            List<JobRun> claimed = new ArrayList<>();
            for (List<String> row : marked(rows, "run", room(request))) {
                JobRun.Claim claim = new JobRun.Claim(
                        Long.parseLong(row.get(1)),
                        Long.parseLong(row.get(2)),
                        label(row.get(3)),
                        text(row.get(4)),
                        text(row.get(5)),
                        time(row.get(6)).orElseThrow(),
                        request.now());
                claimed.add(new JobRun(claim, whyNotAs(session, claim.role())));
            }
            List<JobRun.Job> lost = marked(rows, "lost", MOST_RUNS).stream()
                    .map(row -> new JobRun.Job(Long.parseLong(row.get(1)), label(row.get(2))))
                    .toList();
            List<String> next = next(
                    session,
                    Stream.concat(request.running().stream(), claimed.stream()).toList());
            Optional<Instant> unplanned = Optional.of(request.now())
                    .filter(now -> marked(rows, "more", 1).getFirst().get(1).equals("t"));
            return new State(
                    claimed,
                    lost,
                    unplanned.or(() -> time(next.get(0))),
                    unplanned.or(() -> time(next.get(1))),
                    Optional.of(label(next.get(2))).filter(label -> !label.isEmpty()),
                    named(rows, "unrecorded", request.ended().keySet(), JobRun::id),
                    named(rows, "unscheduled", request.running(), JobRun::jobId),
                    named(rows, "recovered", request.ended().keySet(), JobRun::id),
                    numbers(rows, "deleted"));
        } catch (RuntimeException e) {
            throw new IOException("the functions or tables of pg_cron have been changed", e);
        }
    }

    /** The tenant may delete the rows of running jobs, so only the agent knows which ones run. */
    private static List<String> next(QuietSession session, List<JobRun> running) throws IOException {
        String free = "min(next_at) FILTER (WHERE jobid <> ALL (" + array(running, JobRun::jobId) + "))";
        return session.run(NEXT.formatted(millisOf("min(next_at)"), millisOf(free), labelOf("")), RESULT_BYTES)
                .orThrow()
                .getFirst();
    }

    private static int room(Request request) {
        int shortRuns = endsOfShortRuns(request.running(), request.now()).size();
        int free = Math.min(MOST_RUNS - request.running().size(), MOST_SHORT_RUNS - shortRuns);
        return request.claimSince().isPresent() ? Math.max(0, free) : 0;
    }

    /** Returns from when another run may start beside these, or empty if one of them must end first. */
    public static Optional<Instant> roomFrom(List<JobRun> running, Instant now) {
        List<Instant> ends = endsOfShortRuns(running, now);
        return Optional.of(ends.size() < MOST_SHORT_RUNS ? Instant.MIN : Collections.min(ends))
                .filter(any -> running.size() < MOST_RUNS);
    }

    private static List<Instant> endsOfShortRuns(List<JobRun> running, Instant now) {
        return running.stream().map(JobRun::longFrom).filter(now::isBefore).toList();
    }

    /** Each argument has its exact type. Otherwise a role with CREATE on the schema cron could add a better match. */
    private static String statements(String schema, Request request) {
        String now = literal(request.now());
        // The database may have been created, or its jobs turned on, by a clock that was ahead.
        String since = literal(request.claimSince()
                .filter(time -> !ClusterClock.isAhead(time, request.now()))
                .orElse(Instant.EPOCH));
        List<String> all = new ArrayList<>();
        // The functions could not catch the failure of a deferred trigger.
        all.add("SET CONSTRAINTS ALL IMMEDIATE");
        request.ended()
                .forEach((run, outcome) -> all.add("SELECT %s.record_run(%d::bigint, nullif(%d, 0), '%s'::text, %s, %s)"
                        .formatted(
                                schema,
                                run.id(),
                                run.pid(),
                                outcome.sqlState().isPresent() ? "failed" : "succeeded",
                                literal(ShownText.shortened(outcome.message(), LONGEST_MESSAGE)),
                                literal(outcome.at()))));
        request.running()
                .forEach(run -> all.add(
                        "SELECT %s.record_run(%d::bigint, nullif(%d, 0), NULL::text, NULL::text, NULL::timestamptz)"
                                .formatted(schema, run.id(), run.pid())));
        String ended = array(request.ended().keySet(), JobRun::id);
        all.add("SELECT 'unrecorded', runid FROM cron.job_run_details WHERE runid = ANY (%s) AND status = 'running'"
                .formatted(ended));
        // Only the tables know of a failure before the last sleep.
        all.add("""
                SELECT 'recovered', runid FROM cron.job_run_details r WHERE runid = ANY (%s) AND status = 'succeeded' AND 'failed' =
                    (SELECT status FROM cron.job_run_details WHERE jobid = r.jobid AND runid < r.runid ORDER BY runid DESC LIMIT 1)""".formatted(ended));
        all.add(
                "SELECT 'unscheduled', r.id FROM unnest(%s) r (id) WHERE NOT EXISTS (SELECT FROM cron.job WHERE jobid = r.id)"
                        .formatted(array(request.running(), JobRun::jobId)));
        all.add("SELECT 'lost', jobid, %s FROM %s.fail_lost_runs(%s || %s, %s) LIMIT %d"
                .formatted(labelOf(""), schema, array(request.running(), JobRun::id), ended, now, MOST_RUNS));
        // The next statement removes the plan of a deleted job. A run that the deletion has cancelled ends after that.
        all.add("""
                SELECT 'deleted', jobid FROM (SELECT jobid FROM cron.job_plan UNION SELECT unnest(%s) EXCEPT SELECT jobid FROM cron.job) gone
                WHERE 'failed' = (SELECT status FROM cron.job_run_details WHERE jobid = gone.jobid ORDER BY runid DESC LIMIT 1) LIMIT %d""".formatted(array(request.ended().keySet(), JobRun::jobId), MOST_RUNS));
        all.add("SELECT 'more', %s.plan_jobs(%s, %s)".formatted(schema, now, since));
        all.add("SELECT 'run', run, (job).jobid, %s, %s, %s, %s FROM %s.claim_runs(%s, %s, %s, %d)"
                .formatted(
                        labelOf("(job)."),
                        hexOf("(job).username"),
                        hexOf("(job).command"),
                        millisOf("due_at"),
                        schema,
                        now,
                        since,
                        array(request.running(), JobRun::jobId),
                        room(request)));
        return all.stream().map(statement -> MARK + statement).collect(Collectors.joining(";"));
    }

    /** Every name is qualified, because the extension's code has run in this session. */
    private static Optional<String> whyNotAs(QuietSession session, String role) throws IOException {
        if (isOfPlatform(role) || role.indexOf(0) >= 0) {
            return Optional.of("a job cannot run as a role of the platform");
        }
        List<List<String>> found =
                session.run(MAY_BECOME.formatted(literal(role)), RESULT_BYTES).orThrow();
        String named = "role \"" + ShownText.shortened(role, LONGEST_LABEL) + "\"";
        if (found.isEmpty()) {
            return Optional.of(named + " does not exist");
        }
        if (!found.getFirst().get(1).equals("t")) {
            return Optional.of("the owner of pg_cron cannot become " + named);
        }
        return found.getFirst().get(0).equals("t") ? Optional.empty() : Optional.of(named + " can not log in");
    }

    private static List<List<String>> marked(List<List<String>> rows, String mark, int most) {
        return rows.stream()
                .filter(row -> row.size() > 1 && row.getFirst().equals(mark))
                .limit(most)
                .toList();
    }

    private static List<Long> numbers(List<List<String>> rows, String mark) {
        return marked(rows, mark, MOST_RUNS).stream()
                .map(row -> Long.valueOf(row.get(1)))
                .toList();
    }

    private static List<JobRun> named(
            List<List<String>> rows, String mark, Collection<JobRun> runs, ToLongFunction<JobRun> number) {
        List<Long> numbers = numbers(rows, mark);
        return runs.stream()
                .filter(run -> numbers.contains(number.applyAsLong(run)))
                .limit(MOST_RUNS)
                .toList();
    }

    private static String labelOf(String row) {
        return hexOf("'job ' || coalesce('\"' || left(%1$sjobname, 100) || '\"', %1$sjobid::text)".formatted(row));
    }

    private static String hexOf(String expression) {
        return "pg_catalog.encode(pg_catalog.convert_to(" + expression + ", 'UTF8'), 'hex')";
    }

    private static String millisOf(String expression) {
        return "ceil(extract(epoch FROM " + expression + ") * 1000)::bigint";
    }

    private static String literal(String text) {
        return "pg_catalog.convert_from(pg_catalog.decode('" + HexFormat.of().formatHex(text.getBytes(UTF_8))
                + "', 'hex'), 'UTF8')";
    }

    private static String literal(Instant time) {
        return "'" + time.truncatedTo(ChronoUnit.MILLIS) + "'::timestamptz";
    }

    private static String array(Collection<JobRun> runs, ToLongFunction<JobRun> number) {
        return runs.stream()
                .mapToLong(number)
                .mapToObj(Long::toString)
                .collect(Collectors.joining(",", "'{", "}'::bigint[]"));
    }

    private static String text(String digits) {
        return new String(HexFormat.of().parseHex(digits), UTF_8);
    }

    private static String label(String digits) {
        return ShownText.shortened(text(digits).replaceAll("\\p{Cc}", " "), LONGEST_LABEL);
    }

    private static Optional<Instant> time(String millis) {
        return millis.isEmpty() ? Optional.empty() : Optional.of(Instant.ofEpochMilli(Long.parseLong(millis)));
    }
}
