package io.spg99.tests.control;

import static io.spg99.testrules.Waits.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.NodeLogs;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.process.ReservedPorts;
import io.spg99.postgres.Programs;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.storage.agent.AgentStatements;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.ledger.Ledger;
import io.spg99.tests.support.BucketRecovery;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.InstalledTools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;

/** Upgrades on a real platform. {@code MajorUpgradeTest} has the rules of the seal. */
@Slow.Control
class MajorUpgradeIT {

    private static final String DATABASES = "/v2/tenants/demo/dbs";

    /** With ICU, the two versions write the last letter of this word differently in lower case. */
    private static final String WORDS =
            "SELECT count(*) FROM note WHERE to_tsvector('simple', body) @@ plainto_tsquery('simple', 'ΟΔΟΣ')";

    private static final String SCHEMA = """
            CREATE EXTENSION amcheck; CREATE EXTENSION vector;
            CREATE TABLE item (id serial PRIMARY KEY, n int, hash bytea) PARTITION BY HASH (id);
            CREATE TABLE item_0 PARTITION OF item FOR VALUES WITH (MODULUS 2, REMAINDER 0) WITH (fillfactor = 20);
            CREATE TABLE item_1 PARTITION OF item FOR VALUES WITH (MODULUS 2, REMAINDER 1) WITH (fillfactor = 20);
            INSERT INTO item (n, hash) SELECT 0, sha512(i::text::bytea) FROM generate_series(1, 20000) i;
            CREATE TABLE note (title text PRIMARY KEY, body text, embedding vector(2), words tsvector);
            INSERT INTO note SELECT 'Zebra', string_agg(md5(i::text), ' '), '[9,9]' FROM generate_series(1, 2000) i;
            INSERT INTO note VALUES ('apple', 'ΟΔΟΣ', '[3,4]');
            CREATE INDEX ON note USING gin (to_tsvector('simple', body));
            CREATE INDEX ON note USING hnsw (embedding vector_l2_ops);
            SELECT lo_from_bytea(0, convert_to(body, 'UTF8')) FROM note;
            GRANT SELECT ON note TO service""";

    /** Each row in {@code pause} stands for a large table. */
    private static final String SLOW_INDEX = """
            CREATE EXTENSION amcheck; CREATE TABLE pause (seconds int); CREATE TABLE page AS SELECT 'A' AS title;
            CREATE FUNCTION key(title text) RETURNS text IMMUTABLE LANGUAGE plpgsql
                AS 'BEGIN PERFORM pg_sleep(seconds) FROM public.pause; RETURN lower(title); END';
            CREATE INDEX by_key ON page (key(title))""";

    private Path directory;
    private Path data;
    private Map<String, String> environment;
    private String[] options;
    private DevProcess dev;
    private String user;
    private String password;
    private TestReporter progress;

    @BeforeEach
    void start(TestReporter reporter) throws IOException {
        progress = reporter;
        directory = DevProcess.temporaryDirectory();
        data = directory.resolve("data");
        environment = new HashMap<>(InstalledTools.withBothVersions(directory.resolve("builds")));
        environment.put("SPG99_SNAPSHOT_RETENTION", "3s");
        options = new String[] {"--gateway-port", String.valueOf(ReservedPorts.next())};
        dev = DevProcess.start(data, environment, options);
        user = dev.user();
        password = dev.password();
    }

    @AfterEach
    void stop() throws IOException {
        if (dev != null) {
            dev.close();
            NodeLogs.keep(directory, "dev", dev.data());
        }
        FileTree.delete(directory);
    }

    @Test
    void anUpgradeAndItsRehearsalKeepEverything_alsoAfterACollectionAPurgeAndARecovery() throws Exception {
        createShop();
        String earlier = dump("shop");
        SnapshotStore onSeventeen = snapshots("shop");
        BucketRecovery.branch(dev, "shop", "older");
        String dump;
        try (Ledger ledger = ledger()) {
            JsonNode before = view("shop");
            branch("trial", "{\"database\": \"shop\"}, \"postgres_version\": 18");
            assertEquals(before.path("generation"), view("shop").path("generation"), "the parent was not disturbed");
            // The WAL now has a later value of the sequence than the writer has.
            sql("shop", "INSERT INTO item (n) VALUES (0)");
            dump = dump("shop");

            assertEquals(
                    List.of("public.note.words", "public.note_to_tsvector_idx"),
                    dev.api()
                            .post(DATABASES + "/shop/upgrade", "{\"postgres_version\": 18, \"check\": true}")
                            .body()
                            .path("affected")
                            .findValuesAsText("name"));

            long mark = ledger.mark();
            JsonNode operation = awaitSuccess(requestUpgrade());
            assertEquals(List.of("public.note.words"), operation.path("losses").findValuesAsText("name"));
            long later = ledger.mark();
            ledger.awaitProgress(20);
            ledger.stop();
            ledger.verify();
            assertWhole("shop", 18, dump);
            assertSharedRoleFollowsItsPassword();

            String point = operation.at("/upgrade/restore_point").asText();
            await(
                    "the restore point",
                    () -> !dev.api()
                            .get(DATABASES + "/shop/restore-points/" + point)
                            .body()
                            .path("state")
                            .asText()
                            .equals("creating"));
            branch("back", "{\"database\": \"shop\", \"at\": \"" + point + "\"}");
            assertWhole("back", 17, dump);
            ledger.verify(dev.jdbcUrl("back"), mark, later);

            sleep("shop");
            assertWhole("shop", 18, dump);
            ledger.verify();
        }
        BucketRecovery.branch(dev, "shop", "newer");
        assertEquals(
                202, dev.api().delete(DATABASES + "/shop?force=true&purge=true").status());
        await(
                "the purge",
                () -> dev.api().get(DATABASES + "/shop").status() == 404
                        && onSeventeen.names().isEmpty());
        collect("trial");
        assertWhole("trial", 18, earlier);

        recoverFromACopy();
        assertWhole("older", 17, earlier);
        assertWhole("trial", 18, earlier);
        assertWhole("newer", 18, dump);
    }

    private void createShop() throws Exception {
        sql("postgres", "CREATE USER service PASSWORD 'first'");
        create("{\"name\": \"shop\", \"postgres_version\": 17, \"locale\": \"en-US\", \"shared_roles\": true}");
        sql("shop", SCHEMA);
        sleep("shop");
        SnapshotStore snapshots = snapshots("shop");
        await("a snapshot with patches", () -> {
            sql("shop", "UPDATE item SET n = n + 1 WHERE id % 12 = 0");
            sleep("shop");
            return snapshots.newest().orElseThrow().hasPatches();
        });
    }

    private void assertSharedRoleFollowsItsPassword() throws SQLException {
        DriverManager.getConnection(dev.jdbcUrl("shop"), "service", "first").close();
        sql("shop", "ALTER ROLE service PASSWORD 'second'");
        DriverManager.getConnection(dev.jdbcUrl("postgres"), "service", "second")
                .close();
    }

    /** The collector keeps the two newest snapshots, so after two more it deletes the one that the upgrade has made. */
    private void collect(String database) throws IOException, SQLException {
        assertEquals(
                200,
                dev.api()
                        .call("PATCH", DATABASES + "/" + database, "{\"history_retention\": \"0\"}")
                        .status());
        SnapshotStore snapshots = snapshots(database);
        String first = snapshots.names().getFirst();
        for (int snapshot = 0; snapshot < 2; snapshot++) {
            sql(database, "UPDATE account SET balance = balance");
            sleep(database);
        }
        await("the collection of the first snapshot", () -> !snapshots.names().contains(first));
    }

    private void recoverFromACopy() throws Exception {
        BucketRecovery recovery = new BucketRecovery(data, environment);
        recovery.backUpKeys();
        recovery.awaitCheck("demo/newer");

        dev.stop();
        Path recovered = Files.createDirectory(directory.resolve("recovered"));
        BucketRecovery.succeed(recovery.startCopy(recovered.resolve("objects")));
        new BucketRecovery(recovered, environment).recover("--yes", "--force");
        dev = DevProcess.start(recovered, environment);
    }

    /** Each restart resumes the same upgrade, which is then killed at its next step. CI takes two of the steps. */
    @Test
    @Ci
    void aPlatformThatIsKilledAtEachStepOfAnUpgradeLosesNothing() throws Exception {
        create("{\"name\": \"shop\", \"postgres_version\": 17}");
        try (Ledger ledger = ledger()) {
            if (Rounds.all()) {
                killAtEachStep();
            } else {
                requestUpgrade();
                killAt(dev.process(), "the restore of pg_upgrade", () -> origins() == 1 && serverRuns("18", true));
                killAt(relaunch(), "the origin", () -> origins() == 2);
            }

            dev = DevProcess.start(data, environment, options);
            ledger.awaitProgress(20);
            ledger.stop();
            ledger.verify();
            sql("shop", "CREATE EXTENSION amcheck");
            assertIntact("shop", 18);
            await(
                    "one restore point",
                    () -> dev.api()
                            .get(DATABASES + "/shop/restore-points")
                            .body()
                            .findValuesAsText("state")
                            .equals(List.of("ready")));
        }
    }

    /** {@code DatabaseCancellationTest} has every step of the actor. This has those at which a process runs, and CI takes some. */
    @Test
    void aCancellationAtEachStepLosesNoCommit_andClientsSoonWorkAgain() throws Exception {
        create("{\"name\": \"shop\", \"postgres_version\": 17, \"locale\": \"en-US\"}");
        sql("shop", SLOW_INDEX);
        try (Ledger ledger = ledger()) {
            JsonNode writer = view("shop").path("generation");
            assertTrialsFindWhatNoQueryKnows();
            cancelAt(ledger, "the trial", beginSlowUpgrade(""), () -> serverRuns("17", true));
            assertEquals(writer, view("shop").path("generation"), "no trial has disturbed the writer");
            assertEquals(Map.of(), ledger.failures());

            cancelAt(ledger, "the index", beginSlowUpgrade(""), () -> isClosed() && rebuildsIndex());
            if (Rounds.all()) {
                cancelAt(ledger, "pg_upgrade", beginSlowUpgrade(""), () -> isClosed() && serverRuns("18", true));
                String limited = "/v2/operations/" + beginSlowUpgrade(", \"max_pause\": \"2s\"");
                await(
                        "the limit",
                        () -> dev.api()
                                .get(limited)
                                .body()
                                .path("error")
                                .asText()
                                .endsWith("max_pause of 2 s"));
                assertOpen(ledger);
            }
            cancelRestore(ledger);

            ledger.stop();
            ledger.verify();
            assertIntact("shop", 17);
            await("only the database's own timeline is left", () -> origins() == 0);
        }
    }

    private void assertTrialsFindWhatNoQueryKnows() throws Exception {
        sql("shop", "CREATE VIEW watch AS SELECT * FROM pg_stat_get_wal()");
        JsonNode refused = check();
        assertEquals("failed", refused.path("trial").asText(), refused::toString);
        assertTrue(refused.path("obstacles").toString().contains("watch"), refused::toString);

        // The function now fails, but only a rebuilding of its index calls it.
        sql("shop", "DROP VIEW watch; ALTER TABLE pause RENAME seconds TO minutes");
        JsonNode report = check();
        assertEquals("passed", report.path("trial").asText(), report::toString);
        assertEquals(List.of("public.by_key"), report.path("affected").findValuesAsText("name"));
        String record =
                "/v2/operations/" + requestUpgrade().body().path("operation_id").asText();
        String error = Awaitility.await("the failure")
                .until(() -> dev.api().get(record).body().path("error"), JsonNode::isTextual)
                .asText();
        assertTrue(error.contains("in its trial") && error.contains("public.by_key"), error);
        sql("shop", "ALTER TABLE pause RENAME minutes TO seconds");
    }

    private JsonNode check() {
        String request = "{\"postgres_version\": 18, \"check\": true%s}";
        JsonNode report = dev.api()
                .post(DATABASES + "/shop/upgrade", request.formatted(""))
                .body();
        while (report.hasNonNull("trial_id")) {
            String more = ", \"trial_id\": " + report.path("trial_id");
            report = dev.api()
                    .post(DATABASES + "/shop/upgrade", request.formatted(more))
                    .body();
        }
        return report;
    }

    /** The pause is committed after the request, so it delays only the seal that has all commits. */
    private String beginSlowUpgrade(String fields) throws SQLException {
        sql("shop", "DELETE FROM pause");
        try (Connection open = connect("shop")) {
            open.setAutoCommit(false);
            AgentStatements.execute(open, "INSERT INTO pause VALUES (900)");
            ApiClient.Answer answer =
                    dev.api().post(DATABASES + "/shop/upgrade", "{\"postgres_version\": 18" + fields + "}");
            assertEquals(202, answer.status(), answer::toString);
            open.commit();
            return answer.body().path("operation_id").asText();
        }
    }

    private void cancelRestore(Ledger ledger) throws Exception {
        FutureTask<ApiClient.Answer> restore =
                new FutureTask<>(() -> dev.api().post(DATABASES + "/shop/restore", "{\"at\": \"now\"}"));
        Thread.ofVirtual().start(restore);
        // The server is suspended, because the seal would otherwise end before the cancellation.
        String server = Awaitility.await("the server of the restore")
                .pollInterval(Duration.ofMillis(5))
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(this::sealServers, found -> !found.isEmpty())
                .getFirst();
        Programs.run(List.of("sh", "-c", "kill -STOP " + server), Map.of(), "", WaitLimits.HANG);
        String id = Awaitility.await("the record of the restore")
                .until(
                        () -> dev.api()
                                .get("/v2/operations?kind=restore")
                                .body()
                                .findValuesAsText("id"),
                        ids -> !ids.isEmpty())
                .getFirst();
        Cli.Outcome cancelled =
                new Cli(dev).run("operations", "cancel", id, "-o", "json").good();
        assertTrue(cancelled.out().matches("(?s).*\"state\": ?\"cancelled\".*"), cancelled::toString);
        Programs.run(List.of("sh", "-c", "kill -CONT " + server + " || true"), Map.of(), "", WaitLimits.HANG);
        assertOpen(ledger);
        assertEquals(409, restore.get().status());
    }

    private void cancelAt(Ledger ledger, String step, String id, Callable<Boolean> isReached) throws Exception {
        Awaitility.await(step)
                .pollInterval(Duration.ofMillis(20))
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(isReached);
        long asked = System.nanoTime();
        cancel(id);
        assertOpen(ledger);
        progress.publishEntry("clients work and the seal has ended %d ms after a cancellation at %s"
                .formatted(Duration.ofNanos(System.nanoTime() - asked).toMillis(), step));
    }

    private void cancel(String id) {
        ApiClient.Answer answer = dev.api().post("/v2/operations/" + id + "/cancel", "");
        assertEquals("cancelled", answer.body().path("state").asText(), answer::toString);
    }

    private void assertOpen(Ledger ledger) throws Exception {
        long since = System.nanoTime();
        sql("shop", "DELETE FROM pause");
        Duration waited = Duration.ofNanos(System.nanoTime() - since);
        assertTrue(waited.toSeconds() < 10, "a client has waited for " + waited);
        ledger.awaitProgress(20);
        Awaitility.await("the servers of the seal end")
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> sealServers().isEmpty());
    }

    private boolean isClosed() {
        return view("shop").path("state").asText().equals("stopped");
    }

    private boolean rebuildsIndex() throws IOException {
        return sealServers().stream()
                .flatMap(pid -> ProcessHandle.of(Long.parseLong(pid)).stream())
                .flatMap(ProcessHandle::children)
                .anyMatch(child -> titleOf(child).contains("REINDEX"));
    }

    private static String titleOf(ProcessHandle process) {
        try {
            return Files.readString(Path.of("/proc/" + process.pid() + "/cmdline"));
        } catch (IOException ended) {
            return "";
        }
    }

    /** Returns the IDs of their processes. */
    private List<String> sealServers() throws IOException {
        List<String> found = new ArrayList<>();
        for (Path pgdata : FileTree.children(data.resolve("postgres/seal"))) {
            Path file = pgdata.resolve("postmaster.pid");
            if (Files.exists(file)) {
                Files.readAllLines(file).stream().limit(1).forEach(found::add);
            }
        }
        return found;
    }

    private void killAtEachStep() throws IOException, SQLException {
        // The first kill finds a writer with an open transaction.
        try (Connection open = dev.connect("shop")) {
            open.setAutoCommit(false);
            FirstColumn.text(open, "SELECT 1");
            requestUpgrade();
            killAt(
                    dev.process(),
                    "the request",
                    () -> view("shop").path("restoring").asBoolean());
        }
        killAt(relaunch(), "the trial", () -> serverRuns("18", true));
        killAt(relaunch(), "the replay on 17", () -> origins() == 1 && serverRuns("17", false));
        killAt(relaunch(), "the dump of pg_upgrade", () -> serverRuns("17", true));
        killAt(relaunch(), "the restore of pg_upgrade", () -> serverRuns("18", true));
        killAt(relaunch(), "the statements on 18", () -> serverRuns("18", false));
        killAt(relaunch(), "the origin", () -> origins() == 2);
        dev = DevProcess.start(data, environment, options);
        killAt(
                dev.process(),
                "the switch",
                () -> view("shop").path("postgres_version").asInt() == 18);
    }

    private ApiClient.Answer requestUpgrade() {
        ApiClient.Answer answer = dev.api().post(DATABASES + "/shop/upgrade", "{\"postgres_version\": 18}");
        assertEquals(202, answer.status(), answer::toString);
        return answer;
    }

    /** The first is that of the trial, which stays until the upgrade has ended. */
    private long origins() throws IOException {
        return FileTree.children(data.resolve("objects/timelines")).stream()
                .filter(timeline -> Files.exists(timeline.resolve("origin")))
                .count();
    }

    private Process relaunch() throws IOException {
        return DevProcess.launch(List.of(), data, environment, options);
    }

    private void killAt(Process platform, String step, Callable<Boolean> isReached) {
        progress.publishEntry("kill at " + step);
        try {
            Awaitility.await(step)
                    .pollInterval(Duration.ofMillis(5))
                    .ignoreExceptionsInstanceOf(IOException.class)
                    .until(isReached);
        } finally {
            platform.destroyForcibly();
        }
        await(
                "the end of all processes after a kill at " + step,
                () -> ProcessHandle.allProcesses()
                        .noneMatch(process ->
                                process.info().commandLine().orElse("").contains(data.toString())));
    }

    private boolean serverRuns(String version, boolean ofPgUpgrade) throws IOException {
        for (Path pgdata : FileTree.children(data.resolve("postgres/seal"))) {
            if (pgdata.toString().contains(".upgrade-") == ofPgUpgrade
                    && Files.exists(pgdata.resolve("postmaster.pid"))
                    && Files.readString(pgdata.resolve("PG_VERSION")).startsWith(version)) {
                return true;
            }
        }
        return false;
    }

    private Ledger ledger() throws SQLException, InterruptedException {
        Ledger ledger = new Ledger(dev.jdbcUrl("shop"), user, password).thinking(Duration.ofMillis(50));
        ledger.createTable();
        ledger.start(2);
        ledger.awaitProgress(20);
        return ledger;
    }

    private void assertWhole(String database, int version, String dump) throws Exception {
        progress.publishEntry("check " + database);
        assertIntact(database, version);
        assertIterableEquals(dump.lines().toList(), dump(database).lines().toList(), database);
        try (Connection connection = connect(database)) {
            AgentStatements.execute(connection, "SET enable_seqscan = off");
            assertEquals("1", FirstColumn.text(connection, WORDS));
            assertEquals("apple", FirstColumn.text(connection, "SELECT min(title) FROM note"));
            assertEquals(
                    "Zebra",
                    FirstColumn.text(connection, "SELECT title FROM note ORDER BY embedding <-> '[8,8]' LIMIT 1"));
        }
    }

    private void assertIntact(String database, int version) throws Exception {
        try (Connection connection = connect(database)) {
            assertEquals(version, connection.getMetaData().getDatabaseMajorVersion());
        }
        assertEquals("", client("pg_amcheck", "--heapallindexed", database));
    }

    /** The ledger's tables change all the time, and the comments name the version. */
    private String dump(String database) throws IOException {
        return client("pg_dump", "--restrict-key=same", "--exclude-table=ledger|account", database)
                .replaceAll("(?m)^(--.*)?\n", "");
    }

    private String client(String program, String... arguments) throws IOException {
        String path = InstalledTools.directory("postgres-18/bin/" + program).toString();
        Map<String, String> login = Map.of(
                "PGHOST",
                dev.get("gateway_host"),
                "PGPORT",
                dev.get("gateway_port"),
                "PGUSER",
                user,
                "PGPASSWORD",
                password);
        return Programs.run(Stream.concat(Stream.of(path), Stream.of(arguments)).toList(), login, "", WaitLimits.HANG);
    }

    private void branch(String name, String from) {
        awaitSuccess(create("{\"name\": \"%s\", \"from\": %s}".formatted(name, from)));
    }

    private ApiClient.Answer create(String json) {
        ApiClient.Answer answer = dev.api().post(DATABASES, json);
        assertEquals(201, answer.status(), answer::toString);
        return answer;
    }

    private JsonNode awaitSuccess(ApiClient.Answer answer) {
        assertTrue(answer.body().hasNonNull("operation_id"), answer::toString);
        String path = "/v2/operations/" + answer.body().path("operation_id").asText();
        JsonNode operation = Awaitility.await(path)
                .until(
                        () -> dev.api().get(path).body(),
                        record -> !record.path("state").asText("running").equals("running"));
        assertEquals("succeeded", operation.path("state").asText(), operation::toString);
        return operation;
    }

    private SnapshotStore snapshots(String database) {
        return new SnapshotStore(
                LocalObjectStore.forReading(data.resolve("objects")),
                new TimelineId(view(database).path("timeline_id").asText()));
    }

    private void sleep(String database) {
        dev.api().stop("demo", database);
        dev.api().awaitSnapshot("demo", database, WaitLimits.HANG);
    }

    private JsonNode view(String database) {
        return dev.api().database("demo", database);
    }

    private Connection connect(String database) throws SQLException {
        return DriverManager.getConnection(dev.jdbcUrl(database), user, password);
    }

    private void sql(String database, String sql) throws SQLException {
        try (Connection connection = connect(database)) {
            AgentStatements.execute(connection, sql);
        }
    }
}
