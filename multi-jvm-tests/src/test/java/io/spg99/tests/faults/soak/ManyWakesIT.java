package io.spg99.tests.faults.soak;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.FarBucket;
import io.spg99.harness.LoopbackCluster;
import io.spg99.harness.NodeLogs;
import io.spg99.harness.SentSizes;
import io.spg99.harness.client.ApiClient;
import io.spg99.storage.object.S3ObjectStore;
import io.spg99.testrules.LongRunning;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.FirstColumn;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.parallel.Isolated;

/** Nothing grows with the wakes of a database without history, in a cluster that has a process for each role. */
@Slow.Faults
@LongRunning
@Isolated
class ManyWakesIT {

    private static final int WAKES = Integer.getInteger("spg99.wakes", Rounds.of(60, 3000));
    private static final int WAKES_PER_SAMPLE = Math.min(100, WAKES / 6);

    /** The Pageserver waits for a pause of 1.5 s, so a snapshot of every wake would take most of the time. */
    private static final int WAKES_PER_SNAPSHOT = 20;

    private static final List<String> ROLES =
            List.of("control", "safekeeper", "safekeeper", "safekeeper", "pageserver", "compute", "gateway");
    private static final String PREFIX = "wakes";

    private final GrowthTable table = new GrowthTable();

    @Test
    void givenAWriteInEachWake_thenAllRowsAreThere_andTheLastThirdIsLevel(TestReporter progress) throws Exception {
        assumeTrue(FarBucket.isInstalled(), "minio is not installed: run .ci/install");
        Path directory = DevProcess.temporaryDirectory();
        try (FarBucket bucket = FarBucket.start(directory.resolve("bucket"));
                S3ObjectStore objects = bucket.openDirectly(PREFIX);
                LoopbackCluster cluster = LoopbackCluster.startEach(directory, settings(bucket))) {
            ClusterSampler sampler = new ClusterSampler(cluster, ROLES, objects, table);
            ApiClient api = cluster.api();
            String url = createDatabase(api, cluster.address(ROLES.indexOf("gateway") + 1));
            Instant begin = Instant.now();
            for (int wake = 1; wake <= WAKES; wake++) {
                write(url, wake);
                api.stop("acme", "app");
                if (wake % WAKES_PER_SNAPSHOT == 0 || wake % WAKES_PER_SAMPLE == 0) {
                    api.awaitSnapshot("acme", "app", WaitLimits.HANG);
                    bucket.clearLog();
                    progress.publishEntry(wake + " wakes in "
                            + Duration.between(begin, Instant.now()).toSeconds() + " s");
                }
                if (wake % WAKES_PER_SAMPLE == 0) {
                    sampler.sample(wake);
                }
            }
            try (Connection connection = DriverManager.getConnection(url)) {
                assertEquals(
                        WAKES + " rows of " + WAKES + " servers",
                        FirstColumn.text(
                                connection,
                                "SELECT count(*) || ' rows of ' || count(DISTINCT generation) || ' servers' FROM wake"));
            }
        } finally {
            System.out.println(table.format());
            for (int node = 1; node <= ROLES.size(); node++) {
                NodeLogs.keep(directory, "db" + node, directory.resolve("db" + node));
            }
            FileTree.delete(directory);
        }
        assertEquals(List.of(), table.growing());
    }

    private static List<String> settings(FarBucket bucket) {
        List<String> settings = new ArrayList<>();
        for (String role : ROLES) {
            settings.add(bucket.settings(PREFIX) + SentSizes.SETTING + """
                    spg99.node.roles = [%s]
                    spg99.safekeeper.id = sk%d
                    spg99.pageserver.retention = 5s
                    pekko.cluster.failure-detector.heartbeat-interval = 3s
                    """.formatted(role, settings.size() % 3 + 1));
        }
        return settings;
    }

    /** Returns its JDBC URL. */
    private static String createDatabase(ApiClient api, String gateway) throws SQLException {
        JsonNode tenant = api.post("/v2/tenants", "{\"name\": \"acme\"}").body();
        ApiClient.Answer made = api.post("/v2/tenants/acme/dbs", "{\"name\": \"app\", \"history_retention\": \"0\"}");
        assertEquals(201, made.status(), made::toString);
        String url = "jdbc:postgresql://%s:6432/app?sslmode=require&user=%s&password=%s"
                .formatted(
                        gateway,
                        tenant.path("pg_user").asText(),
                        tenant.path("pg_password").asText());
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement()) {
            // A timeline keeps all its commit summaries until it has left its first segment of WAL.
            statement.execute(
                    "CREATE TABLE filler AS SELECT repeat('x', 1000) FROM generate_series(1, 5000); DROP TABLE filler");
            // The name of a WAL file begins with the generation.
            statement.execute(
                    "CREATE TABLE wake (number int PRIMARY KEY, generation text DEFAULT left(pg_walfile_name(pg_current_wal_lsn()), 8))");
        }
        return url;
    }

    /** Each wake must find the row of the one before it. */
    private static void write(String url, int wake) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url)) {
            assertEquals(
                    Integer.toString(wake),
                    FirstColumn.text(
                            connection,
                            "INSERT INTO wake SELECT coalesce(max(number), 0) + 1 FROM wake RETURNING number"));
        }
    }
}
