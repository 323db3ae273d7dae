package io.spg99.tests.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.LiveTree;
import io.spg99.harness.client.ApiClient;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.retention.PurgeMarks;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.testrules.Ci;
import io.spg99.testrules.LongRunning;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.ledger.Ledger;
import io.spg99.tests.support.BucketRecovery;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.Exit;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;

/** A {@code dev} platform comes back from its bucket and its key file. {@code ThreeMachinesIT} recovers a cluster. */
@Slow.Storage
class RecoveryIT {

    private static final String DATABASES = "/v2/tenants/demo/dbs";

    private static final Duration MOST_LOST = Duration.ofSeconds(15);

    /** Snapshots and their layers are replaced while a pass copies them. */
    private static final String EAGER_COLLECTION = "spg99.pageserver.retention = 3s";

    private Path directory;
    private Path data;
    private BucketRecovery recovery;

    @BeforeEach
    void makeDirectory() throws IOException {
        directory = DevProcess.temporaryDirectory();
        data = directory.resolve("data");
        recovery = new BucketRecovery(data);
    }

    @AfterEach
    void removeDirectory() throws IOException {
        FileTree.delete(directory);
    }

    private static JsonNode create(DevProcess dev, String path, String json) {
        ApiClient.Answer answer = dev.api().post(path, json);
        assertEquals(201, answer.status(), answer::toString);
        return answer.body();
    }

    private static String sql(DevProcess dev, String database, String sql) throws SQLException {
        return sql(dev.jdbcUrl(database), dev.user(), dev.password(), sql);
    }

    /** Returns the first value of the first statement's result, if it has one. */
    private static String sql(String url, String user, String password, String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url, user, password);
                Statement statement = connection.createStatement()) {
            if (!statement.execute(sql)) {
                return "";
            }
            try (ResultSet row = statement.getResultSet()) {
                row.next();
                return row.getString(1);
            }
        }
    }

    private static void assertRecoverable(String report, String database) {
        String row = "(?m)^demo/" + database + " +\\d{4}-\\d\\d-\\d\\d [0-9:.]{12} +[0-9A-F]+/[0-9A-F]+ +ok$";
        assertTrue(Pattern.compile(row).matcher(report).find(), report);
    }

    private List<Path> objects() throws IOException {
        return LiveTree.paths(data.resolve("objects")).stream().sorted().toList();
    }

    /** Two masked branches take part, so that they need no recovery of their own. The first kill is for them. */
    @Test
    @Ci
    void givenOnlyTheBucketAndTheKeys_whenRecovered_thenEverythingIsThereButTheLastSeconds(TestReporter reporter)
            throws Exception {
        Path copy = directory.resolve("second");
        long copied;
        Ledger ledger;
        long safe;
        Instant beforeDelete;
        JsonNode key;
        JsonNode login;
        JsonNode branch;
        String authority;
        String password;
        Path settings = Files.writeString(directory.resolve("dev.conf"), EAGER_COLLECTION);
        try (DevProcess dev = DevProcess.start(data, "--config", settings.toString())) {
            InterruptedMasking.begin(dev);
            dev.kill();
        }
        try (DevProcess dev = DevProcess.start(data, "--config", settings.toString())) {
            InterruptedMasking.checkAfterKill(dev);
            password = dev.password();
            authority = Files.readString(Path.of(dev.get("gateway_ca")));
            create(dev, "/v2/tenants", "{\"name\":\"acme\"}");
            key = create(dev, "/v2/keys", "{\"name\":\"deploy\"}");
            login = create(dev, DATABASES + "/app/logins", "{}");
            create(
                    dev,
                    DATABASES,
                    "{\"name\":\"unused\",\"locale\":\"de\",\"sql_managed\":true,\"labels\":\"plan=pro\"}");
            create(dev, DATABASES, "{\"name\":\"asleep\",\"logical_replication\":true}");
            sql(dev, "asleep", "CREATE TABLE t AS SELECT 7 AS x; CREATE ROLE clerk LOGIN PASSWORD 'pencil'");
            BucketRecovery.branch(dev, "asleep", "preview");
            branch = dev.api().get(DATABASES + "/preview/credentials").body();
            sql(dev, "preview", "UPDATE t SET x = 8");
            dev.api().post(DATABASES + "/asleep/restore-points", "{\"name\":\"full\"}");
            beforeDelete = Instant.now();
            sql(dev, "asleep", "DELETE FROM t");
            sql(dev, "asleep", "SELECT pg_create_logical_replication_slot('feed', 'pgoutput')");
            dev.api().stop("demo", "asleep");
            dev.api().stop("demo", "preview");
            create(dev, DATABASES, "{\"name\":\"gone\"}");
            sql(dev, "gone", "CREATE TABLE t AS SELECT 6 AS x");
            sql(dev, "gone", "CREATE EXTENSION pg_cron; SELECT cron.schedule('0 0 29 2 *', 'SELECT 1')");
            BucketRecovery.awaitArchived(dev, "demo", "gone");
            assertEquals(202, dev.api().delete(DATABASES + "/gone?force=true").status());
            awaitGone(dev, "gone");
            ledger = new Ledger(dev.jdbcUrl(), dev.user(), password).thinking(Duration.ofMillis(25));
            ledger.createTable();
            ledger.start(2);
            copied = copyUnderLoad(dev, copy, ledger);
            // The bucket has all the above once its catalog has this.
            create(dev, DATABASES, "{\"name\":\"last\"}");
            recovery.backUpKeys();

            String checked = recovery.awaitCheck("demo/last");

            assertTrue(checked.contains("The check passed"), checked);
            assertFalse(Files.exists(
                    data.resolve("objects/system").resolve(platform()).resolve("recoveries")));
            BucketRecovery.awaitArchived(dev, "demo", "asleep");
            BucketRecovery.awaitArchived(dev, "demo", "preview");
            safe = ledger.mark();
            long marked = System.nanoTime();
            BucketRecovery.awaitArchived(dev, "demo", "app");
            assertTrue(Duration.ofNanos(System.nanoTime() - marked).compareTo(MOST_LOST) < 0);
            recovery.destroy(dev);
            ledger.stop();
        }
        // On a slow machine, all steps together take longer than a test may go without progress.
        reporter.publishEntry("the platform is destroyed");
        Path firstBucket = Files.move(data.resolve("objects"), directory.resolve("first"));
        recoverFromCopy(copy, firstBucket, ledger, copied, password);
        Files.move(firstBucket, data.resolve("objects"));
        reporter.publishEntry("the copy is recovered");

        String report = recovery.recover("--yes", "--force");

        List.of("app", "asleep", "preview").forEach(database -> assertRecoverable(report, database));
        assertRecoverable(report, Pattern.quote("gone (deleted)"));
        assertTrue(report.contains("demo/gone (deleted): Its scheduled jobs are off"), report);
        assertFalse(report.contains("(deleted) --jobs"), report);
        assertFalse(report.contains("does not know"), report);
        assertTrue(report.contains("demo/asleep: The replication slot feed is dropped"), report);
        try (DevProcess dev = DevProcess.start(data)) {
            assertEquals(password, dev.password());
            assertEquals(authority, Files.readString(Path.of(dev.get("gateway_ca"))));
            ApiClient withKey =
                    new ApiClient(dev.get("api_url"), key.path("secret").asText());
            assertEquals(200, withKey.get("/v2/tenants/acme").status());
            // The recovered catalog could lack the revocation of this login.
            SQLException ended = assertThrows(
                    SQLException.class,
                    () -> sql(
                            dev.jdbcUrl(),
                            login.path("user").asText(),
                            login.path("password").asText(),
                            "SELECT 1"));
            assertEquals("28P01", ended.getSQLState(), ended::toString);
            ledger.verify(dev.jdbcUrl(), safe, Long.MAX_VALUE);
            assertEquals("clerk", sql(dev.jdbcUrl("asleep"), "clerk", "pencil", "SELECT current_user"));
            assertEquals("0", sql(dev, "asleep", "SELECT count(*) FROM t"));
            assertEquals(
                    "8",
                    sql(
                            dev.jdbcUrl("preview"),
                            branch.path("pg_user").asText(),
                            branch.path("pg_password").asText(),
                            "SELECT x FROM t"));
            ApiClient.Answer restored =
                    dev.api().post(DATABASES + "/asleep/restore", "{\"at\":\"" + beforeDelete + "\"}");
            assertEquals(202, restored.status(), restored::toString);
            dev.api()
                    .awaitDatabase(
                            "demo",
                            "asleep",
                            WaitLimits.HANG,
                            view -> !view.path("restoring").asBoolean());
            assertEquals("7", sql(dev, "asleep", "SELECT x FROM t"));
            create(dev, DATABASES, "{\"name\":\"pointed\",\"from\":{\"database\":\"asleep\",\"at\":\"full\"}}");
            assertEquals("7", sql(dev, "pointed", "SELECT x FROM t"));
            sql(dev, "unused", "CREATE TABLE later AS SELECT 9 AS x");
            JsonNode unused = dev.api().database("demo", "unused");
            assertEquals("de", unused.path("locale").asText());
            assertEquals("transaction", unused.path("role_pool_mode").asText());
            assertTrue(unused.path("sql_managed").asBoolean());
            assertEquals(
                    unused.path("id"),
                    dev.api().get("/v2/dbs?label=plan=pro").body().at("/items/0/id"));
            assertEquals("t", sql(dev, "unused", "SELECT 'apfel' < 'Birne'"));
            assertEquals(404, dev.api().get(DATABASES + "/gone").status());
            assertEquals(
                    "[]",
                    dev.api().get("/v2/timelines/unknown").body().path("items").toString());
            Awaitility.await("the system database's former timeline is released")
                    .atMost(WaitLimits.HANG)
                    .until(() -> Files.exists(
                            data.resolve("objects/system/%1$s/deferred/000000001/%1$s".formatted(platform()))));
            assertEquals(200, dev.api().post(DATABASES + "/gone/undelete", "").status());
            assertEquals("6", sql(dev, "gone", "SELECT x FROM t"));
            InterruptedMasking.checkAfterRecovery(dev);
            if (!Rounds.all()) {
                return;
            }
            dev.api().stop("demo", "unused");
            create(dev, DATABASES, "{\"name\":\"again\"}");
            recovery.awaitCheck("demo/again", "--replay");
            BucketRecovery.awaitArchived(dev, "demo", "unused");
            recovery.destroy(dev);
        }

        assertTrue(recovery.recover("--yes").contains("(recovery 2)"));

        try (DevProcess dev = DevProcess.start(data)) {
            ledger.verify(dev.jdbcUrl(), safe, Long.MAX_VALUE);
            assertEquals("7", sql(dev, "asleep", "SELECT x FROM t"));
            assertEquals("8", sql(dev, "preview", "SELECT x FROM t"));
            assertEquals("9", sql(dev, "unused", "SELECT x FROM later"));
        }
    }

    @Test
    void givenNoSavedKeys_whenRecovered_thenOldPasswordsWork_andARotationShowsANewOne() throws Exception {
        String user;
        String password;
        String key;
        String authority;
        try (DevProcess dev = DevProcess.start(data)) {
            user = dev.user();
            password = dev.password();
            key = dev.get("api_key");
            authority = Files.readString(Path.of(dev.get("gateway_ca")));
            sql(dev, "app", "CREATE TABLE sale AS SELECT 7 AS x");
        }
        for (Path part : FileTree.children(data)) {
            if (!part.endsWith("objects")) {
                FileTree.delete(part);
            }
        }
        // A copy has no running platform for which the command would wait.
        Path restored = Files.createDirectory(directory.resolve("restored"));
        BucketRecovery.succeed(recovery.startCopy(restored.resolve("objects"), "--wait", "0"));

        String report = new BucketRecovery(restored).recoverWithoutKeys("--yes");

        assertRecoverable(report, "app");
        assertTrue(report.contains("spg99 tenant rotate") && report.contains("The CA is new"), report);
        try (DevProcess dev = DevProcess.start(restored)) {
            assertNotEquals(authority, Files.readString(Path.of(dev.get("gateway_ca"))));
            assertEquals("7", sql(dev.jdbcUrl("app"), user, password, "SELECT x FROM sale"));
            ApiClient.Answer unknown = new ApiClient(dev.get("api_url"), key).get(DATABASES + "/app/credentials");
            assertTrue(unknown.toString().contains("spg99 tenant rotate"), unknown::toString);

            new Cli(dev).run("tenant", "rotate", "demo", "--yes").good();

            String next = dev.api()
                    .get(DATABASES + "/app/credentials")
                    .body()
                    .path("pg_password")
                    .asText();
            assertEquals("7", sql(dev.jdbcUrl("app"), user, next, "SELECT x FROM sale"));
        }
    }

    @Test
    void givenPurgedDatabases_whenRecoveredFromTheCopy_thenOnlyOneWhoseMarkIsRemovedCanComeBack() throws Exception {
        Path restored = Files.createDirectory(directory.resolve("restored"));
        Path copy = restored.resolve("objects");
        Map<String, String> timelines = new HashMap<>();
        try (DevProcess dev = DevProcess.start(data)) {
            for (String name : List.of("erased", "late")) {
                String json = "{\"name\":\"%s\",\"protected\":%s}".formatted(name, name.equals("late"));
                timelines.put(
                        name, create(dev, DATABASES, json).path("timeline_id").asText());
                sql(dev, name, "CREATE TABLE t AS SELECT 7 AS x");
            }
            BucketRecovery.branch(dev, "erased", "heir");
            recovery.backUpKeys();
            BucketRecovery.succeed(recovery.startCopy(copy));
            assertEquals(
                    202,
                    dev.api()
                            .delete(DATABASES + "/erased?force=true&purge=true")
                            .status());
            awaitGone(dev, "erased");
        }
        BucketRecovery.succeed(recovery.startCopy(copy, "--wait", "0"));
        String erased = Objects.requireNonNull(timelines.get("erased"));
        Path withoutDelay = directory.resolve("without-delay");
        FileTree.copy(copy, withoutDelay);
        BucketRecovery.succeed(recovery.startCopy(withoutDelay, "--wait", "0", "--keep-deleted", "0"));
        assertEquals(
                List.of(),
                new LocalObjectStore(withoutDelay)
                        .list("timelines/" + erased).stream()
                                .filter(key -> !key.matches(".*/(layers|pins)/.*"))
                                .toList(),
                "only what the branch shares may stay");
        PurgeMarks marks = new PurgeMarks(new LocalObjectStore(copy));
        // A pass leaves this if it is killed before it has recorded the catalog that knows of a further purge.
        marks.put(new TimelineId(Objects.requireNonNull(timelines.get("late"))), Instant.now());

        String report = new BucketRecovery(restored).recover("--yes");

        assertTrue(report.contains("timelines/" + erased + "/  purged, due at "), report);
        assertTrue(report.matches("(?s).*demo/late [- ]+purged after the catalog's last commit.*"), report);
        assertFalse(report.contains("does not know"), report);
        try (DevProcess dev = DevProcess.start(restored)) {
            String adoption = "{\"tenant\":\"demo\",\"name\":\"back\",\"allowed_addresses\":[]}";
            awaitGone(dev, "late");
            for (String name : timelines.keySet()) {
                assertEquals(
                        404,
                        dev.api().post(DATABASES + "/" + name + "/undelete", "").status(),
                        name);
                ApiClient.Answer refused = dev.api().post("/v2/timelines/" + timelines.get(name) + "/adopt", adoption);
                assertEquals(404, refused.status(), refused::toString);
            }
            assertEquals(
                    "[]",
                    dev.api().get("/v2/timelines/unknown").body().path("items").toString());
            assertEquals("7", sql(dev, "heir", "SELECT x FROM t"));

            marks.remove(new TimelineId(erased));

            create(dev, "/v2/timelines/" + erased + "/adopt", adoption);
            assertEquals("7", sql(dev, "back", "SELECT x FROM t"));
        }
    }

    private static void awaitGone(DevProcess dev, String database) {
        Awaitility.await("the deletion")
                .atMost(WaitLimits.HANG)
                .until(() -> dev.api().get(DATABASES + "/" + database).status() == 404);
    }

    /**
     * Makes a complete pass while a database is rewritten and branched, and then one that is killed.
     *
     * @return the ledger's mark from before the complete pass
     */
    private long copyUnderLoad(DevProcess dev, Path copy, Ledger ledger) throws Exception {
        create(dev, DATABASES, "{\"name\":\"busy\",\"history_retention\":\"0\"}");
        sql(dev, "busy", "CREATE TABLE t AS SELECT x, 0 AS n FROM generate_series(1, 20000) x");
        long mark = ledger.mark();
        Process pass = recovery.startCopy(copy);
        // The pass first waits ten seconds. The number of rounds is limited, so that a slow machine gets no more work.
        for (int round = 0; round < 8 && !pass.waitFor(round == 0 ? 6 : 1, TimeUnit.SECONDS); round++) {
            sql(dev, "busy", "UPDATE t SET n = n + 1");
            if (round % 2 == 0) {
                // A stop makes a snapshot.
                dev.api().stop("demo", "busy");
            } else {
                BucketRecovery.branch(dev, "busy", "busy" + round);
            }
        }
        assertTrue(BucketRecovery.succeed(pass).contains("The check passed"));
        Awaitility.await("health shows the copy")
                .atMost(WaitLimits.HANG)
                .until(() -> dev.api().get("/v2/health").body().has("backup_copy_age_seconds"));
        assertTrue(dev.api().text("/metrics").contains("\nspg99_backup_copy_age_seconds "));

        BucketRecovery.branch(dev, "app", "late");
        BucketRecovery.awaitArchived(dev, "demo", "app");
        Process killed = recovery.startCopy(copy, "--wait", "0");
        try (BufferedReader output = killed.inputReader()) {
            assertTrue(output.lines().anyMatch(line -> line.startsWith("The catalog is copied")));
            killed.destroy();
        }
        killed.waitFor();
        return mark;
    }

    /** The first bucket is out of reach, and all disks are empty. */
    private void recoverFromCopy(Path copy, Path firstBucket, Ledger ledger, long copied, String password)
            throws Exception {
        Exit.assertRefused(recovery.startCopy(copy), "is empty");
        Path second = Files.createDirectory(directory.resolve("recovered"));
        Files.move(copy, second.resolve("objects"));

        String report = new BucketRecovery(second).recover("--yes");

        assertTrue(report.contains("This is a copy") && !report.contains("INCOMPLETE"), report);
        List.of("app", "asleep", "preview", "busy").forEach(database -> assertRecoverable(report, database));
        try (DevProcess dev = DevProcess.start(second)) {
            assertEquals(password, dev.password());
            ledger.verify(dev.jdbcUrl(), copied, Long.MAX_VALUE);
            assertEquals("8", sql(dev, "preview", "SELECT x FROM t"));
            assertEquals("20000 1", sql(dev, "busy", "SELECT count(*) || ' ' || count(DISTINCT n) FROM t"));
            Path old = Files.createDirectory(directory.resolve("old"));
            Files.createSymbolicLink(old.resolve("objects"), firstBucket);
            Exit.assertRefused(
                    new BucketRecovery(old).startCopy(second.resolve("objects")), "was recovered from the target");
        }
    }

    @Test
    @LongRunning
    void givenACommitJustBeforeAnOrderlyStop_whenRecovered_thenNothingIsMissing() throws Exception {
        try (DevProcess dev = DevProcess.start(data)) {
            recovery.backUpKeys();
            create(dev, DATABASES, "{\"name\":\"late\"}");
            sql(dev, "late", "CREATE TABLE t AS SELECT 7 AS x");
            dev.stop();

            assertRecoverable(recovery.recover("--check"), "late");
            recovery.assertEachFailsWithAFullOutput();
            recovery.destroy(dev);
        }

        recovery.recover("--yes", "--force");

        try (DevProcess dev = DevProcess.start(data)) {
            assertEquals("7", sql(dev, "late", "SELECT x FROM t"));
        }
    }

    private String platform() {
        return data.resolve("objects/system").toFile().list()[0];
    }

    @Test
    void givenMistakesAndDamage_whenRecovered_thenEachIsRefusedOrReported() throws Exception {
        Path copy = directory.resolve("copy");
        String timeline;
        String replayable;
        try (DevProcess dev = DevProcess.start(data);
                Ledger ledger = new Ledger(dev.jdbcUrl(), dev.user(), dev.password())) {
            replayable = createWithSnapshot(dev, "replayable");
            timeline = createWithSnapshot(dev, "damaged");
            // The earlier snapshot has a layer of its own, and is no help when that is lost too.
            sql(dev, "damaged", "DROP TABLE t; CREATE TABLE t AS SELECT generate_series(1, 1000) AS x");
            dev.api().stop("demo", "damaged");
            dev.api().awaitSnapshot("demo", "damaged", WaitLimits.HANG);
            ledger.createTable();
            ledger.start(1);
            recovery.backUpKeys();
            recovery.awaitCheck("demo/damaged");
            Exit.assertRefused(recovery.startRecover("--yes"), "another spg99 is running");
            Exit.assertRefused(recovery.startRecover(), "add --yes");

            Files.createSymbolicLink(Files.createDirectory(copy).resolve("objects"), data.resolve("objects"));
            Exit beside = Exit.of(new BucketRecovery(copy).startRecover("--yes"));
            assertEquals(1, beside.code(), beside.output());
            assertTrue(beside.output().contains("seems to be running"), beside.output());
            ledger.stop();
        }
        Exit.assertRefused(recovery.startRecover("--yes"), "still has a Safekeeper's WAL");
        Path old = Files.move(data.resolve("safekeepers"), directory.resolve("old"));
        FileTree.delete(data.resolve("objects/timelines").resolve(timeline).resolve("layers"));
        // Without this marker, the database would come back from its base image, as the other one does.
        Files.createFile(data.resolve("objects/timelines").resolve(timeline).resolve("trimmed"));
        FileTree.delete(data.resolve("objects/timelines").resolve(replayable).resolve("layers"));
        List<Path> before = objects();

        Exit check = Exit.of(recovery.startRecover("--check", "--replay"));

        assertEquals(1, check.code(), check.output());
        assertTrue(check.output().matches("(?s).*demo/damaged [- ]+FAILED.*"), check.output());
        assertTrue(check.output().matches("(?s).*demo/replayable [^\n]* DAMAGED: [^\n]*/layers/.*"), check.output());
        assertEquals(before, objects());

        String[] timelines = data.resolve("objects/timelines").toFile().list();
        Process killed = recovery.startRecover("--yes", "--force");
        Awaitility.await("the keys are restored, and the seal has begun")
                .atMost(WaitLimits.HANG)
                .until(() -> !Arrays.equals(
                        timelines, data.resolve("objects/timelines").toFile().list()));
        killed.destroy();
        killed.waitFor();
        for (int repetition = 0; repetition < 2; repetition++) {
            Exit exit = Exit.of(recovery.startRecover("--yes", "--read-limit", repetition == 0 ? "0" : "1GB"));
            String result = repetition == 0 ? "UNVERIFIED: [^\n]*" : "ok";
            assertTrue(exit.output().matches("(?s).*\ndemo/app [^\n]* " + result + "\n.*"), exit.output());
            assertEquals(1, exit.code(), exit.output());
            assertTrue(exit.output().contains("(recovery 1), except for"), exit.output());
        }
        Files.move(old.resolve("sk2"), data.resolve("safekeepers/sk2"));
        Exit.assertRefused(DevProcess.launch(data), "from another recovery");
        FileTree.delete(data.resolve("safekeepers/sk2"));
        try (DevProcess dev = DevProcess.start(data)) {
            assertEquals("64", sql(dev, "app", "SELECT count(*) FROM account"));
            assertEquals("500500", sql(dev, "replayable", "SELECT sum(x) FROM t"));
        }
    }

    /** Returns the ID of the database's timeline. */
    private static String createWithSnapshot(DevProcess dev, String name) throws SQLException {
        JsonNode database = create(dev, DATABASES, "{\"name\":\"%s\"}".formatted(name));
        sql(dev, name, "CREATE TABLE t AS SELECT generate_series(1, 1000) AS x");
        dev.api().stop("demo", name);
        dev.api().awaitSnapshot("demo", name, WaitLimits.HANG);
        return database.path("timeline_id").asText();
    }
}
