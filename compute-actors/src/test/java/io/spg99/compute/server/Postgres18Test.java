package io.spg99.compute.server;

import static io.spg99.compute.testing.TestClients.ask;
import static io.spg99.compute.testing.TestClients.run;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.compute.generation.TestDatabase;
import io.spg99.compute.image.BaseImages;
import io.spg99.compute.sibling.SiblingAnswer;
import io.spg99.compute.sibling.SiblingAnswer.Sibling;
import io.spg99.compute.testing.TestPlatform;
import io.spg99.postgres.BuildDirectories;
import io.spg99.postgres.NativeLibrary;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresBuilds;
import io.spg99.postgres.PostgresMajor;
import io.spg99.postgres.Programs;
import io.spg99.storage.safekeeper.WriterAddress;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.testsupport.TestServers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What only PostgreSQL 18 has, on a node that runs it beside the bundled build. */
@Slow.Sql
class Postgres18Test {

    private static final ActorTestKit KIT = ActorTestKit.create();

    private static PostgresBinaries binaries;
    private static BaseImages images;
    private static TestDatabase database;
    private static TestDatabase.@Nullable Run generation;
    private static WriterAddress writer;

    @BeforeAll
    static void start() throws Exception {
        TestPlatform platform = TestPlatform.shared();
        Path added = platform.directory("builds");
        assumeTrue(
                TestServers.link("postgres-18", added.resolve("18")),
                "PostgreSQL 18 is not installed: run .ci/install");
        PostgresBinaries bundled = TestServers.shared().bundled();
        PostgresBuilds builds = new PostgresBuilds(
                bundled,
                () -> bundled,
                new BuildDirectories(List.of(added)),
                platform.directory("copies"),
                platform.user());
        images = new BaseImages(builds, platform.user(), platform.objects(), platform.directory("images"));
        String build = builds.preferred(PostgresMajor.V18, any -> true).orElseThrow();
        binaries = builds.named(build);
        database = new TestDatabase(KIT, images, images.ensureFor(build));
        ComputeNode node = database.node();
        Sibling sibling = new Sibling("db-2", "shop", Optional.empty(), false, true, true, 0, Optional.of("keeper"));
        node.reachSiblingsThrough(
                (request, wanted) -> CompletableFuture.completedStage(SiblingAnswer.of(List.of(sibling))));
        generation = database.start(2, node);
        writer = generation.configured().writer();
    }

    @AfterAll
    static void stop() throws InterruptedException {
        if (generation != null) {
            assertTrue(generation.stop().orderly());
        }
        KIT.shutdownTestKit();
    }

    /** Recovery deletes these files, so every start would write them in vain. */
    @Test
    void givenTheImage_thenItHasNoRelationCache() throws Exception {
        try (Stream<Path> files = Files.walk(images.files(database.image))) {
            assertEquals(
                    List.of(),
                    files.filter(file -> file.endsWith("pg_internal.init")).toList());
        }
    }

    @Test
    void givenImagesOfBothVersions_whenTheNodeUsesThem_thenEachKeepsItsSpareServer() throws Exception {
        TestDatabase other = new TestDatabase(KIT, images, database.image);
        try (ComputeNode node = other.node()) {
            SpareServers spares = node.provisioner().spares();
            node.requireServerStarts(other.image);
            node.requireServerStarts(images.ensure());
            long on17 = spares.waiting(PostgresMajor.V17).orElseThrow();
            long on18 = spares.waiting(PostgresMajor.V18).orElseThrow();

            TestDatabase.Run started = other.start(2, node);
            started.configured();

            assertEquals(
                    Optional.of(on18),
                    TestDatabase.postmaster(other.run.resolve(other.id).resolve("2")));
            await("another server of 18 waits")
                    .until(() -> spares.waiting(PostgresMajor.V18).isPresent());
            assertEquals(Optional.of(on17), spares.waiting(PostgresMajor.V17));
            assertTrue(started.stop().orderly());
        }
    }

    @Test
    void givenIoWorkers_whenAServerStarts_thenTheGuardRefusesIt() throws Exception {
        Path directory = database.platform.directory("workers");
        Path guard = NativeLibrary.install("spg99_guard", PostgresMajor.V18, directory);
        images.layOut(database.image, directory.resolve("pgdata"));
        List<String> command = List.of(
                binaries.program("postgres").toString(),
                "--single",
                "-D",
                directory.resolve("pgdata").toString(),
                "--shared_preload_libraries=" + guard,
                "--io_method=worker");

        IOException refusal = assertThrows(
                IOException.class,
                () -> Programs.run(database.platform.user(), command, Map.of(), "", WaitLimits.HANG));

        assertTrue(refusal.toString().contains("io_method must be sync"), refusal::toString);
    }

    @Test
    void givenAReadOnlySession_whenItChangesStatistics_thenItIsRefused() throws SQLException {
        String table = "'schemaname', 'public', 'relname', 'item'";
        try (Connection owner = database.connect(writer);
                Connection reader = database.connect(writer, "-c spg99.read_only=on")) {
            run(owner, "CREATE TABLE item (id int)");
            for (String call : List.of(
                    "pg_restore_relation_stats(" + table + ", 'relpages', 7)",
                    "pg_restore_attribute_stats(" + table + ", 'attname', 'id', 'inherited', false, 'avg_width', 7)",
                    "pg_clear_relation_stats('public', 'item')",
                    "pg_clear_attribute_stats('public', 'item', 'id', false)")) {
                assertEquals("25006", failure(reader, "SELECT " + call).getSQLState(), call);
                run(owner, "SELECT " + call);
            }
        }
    }

    /** The parser of 18 replaces each grouped column with a column of an extra range table entry. */
    @Test
    void givenASibling_whenDatabasesAreGrouped_thenItsNameAndOwnerAreThere() throws SQLException {
        try (Connection owner = database.connect(writer)) {
            assertEquals("shop", ask(owner, "SELECT datname FROM pg_database GROUP BY 1 HAVING datname LIKE 'sh%'"));
            assertEquals("keeper", ask(owner, """
                    SELECT (SELECT rolname FROM pg_roles WHERE oid = d.datdba)
                    FROM pg_database d WHERE datname = 'shop' GROUP BY datdba"""));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"sslkeylogfile", "oauth_client_id", "scram_client_key"})
    void givenAnOptionForFilesOrCredentials_whenDblinkConnects_thenItIsRefused(String option) throws SQLException {
        try (Connection owner = database.connect(writer)) {
            run(owner, "CREATE EXTENSION IF NOT EXISTS dblink");

            SQLException refusal = failure(
                    owner,
                    "SELECT dblink_connect('host=127.0.0.1 port=%d password=x %s=x')".formatted(writer.port(), option));

            assertTrue(refusal.toString().contains("option " + option + " is not available"), refusal::toString);
        }
    }

    @Test
    void givenAPartitionedTable_whenItIsSetUnlogged_thenTheErrorNamesThatAction() throws SQLException {
        try (Connection owner = database.connect(writer)) {
            run(owner, "CREATE TABLE parted (n int) PARTITION BY LIST (n)");

            SQLException refusal = failure(owner, "ALTER TABLE parted SET UNLOGGED");

            assertTrue(refusal.toString().contains("SET UNLOGGED cannot be performed"), refusal::toString);
        }
    }

    private static SQLException failure(Connection connection, String sql) {
        return assertThrows(SQLException.class, () -> run(connection, sql), sql);
    }
}
