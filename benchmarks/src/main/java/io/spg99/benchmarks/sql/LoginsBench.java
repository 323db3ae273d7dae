package io.spg99.benchmarks.sql;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.LiveHeap;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.workload.BenchLogins;
import io.spg99.benchmarks.workload.PgBench;
import io.spg99.benchmarks.workload.PlatformDatabase;
import io.spg99.catalog.sql.Queries;
import io.spg99.harness.DevProcess;
import io.spg99.harness.SystemConnection;
import io.spg99.harness.client.ApiClient;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Compares temporary logins with the tenant's password, and measures what many of them leave when they expire. */
@Command(
        name = "logins",
        footer = "spg99 bench logins --logins 1000",
        description = "Speed of temporary logins, beside the tenant's, and what expired ones leave.")
public final class LoginsBench extends Benchmark {

    private static final int CLIENTS = 4;

    /** One login in this many is made beforehand, because new classes and pools would count as growth. */
    private static final int WARM_UP_SHARE = 100;

    /** A control node deletes expired logins once a minute. */
    private static final Duration SWEEP_LIMIT = Duration.ofMinutes(5);

    private static final String ROWS = "SELECT count(*) FROM catalog.sql_login";

    @Option(
            names = "--logins",
            description = "Logins that are made, used once and left to expire (default: ${DEFAULT-VALUE}).")
    private int logins = 10_000;

    @Option(names = "--rounds", description = "Interleaved rounds (default: ${DEFAULT-VALUE}).")
    private int rounds = 3;

    @Option(names = "--seconds", description = PgBench.SECONDS_HELP)
    private int seconds = 5;

    @Override
    public void measure(Path directory) throws Exception {
        try (DevProcess dev = DevProcess.start(directory.resolve("dev"))) {
            String path = "/v2/tenants/" + dev.get("tenant") + "/dbs/" + dev.get("database");
            new PlatformDatabase(dev, dev.get("database"), 0).change("{\"autoscale\": false}");
            PgBench tenant = new PgBench("tenant", BenchLogins.gateway(dev));
            tenant.fill(1);
            List<JsonNode> compared = List.of(create(dev, path, "owner", "1d"), create(dev, path, "read", "1d"));
            List<PgBench> sides = List.of(tenant, pgbench(dev, compared.get(0)), pgbench(dev, compared.get(1)));
            System.out.printf("%-16s %10s %12s %12s%n", "per second", "tenant", "owner login", "read login");
            compare("connections", sides, List.of("--select-only", "--connect"));
            compare("queries", sides, List.of("--select-only"));
            compared.forEach(login ->
                    dev.api().delete(path + "/logins/" + login.get("id").asText()));
            measureRemains(dev, path);
        }
    }

    private void measureRemains(DevProcess dev, String path) throws IOException, SQLException, InterruptedException {
        try (Connection catalog = SystemConnection.open(dev.data())) {
            useAndExpire(dev, path, catalog, logins / WARM_UP_SHARE);
            long rows = Queries.one(catalog, ROWS, Queries.NUMBER);
            double heap = LiveHeap.megabytes(dev);
            Measurements creations = useAndExpire(dev, path, catalog, logins);
            System.out.printf("%nCreating a login takes %.1f ms (median).%n%n", creations.medianMillis());
            System.out.printf("%-28s %8s %8s%n", logins + " logins", "before", "after");
            System.out.printf(
                    "%-28s %8d %8d%n", "logins in the catalog", rows, Queries.one(catalog, ROWS, Queries.NUMBER));
            System.out.printf("%-28s %8.1f %8.1f%n", "live heap, MB", heap, LiveHeap.megabytes(dev));
        }
    }

    /** Returns the times of the creations, once the platform has deleted the logins by itself. */
    private static Measurements useAndExpire(DevProcess dev, String path, Connection catalog, int count)
            throws SQLException, InterruptedException {
        Measurements creations = new Measurements();
        for (int i = 0; i < count; i++) {
            long began = System.nanoTime();
            JsonNode login = create(dev, path, i % 2 == 0 ? "owner" : "read", "20s");
            creations.add(Duration.ofNanos(System.nanoTime() - began));
            try (Connection session = DriverManager.getConnection(
                    dev.jdbcUrl(),
                    login.get("user").asText(),
                    login.get("password").asText())) {
                Queries.one(session, "SELECT 1", Queries.NUMBER);
            }
        }
        long end = System.nanoTime() + SWEEP_LIMIT.toNanos();
        while (Queries.one(catalog, ROWS, Queries.NUMBER) > 0 && System.nanoTime() - end < 0) {
            Thread.sleep(Duration.ofSeconds(1));
        }
        return creations;
    }

    private static JsonNode create(DevProcess dev, String path, String access, String lifetime) {
        ApiClient.Answer answer =
                dev.api().post(path + "/logins", "{\"sql\":\"%s\",\"expires_in\":\"%s\"}".formatted(access, lifetime));
        if (answer.status() != 201) {
            throw new IllegalStateException(
                    "cannot create a login: " + answer.body().path("message"));
        }
        return answer.body();
    }

    private static PgBench pgbench(DevProcess dev, JsonNode login) {
        Map<String, String> variables = new HashMap<>(BenchLogins.gateway(dev));
        variables.put("PGUSER", login.get("user").asText());
        variables.put("PGPASSWORD", login.get("password").asText());
        return new PgBench(login.get("sql").asText(), variables);
    }

    /** Round 0 warms the sides up. They take turns in going first. */
    private void compare(String title, List<PgBench> sides, List<String> options) throws IOException {
        double[][] rates = new double[sides.size()][rounds];
        for (int round = 0; round <= rounds; round++) {
            for (int turn = 0; turn < sides.size(); turn++) {
                int side = (round + turn) % sides.size();
                rates[side][Math.max(0, round - 1)] = sides.get(side)
                        .run(CLIENTS, Duration.ofSeconds(seconds), options)
                        .tps();
            }
        }
        System.out.printf(
                "%-16s %10.0f %12.0f %12.0f%n",
                title, Measurements.median(rates[0]), Measurements.median(rates[1]), Measurements.median(rates[2]));
    }
}
