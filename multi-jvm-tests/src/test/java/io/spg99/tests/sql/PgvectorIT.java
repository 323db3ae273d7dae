package io.spg99.tests.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.PostgresProcesses;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.InstalledTools;
import io.spg99.tests.support.StockBuilds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** A platform that runs conda-forge's PostgreSQL, which has pgvector and lz4. */
@Slow.Sql
class PgvectorIT {

    private static final String RANDOM_VECTOR = "(SELECT array_agg(random()) FROM generate_series(1, 16) WHERE n > 0)";

    private static final String BODY = "repeat('xy', 5000)";

    /** Ten neighbours for each of twenty rows. The search is approximate, so its answer depends on the graph. */
    private static final String NEAREST = """
            SELECT array(SELECT id FROM item ORDER BY embedding <-> probe.embedding LIMIT 10)
            FROM (SELECT id, embedding FROM item ORDER BY id DESC LIMIT 20) probe ORDER BY probe.id""";

    private static Path directory;
    private static Path home;
    private static List<String> installedFiles;
    private static DevProcess dev;

    @BeforeAll
    static void start() throws IOException {
        Path installed = InstalledTools.directory("pgvector");
        assumeTrue(Files.exists(installed.resolve("lib/vector.so")), "pgvector is not installed: run .ci/install");
        directory = DevProcess.temporaryDirectory();
        // As root the servers run as another user, which cannot enter root's home.
        home = directory.resolve("conda");
        FileTree.link(installed, home);
        installedFiles = describeFiles(home);
        dev = DevProcess.start(directory.resolve("data"), "--postgres-home", home.toString(), StockBuilds.DEFAULT_17);
    }

    @AfterAll
    static void stop() throws IOException {
        if (dev != null) {
            dev.close();
        }
        if (directory != null) {
            FileTree.delete(directory);
        }
    }

    @Test
    void givenAnHnswIndexAndLz4Values_whenTheWriterIsReplacedInEachWay_thenTheAnswersStay() throws Exception {
        Random random = Seed.random();
        query("CREATE EXTENSION IF NOT EXISTS vector");
        query("CREATE TABLE item (id serial PRIMARY KEY, embedding vector(16), body text COMPRESSION lz4)");
        insert(random, 2000);
        query("CREATE INDEX nearest ON item USING hnsw (embedding vector_l2_ops)");
        assertTrue(query("EXPLAIN " + NEAREST).toString().contains("Index Scan using nearest"));

        for (Runnable replacement : List.<Runnable>of(PgvectorIT::crash, PgvectorIT::sleep, PgvectorIT::handOff)) {
            // These rows reach the index through single WAL records, unlike those of CREATE INDEX.
            insert(random, 100);
            List<String> nearest = query(NEAREST);
            assertEquals(20, nearest.size());
            long generation = describe().path("generation").asLong();

            replacement.run();

            assertEquals(nearest, query(NEAREST));
            assertTrue(
                    Long.parseLong(query("SELECT generation FROM spg99.status").getFirst()) > generation);
            assertEquals(
                    List.of("lz4 true"),
                    query("SELECT DISTINCT pg_column_compression(body) || ' ' || (body = " + BODY + ") FROM item"));
        }
        assertEquals(installedFiles, describeFiles(home), "the installation is unchanged");
    }

    /** The test chooses the version in the platform's control file, because the newest installable one can change. */
    @Test
    void givenPgvectorWithUnsafeParallelBuilds_whenAnHnswIndexIsBuiltInAnyWay_thenNoWorkerStarts() throws Exception {
        query("CREATE EXTENSION IF NOT EXISTS vector");
        query("CREATE TABLE point WITH (parallel_workers = 2) AS SELECT " + RANDOM_VECTOR
                + "::vector(16) AS embedding FROM generate_series(1, 200) n");
        String create = "CREATE INDEX %s ON point USING hnsw (embedding vector_l2_ops)";
        Path control;
        try (Stream<Path> found = Files.find(
                dev.data().resolve("postgres/binaries"),
                Integer.MAX_VALUE,
                (file, attributes) -> file.endsWith("vector.control") && attributes.isRegularFile())) {
            control = found.findFirst().orElseThrow();
        }
        String original = Files.readString(control);
        try {
            Files.writeString(control, "default_version = '0.8.2'\n");
            assertTrue(usesWorkers(create.formatted("first")), "a fixed version builds in parallel");

            Files.writeString(control, "default_version = '0.8.1'\n");
            query("DROP INDEX first");
            for (String statement : List.of(
                    create.formatted("second"),
                    create.formatted("CONCURRENTLY third"),
                    "REINDEX INDEX second",
                    "REINDEX TABLE CONCURRENTLY point",
                    "VACUUM FULL point",
                    "ALTER TABLE point ADD n float8 DEFAULT random()")) {
                assertFalse(usesWorkers(statement), statement);
            }
        } finally {
            Files.writeString(control, original);
        }
    }

    /** pgvector reports its workers at the level DEBUG1. */
    private static boolean usesWorkers(String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(dev.jdbcUrl(), dev.user(), dev.password());
                Statement statement = connection.createStatement()) {
            statement.execute("SET max_parallel_maintenance_workers = 2; SET client_min_messages = debug1");
            statement.execute(sql);
            for (SQLWarning notice = statement.getWarnings(); notice != null; notice = notice.getNextWarning()) {
                if (String.valueOf(notice.getMessage()).matches("using \\d+ parallel workers")) {
                    return true;
                }
            }
            return false;
        }
    }

    @Test
    void givenTheInstalledBuild_whenItsOtherFilesAreNeeded_thenTheyAreFound() throws SQLException {
        query("CREATE EXTENSION pg_stat_statements; CREATE EXTENSION unaccent");
        assertEquals(List.of("Zurich"), query("SELECT unaccent('Zürich')"));
        assertEquals(
                List.of("09:00:00"), query("SELECT (timestamptz '2026-01-01 00:00Z' AT TIME ZONE 'Asia/Tokyo')::time"));
        assertEquals(List.of("t"), query("SELECT 'a' < 'B' COLLATE \"en-x-icu\""));
        assertEquals(
                List.of("t"),
                query("SELECT collversion = pg_collation_actual_version(oid) FROM pg_collation"
                        + " WHERE collname = 'en-x-icu'"));
    }

    private static void insert(Random random, int rows) throws SQLException {
        query("""
                SELECT setseed(%s);
                INSERT INTO item (embedding, body) SELECT %s, %s FROM generate_series(1, %d) n
                """.formatted(random.nextDouble(), RANDOM_VECTOR, BODY, rows));
    }

    private static void crash() {
        JsonNode before = describe();
        long postmaster =
                PostgresProcesses.postmaster(dev.data(), before.path("id").asText());
        assertTrue(ProcessHandle.of(postmaster).orElseThrow().destroyForcibly());
        await(now -> now.path("generation").asLong() > before.path("generation").asLong()
                || now.path("state").asText().equals("stopped"));
    }

    private static void sleep() {
        dev.api().stop("demo", "app");
        // The next writer then reads the index from a snapshot that the Pageserver has made.
        await(now -> now.hasNonNull("wal_lsn") && now.path("snapshot_lsn").equals(now.path("wal_lsn")));
    }

    private static void handOff() {
        assertEquals(
                202,
                dev.api()
                        .post("/v2/tenants/demo/dbs/app/scale", "{\"profile\":\"L2\"}")
                        .status());
        await(now -> now.path("current_profile").asText().equals("L2")
                && List.of("STEADY", "COOLDOWN")
                        .contains(now.path("scale_state").asText()));
    }

    private static JsonNode describe() {
        return dev.api().database("demo", "app");
    }

    private static void await(Predicate<JsonNode> wanted) {
        dev.api().awaitDatabase("demo", "app", WaitLimits.HANG, wanted);
    }

    /** The first column of the first result, if that has rows. */
    private static List<String> query(String sql) throws SQLException {
        List<String> values = new ArrayList<>();
        try (Connection connection = DriverManager.getConnection(dev.jdbcUrl(), dev.user(), dev.password());
                Statement statement = connection.createStatement()) {
            if (statement.execute(sql)) {
                try (ResultSet rows = statement.getResultSet()) {
                    while (rows.next()) {
                        values.add(rows.getString(1));
                    }
                }
            }
        }
        return values;
    }

    private static List<String> describeFiles(Path root) throws IOException {
        List<String> files = new ArrayList<>();
        try (Stream<Path> paths = Files.walk(root)) {
            for (Path path : paths.sorted().toList()) {
                files.add(path + " " + Files.getLastModifiedTime(path, LinkOption.NOFOLLOW_LINKS));
            }
        }
        return files;
    }
}
