package io.spg99.bench;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.tests.process.ApiClient;
import io.spg99.tests.process.DevProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Compares SQL logins that end with the tenant's password, while the catalog has many other such logins. */
@Command(
        name = "logins",
        footer = "spg99 bench logins --logins 1000",
        description = "Connections and queries of logins that end, beside the tenant's.")
final class LoginsBench extends Benchmark {

    private static final int CLIENTS = 4;

    @Option(names = "--logins", description = "Other logins in the catalog (default: ${DEFAULT-VALUE}).")
    private int logins = 10_000;

    @Option(names = "--rounds", description = "Interleaved rounds (default: ${DEFAULT-VALUE}).")
    private int rounds = 3;

    @Option(names = "--seconds", description = PgBench.SECONDS_HELP)
    private int seconds = 5;

    @Override
    void measure(Path directory) throws Exception {
        try (DevProcess dev = DevProcess.start(directory.resolve("dev"))) {
            String path = "/v2/tenants/" + dev.get("tenant") + "/dbs/" + dev.get("database");
            if (dev.api().call("PATCH", path, "{\"autoscale\":false}").status() != 200) {
                throw new IllegalStateException("cannot turn autoscaling off");
            }
            PgBench tenant = new PgBench("tenant", CommitBench.gateway(dev));
            tenant.fill(1);
            Samples creations = new Samples();
            for (int i = 0; i <= logins; i++) {
                long began = System.nanoTime();
                create(dev, path, "owner");
                creations.add(Duration.ofNanos(System.nanoTime() - began));
            }
            System.out.printf("Creating a login takes %.1f ms (median).%n%n", creations.medianMillis());
            List<PgBench> sides = List.of(tenant, create(dev, path, "owner"), create(dev, path, "read"));
            System.out.printf("%-16s %10s %12s %12s%n", "per second", "tenant", "owner login", "read login");
            compare("connections", sides, List.of("--select-only", "--connect"));
            compare("queries", sides, List.of("--select-only"));
        }
    }

    private static PgBench create(DevProcess dev, String path, String access) {
        ApiClient.Answer answer = dev.api().post(path + "/logins", "{\"sql\":\"" + access + "\"}");
        JsonNode login = answer.body();
        if (answer.status() != 201) {
            throw new IllegalStateException("cannot create a login: " + login.path("message"));
        }
        Map<String, String> variables = new HashMap<>(CommitBench.gateway(dev));
        variables.put("PGUSER", login.get("user").asText());
        variables.put("PGPASSWORD", login.get("password").asText());
        return new PgBench(access, variables);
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
                title, Samples.median(rates[0]), Samples.median(rates[1]), Samples.median(rates[2]));
    }
}
