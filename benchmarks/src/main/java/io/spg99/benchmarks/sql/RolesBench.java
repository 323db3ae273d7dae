package io.spg99.benchmarks.sql;

import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.workload.BenchLogins;
import io.spg99.benchmarks.workload.PgBench;
import io.spg99.benchmarks.workload.PlatformDatabase;
import io.spg99.harness.DevProcess;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * TPC-B through the Gateway as five roles, beside the same load as the owner alone. Both sides run five pgbench
 * processes with the same number of clients, so only the logins differ.
 */
@Command(
        name = "roles",
        footer = "spg99 bench roles --clients-per-role 4,40",
        description = "TPC-B as five roles, beside the same clients as the owner.")
public final class RolesBench extends Benchmark {

    private static final int ROLES = 5;
    private static final String PASSWORD = "password-of-a-benchmark";

    @Option(names = "--scale", description = "pgbench's scale (default: ${DEFAULT-VALUE}).")
    private int scale = 10;

    @Option(
            names = "--clients-per-role",
            defaultValue = "4,40",
            split = ",",
            description = "Clients of each of the five pgbench processes (default: ${DEFAULT-VALUE}).")
    private List<Integer> clientsPerRole;

    @Option(names = "--rounds", description = "Interleaved rounds (default: ${DEFAULT-VALUE}).")
    private int rounds = 3;

    @Option(
            names = "--seconds",
            description = "Length of each run, and of each side's warm-up (default: ${DEFAULT-VALUE}).")
    private int seconds = 10;

    @Override
    public void measure(Path directory) throws Exception {
        try (DevProcess dev = DevProcess.start(directory.resolve("dev"))) {
            new PlatformDatabase(dev, dev.get("database"), 0).change("{\"autoscale\": false}");
            PgBench owner = new PgBench("owner", BenchLogins.gateway(dev));
            owner.fill(scale);
            List<PgBench> alone = Collections.nCopies(ROLES, owner);
            List<PgBench> roles = createRoles(dev);
            System.out.printf("TPC-B at scale %d, medians of %d rounds of %d s%n%n", scale, rounds, seconds);
            System.out.printf("%8s %12s %16s %7s%n", "clients", "tps of owner", "tps of 5 roles", "ratio");
            for (int clients : clientsPerRole) {
                compare(alone, roles, clients);
            }
        }
    }

    private static List<PgBench> createRoles(DevProcess dev) throws SQLException {
        List<PgBench> roles = new ArrayList<>();
        try (Connection owner = dev.connect();
                Statement statement = owner.createStatement()) {
            for (int i = 1; i <= ROLES; i++) {
                String role = "bench_" + i;
                statement.execute("CREATE USER %1$s PASSWORD '%2$s'; GRANT ALL ON ALL TABLES IN SCHEMA public TO %1$s"
                        .formatted(role, PASSWORD));
                Map<String, String> login = new HashMap<>(BenchLogins.gateway(dev));
                login.put("PGUSER", role + "." + dev.user());
                login.put("PGPASSWORD", PASSWORD);
                roles.add(new PgBench(role, login));
            }
        }
        return roles;
    }

    private void compare(List<PgBench> alone, List<PgBench> roles, int clients)
            throws InterruptedException, ExecutionException {
        tps(alone, clients);
        tps(roles, clients);
        double[] ofOwner = new double[rounds];
        double[] ofRoles = new double[rounds];
        for (int round = 0; round < rounds; round++) {
            // The sides take turns in going first, because the tables age during the run.
            if (round % 2 == 0) {
                ofOwner[round] = tps(alone, clients);
                ofRoles[round] = tps(roles, clients);
            } else {
                ofRoles[round] = tps(roles, clients);
                ofOwner[round] = tps(alone, clients);
            }
        }

        double owner = Measurements.median(ofOwner);
        double five = Measurements.median(ofRoles);
        System.out.printf("%8d %12.0f %16.0f %7.2f%n", ROLES * clients, owner, five, five / owner);
    }

    /** Runs all the processes at once, and adds their rates. */
    private double tps(List<PgBench> processes, int clients) throws InterruptedException, ExecutionException {
        List<Callable<PgBench.Result>> runs = processes.stream()
                .<Callable<PgBench.Result>>map(
                        bench -> () -> bench.run(clients, Duration.ofSeconds(seconds), List.of()))
                .toList();
        return CommonSteps.all(runs, runs.size()).stream()
                .mapToDouble(PgBench.Result::tps)
                .sum();
    }
}
