package io.spg99.compute.server;

import static io.spg99.compute.testing.TestClients.ask;
import static io.spg99.compute.testing.TestClients.run;
import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.spg99.compute.generation.TestDatabase;
import io.spg99.compute.spec.ServerProfile;
import io.spg99.postgres.PostgresMajor;
import io.spg99.storage.safekeeper.WriterAddress;
import io.spg99.testrules.AlsoOnPostgres18;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One server runs all tests. Its profile is smaller than L1, so that they reach the limit soon. */
@AlsoOnPostgres18
@Slow.Control
class MemoryLimitTest {

    private static final ActorTestKit KIT = ActorTestKit.create();

    private static final int LIMIT_MIB = 192;

    /** Needs at least 1 GB, in steps of 10 kB. */
    private static final String GROWING =
            "SELECT cardinality(array_agg(repeat('x', 10000) || n)) FROM generate_series(1, 100000) n";

    private static TestDatabase database;
    private static TestDatabase.Run generation;
    private static WriterAddress writer;

    private final List<Connection> sessions = new ArrayList<>();
    private final List<ProcessHandle> backends = new ArrayList<>();

    @BeforeAll
    static void start() throws Exception {
        database = new TestDatabase(KIT);
        database.profile = ServerProfile.named(
                "L1",
                ConfigFactory.parseString("spg99.compute.profiles.L1.memory = " + LIMIT_MIB + "MiB")
                        .withFallback(ConfigFactory.defaultReference()));
        generation = database.start(2);
        writer = generation.configured().writer();
    }

    /** An orderly stop shows that no test has ended the generation. */
    @AfterAll
    static void stop() throws InterruptedException {
        assertTrue(generation.stop().orderly());
        KIT.shutdownTestKit();
    }

    @AfterEach
    void endSessions() throws SQLException {
        for (Connection session : sessions) {
            session.close();
        }
        KIT.createTestProbe().awaitAssert(HANG, Duration.ofMillis(5), () -> {
            assertFalse(backends.stream().anyMatch(ProcessHandle::isAlive), "a backend still runs");
            return true;
        });
    }

    private Connection connect() throws SQLException {
        Connection session = database.connect(writer);
        sessions.add(session);
        backends.add(ProcessHandle.of(pid(session)).orElseThrow());
        return session;
    }

    private static long pid(Connection session) throws SQLException {
        return Long.parseLong(ask(session, "SELECT pg_backend_pid()"));
    }

    /** Reads a field of the backend's status in {@code /proc} that is given in kB. */
    private static long mebibytes(long pid, String field) throws IOException {
        return Files.readAllLines(Path.of("/proc/" + pid + "/status")).stream()
                .filter(line -> line.startsWith(field + ":"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) >> 10)
                .findFirst()
                .orElseThrow();
    }

    /** The session's cursor keeps about this much memory until the transaction ends. */
    private static void hold(Connection session, String cursor, int megabytes) throws SQLException {
        session.setAutoCommit(false);
        run(session, """
                SET work_mem = '1GB';
                DECLARE %1$s CURSOR FOR SELECT repeat('x', 100000) || n FROM generate_series(1, %2$d) n ORDER BY -n;
                MOVE 1 IN %1$s""".formatted(cursor, megabytes * 10));
    }

    private static void assertOutOfMemory(Executable statement) {
        SQLException error = assertThrows(SQLException.class, statement);
        assertEquals("53200", error.getSQLState(), error::getMessage);
        assertTrue(error.toString().contains("allows " + LIMIT_MIB + " MiB"), error::getMessage);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                GROWING,
                "SELECT length(repeat('x', 900000000))",
                "SELECT length(string_agg(repeat('x', 10000), '')) FROM generate_series(1, 90000)",
                "SELECT xmlparse(DOCUMENT '<r>' || repeat('<a/>', 2000000) || '</r>') IS NULL",
                "SET debug_parallel_query = on; " + GROWING
            })
    void givenAStatementThatNeedsTooMuch_thenItFailsAndItsSessionGoesOn(String statement) throws Exception {
        Connection session = connect();
        assertOutOfMemory(() -> run(session, statement));
        assertTrue(mebibytes(pid(session), "VmHWM") < LIMIT_MIB);
        assertTrue(mebibytes(pid(session), "RssAnon") < LIMIT_MIB / 8);
        hold(session, "afterwards", 80);
    }

    @Test
    void givenSessionsThatEachFit_whenTheyExceedTheLimitTogether_thenTheOneThatGrowsFails() throws Exception {
        Connection first = connect();
        hold(first, "kept", 50);
        hold(connect(), "kept", 30);
        Connection third = connect();
        assertOutOfMemory(() -> hold(third, "kept", 70));
        third.rollback();
        first.commit();
        hold(third, "kept", 70);
    }

    @Test
    void givenASessionThatKeepsAllItCanGet_thenASmallOneLogsInAndCommits() throws Exception {
        Connection large = connect();
        assertOutOfMemory(() -> {
            for (int megabytes = 0; megabytes < LIMIT_MIB; megabytes++) {
                hold(large, "kept_" + megabytes, 1);
                large.setSavepoint();
            }
        });
        run(connect(), "CREATE TABLE small AS SELECT generate_series(1, 10000) n ORDER BY 1 DESC");
        // Only the last savepoint was rolled back, so the session kept its memory all the time.
        assertTrue(mebibytes(backends.getFirst().pid(), "RssAnon") > LIMIT_MIB / 4);
    }

    @Test
    void givenAnExceptionBlock_thenItCatchesTheErrorEachTimeAndALaterErrorKeepsItsCode() throws Exception {
        String block = """
                DO $$
                BEGIN
                    FOR attempt IN 1..2 LOOP
                        BEGIN
                            EXECUTE $query$%s$query$;
                            RAISE 'the limit was not reached';
                        EXCEPTION WHEN out_of_memory THEN
                            NULL;
                        END;
                    END LOOP;
                    RAISE division_by_zero;
                END$$""".formatted(GROWING);
        Connection session = connect();
        assertEquals(
                "22012",
                assertThrows(SQLException.class, () -> run(session, block)).getSQLState());
    }

    @Test
    void givenATerminatedSession_thenOthersGetItsMemory() throws Exception {
        Connection large = connect();
        hold(large, "kept", 80);
        Connection other = connect();
        assertEquals("t", ask(other, "SELECT pg_terminate_backend(" + pid(large) + ", 30000)"));
        hold(other, "kept", 80);
    }

    @ParameterizedTest
    @ValueSource(strings = {"SET", "ALTER DATABASE app SET", "ALTER ROLE CURRENT_USER SET"})
    void theOwnerCannotRaiseTheLimit(String command) throws Exception {
        Connection session = connect();
        SQLException error =
                assertThrows(SQLException.class, () -> run(session, command + " spg99.memory_limit = '8GB'"));
        assertEquals("55P02", error.getSQLState(), error::getMessage);
        assertEquals(LIMIT_MIB + "MB", ask(session, "SHOW spg99.memory_limit"));
    }

    @Test
    void theKernelEndsAServerEarlierWhileItIsFarIntoItsLimit_andAlwaysBeforeTheNode() throws Exception {
        long bystander = pid(connect());
        long postmaster =
                ProcessHandle.of(bystander).orElseThrow().parent().orElseThrow().pid();
        int calm = OomScore.ofTenant(OomScore.LOWEST, 0.2);
        Connection greedy = connect();

        hold(greedy, "large", LIMIT_MIB / 2);
        Awaitility.await("a higher score").until(() -> score(bystander) > calm && score(postmaster) > calm);
        greedy.close();

        Awaitility.await("a lower score").until(() -> score(bystander) <= calm);
        assertTrue(score(bystander) > score(ProcessHandle.current().pid()));
    }

    private static int score(long pid) throws IOException {
        return Integer.parseInt(
                Files.readString(Path.of("/proc/" + pid + "/oom_score_adj")).strip());
    }

    @Test
    void givenTheLimitIsOff_thenServersGetNeitherTheLibraryNorItsSetting() throws IOException {
        MemoryLimit off = MemoryLimit.install(false, PostgresMajor.BUNDLED, database.run);
        assertEquals(Optional.empty(), off.library());
        assertEquals("", off.setting(ServerProfile.L1));
        assertEquals(Map.of(), off.addTo(Map.of(), database.run));
    }
}
