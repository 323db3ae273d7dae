package io.spg99.compute.job;

import static io.spg99.compute.job.CronServer.SUPERUSER;
import static io.spg99.compute.job.CronServer.TENANT;
import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.storage.agent.QuietSession;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Random grants and statements must have the same effects with our pg_cron and with the real one of Debian 13. */
@Slow.Sql
@Ci
class CronRightsTest {

    private static final int STEPS = 2500;

    private static final String ROLES = "CREATE ROLE ann LOGIN; CREATE ROLE bea LOGIN; CREATE ROLE cid LOGIN";

    /** The job of such a function belongs to its owner, whoever calls it. */
    private static final String OBJECTS = """
            CREATE FUNCTION public.nothing() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
            CREATE FUNCTION public.schedule_as_cid() RETURNS bigint LANGUAGE plpgsql SECURITY DEFINER
                AS $$BEGIN RETURN cron.schedule('@yearly', 'by a function'); END$$;
            ALTER FUNCTION public.schedule_as_cid OWNER TO cid""";

    private static final List<String> CHANGES_OF_RIGHTS = List.of(
            "ALTER ROLE {role} {BYPASSRLS|NOBYPASSRLS|CREATEROLE|NOCREATEROLE|INHERIT|NOINHERIT}",
            "{GRANT} {pg_read_all_data|pg_write_all_data|pg_maintain|pg_monitor} {TO} {role}",
            "{GRANT} cid {TO} {ann|bea}",
            "{GRANT} {USAGE|ALL} ON SCHEMA cron {TO} {grantee}",
            "GRANT USAGE ON SCHEMA cron TO {role}",
            "{GRANT} ALL ON ALL {FUNCTIONS|ROUTINES|TABLES|SEQUENCES} IN SCHEMA cron {TO} {grantee}",
            "{GRANT} EXECUTE ON FUNCTION cron.{schedule(text, text)|schedule(text, text, text)|schedule_in_database"
                    + "|alter_job|unschedule(bigint)|unschedule(text)} {TO} {grantee}",
            "{GRANT} {SELECT|INSERT|UPDATE|UPDATE (command)|DELETE|TRUNCATE|TRIGGER|ALL} ON cron.{job|job_run_details} {TO} {grantee}",
            "{GRANT} {SELECT|USAGE|UPDATE} ON SEQUENCE cron.{jobid_seq|runid_seq} {TO} {grantee}");

    private static final List<String> STATEMENTS = List.of(
            "SELECT cron.schedule('@yearly', '{step}')",
            "SELECT cron.schedule('{a|b}', '@yearly', '{step}')",
            "SELECT cron.schedule_in_database('{a|b}', '@yearly', '{step}', current_database(), {NULL|NULL|'tenant'|other})",
            "SELECT cron.alter_job({id}, {command := '{step}'|active := false|username := {other}})",
            "SELECT cron.unschedule({id})",
            "SELECT cron.unschedule('{a|b}')",
            "SELECT public.schedule_as_cid()",
            "SELECT jobid, command FROM cron.job ORDER BY 1",
            "SELECT runid FROM cron.job_run_details ORDER BY 1",
            "INSERT INTO cron.job (schedule, command, nodeport, username) VALUES ('@yearly', '{step}', 1, '{role}')",
            "INSERT INTO cron.job (jobid, schedule, command, nodeport) VALUES (-{step}, '@yearly', '', 1)",
            "UPDATE cron.job SET {command = '{step}'|username = '{role}'|schedule = '@daily'} WHERE jobid = {id}",
            "UPDATE cron.job SET command = '{step}'",
            "DELETE FROM cron.job WHERE jobid = {id}",
            "INSERT INTO cron.job_run_details (runid, username) VALUES ({step}, '{role}')",
            "UPDATE cron.job_run_details SET status = '{step}'",
            "DELETE FROM cron.job_run_details",
            "TRUNCATE cron.{job|job_run_details}",
            "SELECT {nextval('cron.jobid_seq')|setval('cron.runid_seq', 1)} > 0",
            "CREATE OR REPLACE TRIGGER own AFTER INSERT ON cron.{job|job_run_details} EXECUTE FUNCTION public.nothing()");

    private static final String CONTENT = """
            SELECT jobid, schedule, command, username, active, jobname FROM cron.job ORDER BY 1;
            SELECT runid, username, status FROM cron.job_run_details ORDER BY 1""";

    private final Random random = Seed.random();
    private final List<String> history = new ArrayList<>();

    private int step;
    private String role = "";
    private List<String> jobs = List.of("0");

    @Test
    void oursAllowsExactlyWhatTheRealOneAllows() throws IOException {
        try (RealCronServer realServer = new RealCronServer();
                CronServer ourServer = new CronServer()) {
            String database = ourServer.newDatabase();
            assertEquals("", ourServer.query(database, TENANT, ROLES));
            try (QuietSession real = open(realServer.socket, "postgres");
                    QuietSession ours = open(ourServer.socket, database)) {
                real.run("CREATE EXTENSION pg_cron; CREATE ROLE tenant LOGIN; " + ROLES, 0)
                        .orThrow();
                assertEquals("[]", both(real, ours, OBJECTS));
                Set<String> seen = new TreeSet<>();
                for (step = 1; step <= STEPS; step++) {
                    seen.add(step(real, ours));
                }
                for (String statement : STATEMENTS) {
                    assertEquals(
                            2,
                            seen.stream()
                                    .filter(each -> each.startsWith(statement + ":"))
                                    .count(),
                            statement + " must be both allowed and refused");
                }
            }
        }
    }

    private static QuietSession open(Path socket, String database) throws IOException {
        return QuietSession.open(socket, database, SUPERUSER, "test", "", HANG);
    }

    /** Returns the kind of statement, and whether it was allowed. */
    private String step(QuietSession real, QuietSession ours) throws IOException {
        if (random.nextInt(3) == 0) {
            both(real, ours, fill(any(CHANGES_OF_RIGHTS)));
        }
        role = any(List.of("ann", "bea", "cid"));
        String template = any(STATEMENTS);
        String statement = fill(template);
        // A refused statement may use up an ID on only one side.
        both(real, ours, "SELECT setval('cron.jobid_seq', %d); SET ROLE %s".formatted(10 * step, role));
        history.add(role + ": " + statement);
        String expected = outcome(real, statement);
        assertEquals(
                expected,
                outcome(ours, random.nextInt(4) == 0 ? aroundTheChecks(statement) : statement),
                this::history);
        both(real, ours, "RESET ROLE");
        both(real, ours, CONTENT);
        jobs = ours.run("SELECT jobid FROM cron.job UNION SELECT 0 ORDER BY 1", 1 << 20).orThrow().stream()
                .map(List::getFirst)
                .toList();
        return template + ":" + expected.equals("refused");
    }

    /** Any role can call the functions that ours call. */
    private static String aroundTheChecks(String statement) {
        return statement.replaceFirst(
                "cron[.](schedule|unschedule)[(]", "cron_internal.$1(current_user::cron_internal.caller, ");
    }

    private String both(QuietSession real, QuietSession ours, String statement) throws IOException {
        if (statement.matches("(GRANT|REVOKE|ALTER) .*")) {
            history.add(statement);
        }
        String expected = real.run(statement, 1 << 20).orThrow().toString();
        assertEquals(expected, outcome(ours, statement), this::history);
        return expected;
    }

    private static String outcome(QuietSession session, String statement) throws IOException {
        QuietSession.Result result = session.run(statement, 1 << 20);
        return result.error().isPresent() ? "refused" : result.rows().toString();
    }

    private String history() {
        return String.join("\n", history.subList(Math.max(0, history.size() - 40), history.size()));
    }

    /** Replaces each pair of braces, the innermost first, with a value or with one of its alternatives. */
    private String fill(String template) {
        boolean grants = random.nextInt(5) < 2;
        String text = template;
        for (int open = text.lastIndexOf('{'); open >= 0; open = text.lastIndexOf('{')) {
            int close = text.indexOf('}', open);
            String value = switch (any(List.of(text.substring(open + 1, close).split("[|]", -1)))) {
                case "GRANT" -> grants ? "GRANT" : "REVOKE";
                case "TO" -> grants ? "TO" : "FROM";
                case "role" -> any(List.of("ann", "bea", "cid"));
                case "grantee" -> any(List.of("ann", "bea", "cid", "PUBLIC"));
                // Only ours lets a role name itself, which gives it nothing.
                case "other" -> role.equals("ann") ? "'bea'" : "'ann'";
                case "step" -> Integer.toString(step);
                case "id" -> any(jobs);
                case String word -> word;
            };
            text = text.substring(0, open) + value + text.substring(close + 1);
        }
        return text;
    }

    private String any(List<String> values) {
        return values.get(random.nextInt(values.size()));
    }
}
