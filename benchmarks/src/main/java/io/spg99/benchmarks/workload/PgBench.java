package io.spg99.benchmarks.workload;

import io.spg99.base.file.FileTree;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.harness.MeasuredBuild;
import io.spg99.postgres.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The machine's {@code pgbench} against one server. */
public final class PgBench {

    public static final String SECONDS_HELP =
            "Length of each run of pgbench (default: ${DEFAULT-VALUE}). With 0, each client runs one transaction.";

    private static final Pattern TPS = Pattern.compile("(?m)^tps = ([0-9.]+)");
    private static final Pattern FAILED = Pattern.compile("(?m)^number of failed transactions: ([0-9]+)");
    private static final String NO_TRANSACTION = "number of transactions actually processed: 0\n";

    /** A run may take this much longer than its duration, for the logins and the last transactions. */
    private static final Duration GRACE = Duration.ofMinutes(2);

    private static final Duration FILL_LIMIT = Duration.ofMinutes(20);

    private final String name;
    private final Map<String, String> environment;

    /** @param server libpq's environment variables: PGHOST and so on */
    public PgBench(String name, Map<String, String> server) {
        this.name = name;
        this.environment = new HashMap<>(server);
        environment.put("PATH", System.getenv().getOrDefault("PATH", "/usr/bin:/bin"));
    }

    /**
     * @param latencies those of the single transactions
     * @param ends when they ended, in microseconds since 1970, sorted
     */
    public record Result(double tps, Measurements latencies, List<Long> ends) {}

    /** Returns libpq's environment variables for a login. The caller may add more. */
    public static Map<String, String> login(String host, String port, String user, String password, String database) {
        return new HashMap<>(
                Map.of("PGHOST", host, "PGPORT", port, "PGUSER", user, "PGPASSWORD", password, "PGDATABASE", database));
    }

    public String name() {
        return name;
    }

    public void fill(int scale) throws IOException {
        run(List.of("--initialize", "--quiet", "--scale=" + scale), FILL_LIMIT);
    }

    /** Replaces the tables and fills them with COPY. It makes no indexes. */
    public void load(int scale) throws IOException {
        run(List.of("--initialize", "--init-steps=dtg", "--quiet", "--scale=" + scale), FILL_LIMIT);
    }

    /** @param steps as for {@code --init-steps} */
    public void initialize(String steps) throws IOException {
        run(List.of("--initialize", "--init-steps=" + steps), FILL_LIMIT);
    }

    /**
     * A duration of zero runs one transaction for each client. So does a run whose logins took all its time, because it
     * would have no result.
     *
     * @param options pgbench's options for the script and the protocol
     */
    public Result run(int clients, Duration duration, List<String> options) throws IOException {
        Path logs = Files.createTempDirectory("spg99-pgbench-");
        try {
            String output = log(clients, duration, options, logs);
            if (!duration.isZero() && output.contains(NO_TRANSACTION)) {
                System.out.printf(
                        "%s: no transaction began in %d s, so one of each client is measured%n",
                        name, duration.toSeconds());
                output = log(clients, Duration.ZERO, options, logs);
            }
            Matcher tps = TPS.matcher(output);
            Matcher failed = FAILED.matcher(output);
            if (!tps.find() || (failed.find() && !failed.group(1).equals("0"))) {
                throw new IOException("pgbench had failures: server=" + name + " output=" + output);
            }
            return result(Double.parseDouble(tps.group(1)), logs);
        } finally {
            FileTree.delete(logs);
        }
    }

    /**
     * Runs pgbench even if single transactions fail, and logs a line for each transaction.
     *
     * @return pgbench's final output
     */
    public String log(int clients, Duration duration, List<String> options, Path logs) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(
                "--no-vacuum",
                "--client=" + clients,
                "--jobs=" + Math.min(clients, 2),
                duration.isZero() ? "--transactions=1" : "--time=" + duration.toSeconds(),
                "--log",
                "--log-prefix=" + logs.resolve("log")));
        arguments.addAll(options);
        return run(arguments, duration.plus(GRACE));
    }

    private String run(List<String> arguments, Duration limit) throws IOException {
        List<String> command =
                new ArrayList<>(List.of(MeasuredBuild.client("pgbench").toString()));
        command.addAll(arguments);
        return Programs.run(command, environment, "", limit);
    }

    /**
     * Each line of the logs has the client, the transaction's number, its latency in microseconds, the script, and its
     * end in seconds and microseconds.
     */
    private static Result result(double tps, Path logs) throws IOException {
        Measurements latencies = new Measurements();
        List<Long> ends = new ArrayList<>();
        try (Stream<Path> files = Files.list(logs)) {
            for (Path file : files.toList()) {
                try (Stream<String> lines = Files.lines(file)) {
                    lines.map(line -> line.split(" ", 7)).forEach(words -> {
                        latencies.add(Duration.ofNanos(Long.parseLong(words[2]) * 1000));
                        ends.add(Long.parseLong(words[4]) * 1_000_000 + Long.parseLong(words[5]));
                    });
                }
            }
        }
        Collections.sort(ends);
        return new Result(tps, latencies, ends);
    }
}
