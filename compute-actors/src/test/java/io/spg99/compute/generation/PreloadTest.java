package io.spg99.compute.generation;

import static io.spg99.compute.testing.TestClients.ask;
import static io.spg99.compute.testing.TestClients.run;
import static io.spg99.testrules.WaitLimits.HANG;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.file.FileTree;
import io.spg99.compute.server.ComputeNode;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.testing.TestClients;
import io.spg99.postgres.InstalledPostgres;
import io.spg99.postgres.PostgresMajor;
import io.spg99.postgres.Programs;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.safekeeper.WriterAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The rules for a database's preloaded libraries, with those that the bundled PostgreSQL has. */
class PreloadTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create();

    private final TestDatabase database = TestDatabase.onBundledBuild(KIT);

    PreloadTest() throws IOException {
        database.settings = database.settings.withLibraries(
                List.of("auto_explain", "pg_prewarm", "plpgsql", "own_wal", "exit_notes", "absent"));
    }

    private static void assertDenied(Connection connection, String sql) {
        assertEquals(
                "42501",
                assertThrows(SQLException.class, () -> run(connection, sql), sql)
                        .getSQLState());
    }

    @Test
    void chosenLibrariesFollowTheGuard_andGiveTheOwnerOnlyTheirSafeParameters() throws Exception {
        // When it is preloaded, pg_prewarm registers a worker, and plpgsql has a parameter for superusers.
        database.libraries = List.of("auto_explain", "pg_prewarm", "plpgsql");
        TestDatabase.Run generation = database.start(2);
        WriterAddress writer = generation.configured().writer();
        assertTrue(GenerationSpec.hasLibraries(database.known, database.libraries));
        assertFalse(GenerationSpec.hasLibraries(database.known, List.of("auto_explain")));
        assertFalse(GenerationSpec.isLogical(database.known));
        try (Connection owner = database.connect(writer);
                Connection agent = AgentSession.open(writer.socket().orElseThrow(), database.name, "", HANG)) {
            String loaded = ask(owner, "SHOW shared_preload_libraries");
            assertTrue(loaded.matches("\"[^,]*spg99_guard[^,]*, \"auto_explain\", \"pg_prewarm\", .*"), loaded);
            assertEquals("0", ask(agent, "SELECT count(*) FROM pg_stat_activity WHERE backend_type ~ 'prewarm'"));

            run(owner, "SET auto_explain.log_analyze = on; ALTER DATABASE app SET auto_explain.log_min_duration = 5");
            run(owner, "CREATE ROLE other LOGIN");
            // An owner could have stored this value before the library was installed.
            run(agent, "ALTER DATABASE app SET plpgsql.variable_conflict = use_column");

            run(owner, "CREATE FUNCTION who() RETURNS name RETURN current_user");
            assertDenied(agent, "SELECT public.who()");
            run(owner, "ALTER FUNCTION who SECURITY DEFINER");
            assertEquals(database.role, ask(agent, "SELECT public.who()"));
        }
        try (Connection other = TestClients.connect(writer, database.platform.gateway(), database.name, "other")) {
            assertEquals("5ms", ask(other, "SHOW auto_explain.log_min_duration"));
            assertEquals("error", ask(other, "SHOW plpgsql.variable_conflict"));
            assertDenied(other, "SET auto_explain.log_min_duration = -1");
        }
        assertTrue(generation.stop().orderly());
    }

    @Test
    void aLibraryThatIsMissing_notAllowed_orWritesItsOwnWal_isNamed() throws Exception {
        install("own_wal");
        ComputeNode node = database.node();

        assertStartFails(node, 2, "absent", "the library absent is not installed");
        assertStartFails(node, 3, "passwordcheck", "the library passwordcheck is not in this node's");
        assertStartFails(node, 4, "own_wal", "(resource manager \"own_wal\"), which the platform cannot replay");
    }

    @Test
    void aSessionThatEnds_runsItsOwnExitHandlersAndFlushes_butRunsNoDestructor() throws Exception {
        install("exit_notes");
        database.libraries = List.of("exit_notes");
        TestDatabase.Run generation = database.start(2);
        String pid;
        try (Connection owner = database.connect(generation.configured().writer())) {
            pid = ask(owner, "SELECT pg_backend_pid()");
        }
        await().until(() -> ProcessHandle.of(Long.parseLong(pid)).isEmpty());

        Path notes = database.run.resolve(database.id).resolve("2").resolve("exit_notes." + pid);
        assertEquals(List.of("handler"), Files.readAllLines(notes));
        assertTrue(generation.stop().orderly());
    }

    /** Builds a library of the tests into a copy of the bundled PostgreSQL, which the database then uses. */
    private void install(String library) throws Exception {
        Path home = database.platform.directory("installed");
        FileTree.link(database.binaries.home(), home);
        Programs.run(
                List.of(
                        "cc",
                        "-shared",
                        "-fPIC",
                        "-I" + Path.of("../postgres/src/main/c").toAbsolutePath(),
                        "-DSPG99_VERSION_HEADER=\"spg99_postgres_17.h\"",
                        "-o" + home.resolve("lib/postgresql/" + library + ".so"),
                        Path.of("src/test/c/" + library + ".c").toAbsolutePath().toString()),
                Map.of("PATH", "/usr/bin:/bin"),
                "",
                HANG);
        database.binaries = InstalledPostgres.open(
                home, PostgresMajor.BUNDLED, database.platform.directory("binaries"), database.platform.user());
    }

    private void assertStartFails(ComputeNode node, int generation, String library, String expected) {
        database.libraries = List.of(library);
        String reason = database.start(generation, node).ended().reason();
        assertTrue(reason.contains(expected) && reason.contains("take it off preload_libraries"), reason);
    }
}
