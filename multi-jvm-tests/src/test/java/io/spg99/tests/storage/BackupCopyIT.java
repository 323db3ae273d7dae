package io.spg99.tests.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.LoopbackCluster;
import io.spg99.harness.client.ApiClient;
import io.spg99.pageserver.commit.CommitReader;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.server.system.SystemTimeline;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.ledger.Ledger;
import io.spg99.tests.support.BucketRecovery;
import io.spg99.tests.support.Exit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * A copy has what its passes report. The stopped Pageserver and the damaged objects share one cluster and one recovery.
 * {@code CopyVerificationTest} damages one object at a time.
 */
@Slow.Storage
@Isolated
class BackupCopyIT {

    private static final String DATABASES = "/v2/tenants/acme/dbs";
    private static final String CHECKSUM = "SELECT md5(string_agg(t::text, ',' ORDER BY x)) FROM t";

    private static final Pattern MOMENT = Pattern.compile("(?m)^  (\\d{4}-\\d\\d-\\d\\d) ([0-9:.]{12})  (\\S+)$");

    /** Each must exist in the copy. */
    private static final List<String> KINDS = List.of(
            "/layers/.+",
            "/snapshots/.+",
            "/snapshot-copies/.+",
            "/wal/.+\\.zst",
            "/wal/.+\\.history",
            "/tail/.+",
            "/commits/summaries/.+",
            "/origin",
            "/logins",
            "\\.tar\\.zst(\\.copy)?",
            "/begin(\\.copy)?");

    private final Random random = Seed.random();
    private final Map<String, String> checksums = new HashMap<>();
    private final Map<String, String> timelines = new HashMap<>();

    /** A mark of the ledger that was taken before each time. */
    private final NavigableMap<Instant, Long> marks = new TreeMap<>();

    private Path directory;
    private Path copy;
    private String user = "";
    private String password = "";

    @BeforeEach
    void makeDirectory() throws IOException {
        directory = DevProcess.temporaryDirectory();
        copy = directory.resolve("copy");
    }

    @AfterEach
    void removeDirectory() throws IOException {
        FileTree.delete(directory);
    }

    @Test
    void givenAStoppedPageserverAndDamagedObjects_whenRecoveredFromTheCopy_thenItHasWhatThePassesClaimed()
            throws Exception {
        Path data;
        Ledger ledger;
        Map<String, Instant> claimed;
        List<String> roles = List.of("control, compute, gateway, safekeeper", "safekeeper", "safekeeper, pageserver");
        try (LoopbackCluster cluster = LoopbackCluster.startOnDirectory(directory, roles, "")) {
            data = cluster.data(1);
            makeDatabases(cluster);
            ledger = new Ledger(url(cluster, "app"), user, password).thinking(Duration.ofMillis(50));
            ledger.createTable();
            ledger.start(1);
            Instant archived = awaitArchived(cluster, ledger);

            cluster.stop(3);
            Instant stopped = Instant.now();
            sql(url(cluster, "shop"), "DELETE FROM t");
            ledger.awaitProgress(10);
            mark(ledger);
            claimed = moments(BucketRecovery.succeed(new BucketRecovery(data).startCopy(copy, "--wait", "0")));
            ledger.stop();

            for (String name : List.of("(catalog)", "acme/app", "acme/shop", "acme/preview")) {
                Instant moment = Objects.requireNonNull(claimed.get(name), name);
                assertTrue(moment.isAfter(archived) && moment.isBefore(stopped), name + " " + claimed);
            }
            assertEquals(claimed.get("(catalog)"), claimed.get("acme/preview"), "a sleeping database is current");
            assertHealthShows(cluster, Collections.min(claimed.values()));
            new BucketRecovery(data).backUpKeys();
        }

        damage(data.resolve("objects"));
        Exit pass = Exit.of(new BucketRecovery(data).startCopy(copy, "--wait", "0", "--verify-within", "0"));

        String output = "seed=" + Seed.get() + "\n" + pass.output();
        assertEquals(1, pass.code(), output);
        assertEquals(
                List.of("acme/broken"),
                Pattern.compile("(?m)^  (\\S+): (INCOMPLETE|FAILED)")
                        .matcher(output)
                        .results()
                        .map(match -> match.group(1))
                        .toList(),
                output);
        assertEquals(claimed.get("acme/app"), moments(output).get("acme/app"), output);
        recoverAndCompare(ledger, Objects.requireNonNull(claimed.get("acme/app")));
    }

    private static String url(LoopbackCluster cluster, String database) {
        return "jdbc:postgresql://%s:6432/%s?sslmode=require".formatted(cluster.address(1), database);
    }

    private String sql(String url, String sql) throws SQLException {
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

    private static JsonNode create(ApiClient api, String path, String json) {
        ApiClient.Answer answer = api.post(path, json);
        assertEquals(201, answer.status(), answer::toString);
        return answer.body();
    }

    private void makeDatabases(LoopbackCluster cluster) throws SQLException {
        ApiClient api = cluster.api();
        JsonNode tenant = create(api, "/v2/tenants", "{\"name\":\"acme\"}");
        user = tenant.path("pg_user").asText();
        password = tenant.path("pg_password").asText();
        create(api, DATABASES, "{\"name\":\"app\"}");
        for (String name : List.of("shop", "broken")) {
            create(api, DATABASES, "{\"name\":\"%s\"}".formatted(name));
            // The table of the shop fills a segment of WAL.
            sql(
                    url(cluster, name),
                    "CREATE TABLE t AS SELECT x, md5(x::text) FROM generate_series(1, %d) x"
                            .formatted(name.equals("shop") ? 60_000 : 1000));
            sleep(cluster, name);
        }
        create(api, DATABASES, "{\"name\":\"preview\",\"from\":{\"database\":\"shop\"}}");
        api.awaitDatabase(
                "acme",
                "preview",
                WaitLimits.HANG,
                view -> !view.path("state").asText().equals("creating"));
        sql(url(cluster, "preview"), "UPDATE t SET md5 = 'changed' WHERE x < 100");
        sleep(cluster, "preview");
    }

    private void sleep(LoopbackCluster cluster, String name) throws SQLException {
        ApiClient api = cluster.api();
        checksums.put(name, sql(url(cluster, name), CHECKSUM));
        api.stop("acme", name);
        api.awaitSnapshot("acme", name, WaitLimits.HANG);
        timelines.put(name, api.database("acme", name).path("timeline_id").asText());
    }

    private void mark(Ledger ledger) {
        long mark = ledger.mark();
        marks.put(Instant.now(), mark);
    }

    /** Returns a time after which both the ledger and the catalog have a commit in the bucket. */
    private Instant awaitArchived(LoopbackCluster cluster, Ledger ledger) throws IOException {
        mark(ledger);
        Instant now = Instant.now();
        Awaitility.await("the ledger is archived").atMost(WaitLimits.HANG).until(() -> {
            mark(ledger);
            JsonNode at = cluster.api().database("acme", "app").path("archived_at");
            return at.isTextual() && Instant.parse(at.asText()).isAfter(now.plusSeconds(1));
        });
        Instant later = Instant.now();
        create(cluster.api(), "/v2/tenants", "{\"name\":\"later\"}");
        ObjectStore bucket = LocalObjectStore.forReading(cluster.data(1).resolve("objects"));
        TimelineId platform = new TimelineId(bucket.listDirectories("system/").getFirst());
        TimelineBase catalog = new SystemTimeline(bucket, platform, 0).base(0).timeline();
        CommitReader commits = new CommitReader(bucket);
        Awaitility.await("the catalog is archived").atMost(WaitLimits.HANG).until(() -> {
            mark(ledger);
            return commits.read(catalog, now, Optional.empty(), 1)
                    .lastCommitAt()
                    .filter(later::isBefore)
                    .isPresent();
        });
        return now;
    }

    private static Map<String, Instant> moments(String output) {
        Map<String, Instant> moments = new HashMap<>();
        for (Matcher line = MOMENT.matcher(output); line.find(); ) {
            moments.put(line.group(3), Instant.parse(line.group(1) + "T" + line.group(2) + "Z"));
        }
        return moments;
    }

    private static void assertHealthShows(LoopbackCluster cluster, Instant oldest) throws IOException {
        assertEquals(oldest + "\n", Files.readString(cluster.data(1).resolve("last-backup-copy")));
        long least = Duration.between(oldest, Instant.now()).toSeconds();
        Awaitility.await("health shows the age of the oldest database")
                .atMost(WaitLimits.HANG)
                .until(
                        () -> cluster.api().get("/v2/health").body(),
                        health -> health.path("backup_copy_age_seconds").asLong(-1) >= least);
    }

    /** Harms one object of each kind in the copy, other ones in the source, and the layers of one database in both. */
    private void damage(Path source) throws IOException {
        String broken = Objects.requireNonNull(timelines.get("broken"));
        List<String> keys = LocalObjectStore.forReading(copy).list("");
        for (String kind : KINDS) {
            List<String> ofKind = keys.stream()
                    .filter(key -> key.matches(".*" + kind) && !key.contains(broken))
                    .toList();
            assertFalse(ofKind.isEmpty(), kind);
            String chosen = ofKind.get(random.nextInt(ofKind.size()));
            harm(copy.resolve(chosen), random.nextInt(3));
            List<String> others = ofKind.stream()
                    .filter(key ->
                            !key.equals(chosen) && timelines.values().stream().anyMatch(key::contains))
                    .toList();
            // The twin of a manifest stays intact, because a manifest is lost if both are damaged.
            if (!others.isEmpty() && !kind.contains("snapshot-copies")) {
                harm(source.resolve(others.get(random.nextInt(others.size()))), random.nextInt(3));
            }
        }
        for (String key : keys) {
            if (key.contains(broken + "/layers/")) {
                harm(copy.resolve(key), 0);
                harm(source.resolve(key), 0);
            }
        }
    }

    /** Changes a byte, truncates the file or removes it. A file that stays keeps its time. */
    private void harm(Path file, int how) throws IOException {
        byte[] content = Files.readAllBytes(file);
        FileTime time = Files.getLastModifiedTime(file);
        if (how == 2) {
            Files.delete(file);
            return;
        }
        content[content.length / 2] ^= (byte) (how == 0 ? 0xFF : 0);
        Files.write(file, how == 0 ? content : Arrays.copyOf(content, random.nextInt(content.length)));
        Files.setLastModifiedTime(file, time);
    }

    private void recoverAndCompare(Ledger ledger, Instant claimed) throws Exception {
        Path recovered = Files.createDirectory(directory.resolve("recovered"));
        Files.move(copy, recovered.resolve("objects"));

        String report = new BucketRecovery(recovered).recover("--yes");

        for (String row : List.of(
                "app .* ok",
                "shop .* ok",
                "preview .* ok",
                "broken .* DAMAGED: .*/layers/.*replayed from an earlier snapshot.*")) {
            assertTrue(Pattern.compile("(?m)^acme/" + row + "$").matcher(report).find(), report);
        }
        try (DevProcess dev = DevProcess.start(recovered)) {
            ledger.verify(dev.jdbcUrl("app"), marks.floorEntry(claimed).getValue(), Long.MAX_VALUE);
            for (String name : List.of("shop", "preview", "broken")) {
                assertEquals(checksums.get(name), sql(dev.jdbcUrl(name), CHECKSUM), name);
            }
        }
    }
}
