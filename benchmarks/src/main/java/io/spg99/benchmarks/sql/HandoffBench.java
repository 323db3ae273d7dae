package io.spg99.benchmarks.sql;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.workload.BenchLogins;
import io.spg99.benchmarks.workload.PgBench;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures what a change of profile costs the clients. pgbench's TPC-B runs through the Gateway while the profile
 * changes again and again. The pause of a handoff is the longest time around it in which no client commits. At the end,
 * the same run measures a plain stop and start without load.
 */
@Command(
        name = "handoff",
        footer = "spg99 bench handoff --handoffs 8 --seconds 5",
        description = "The pause that clients see when the profile changes, beside that of a stop and a start.")
public final class HandoffBench extends Benchmark {

    private static final Duration SCALE_LIMIT = Duration.ofMinutes(2);

    /** A handoff usually takes at most this many seconds. */
    private static final int EACH = 4;

    @Option(names = "--handoffs", description = "Handoffs (default: ${DEFAULT-VALUE}).")
    private int handoffs = 20;

    @Option(names = "--restarts", description = "Stops and starts (default: ${DEFAULT-VALUE}).")
    private int restarts = 5;

    @Option(names = "--rest", description = "Seconds before each stop (default: ${DEFAULT-VALUE}).")
    private int restSeconds = 5;

    @Option(
            names = "--seconds",
            description =
                    "Time between two handoffs, of which 10 s after each are compared (default: ${DEFAULT-VALUE}).")
    private int seconds = 12;

    @Option(names = "--scale", description = "pgbench's scale (default: ${DEFAULT-VALUE}).")
    private int scale = 20;

    @Option(names = "--clients", description = "Clients (default: ${DEFAULT-VALUE}).")
    private int clients = 32;

    @Option(
            names = "--rate",
            description = "Transactions a second of all clients, or 0 for no limit (default: ${DEFAULT-VALUE}).")
    private int rate = 0;

    @Option(
            names = "--profiles",
            defaultValue = "L2,L3",
            split = ",",
            description = "Profiles, in turn (default: ${DEFAULT-VALUE}).")
    private List<String> profiles;

    /** @param from the time before the first step; {@code to} is when the writer was switched */
    record Event(Instant from, Instant to, String profile) {}

    @Override
    public void measure(Path directory) throws Exception {
        try (DevProcess dev = DevProcess.start(
                directory.resolve("dev"), "--idle-timeout", "never", "-Dspg99.lifecycle.handoff.cooldown=1s")) {
            measure(dev, directory);
        }
    }

    private void measure(DevProcess dev, Path directory) throws Exception {
        PgBench bench = new PgBench("spg99", BenchLogins.gateway(dev));
        System.out.println("filling");
        bench.fill(scale);
        Path logs = Files.createDirectory(directory.resolve("logs"));
        Duration length = Duration.ofSeconds((handoffs + 1L) * (seconds + EACH));
        List<String> options =
                rate == 0 ? List.of("--protocol=prepared") : List.of("--protocol=prepared", "--rate=" + rate);
        CompletableFuture<String> running = CompletableFuture.supplyAsync(() -> {
            try {
                return bench.log(clients, length, options, logs);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        List<Event> scaled = new ArrayList<>();
        TimeUnit.SECONDS.sleep(seconds);
        for (int i = 0; i < handoffs; i++) {
            String profile = profiles.get(i % profiles.size());
            scaled.add(scale(dev, profile));
            TimeUnit.SECONDS.sleep(seconds);
        }
        String output = running.get();
        long[] commits = commits(logs);
        FileTree.delete(logs);
        Measurements stops = new Measurements();
        for (int i = 0; i < restarts; i++) {
            TimeUnit.SECONDS.sleep(restSeconds);
            stops.add(restart(dev));
        }
        report(commits, scaled, stops);
        phases(dev);
        System.out.println(failures(output));
    }

    static Event scale(DevProcess dev, String profile) {
        ApiClient api = dev.api();
        Instant from = Instant.now();
        api.post(path(dev) + "/scale", "{\"profile\":\"" + profile + "\"}");
        JsonNode done = api.awaitDatabase(
                dev.get("tenant"),
                dev.get("database"),
                SCALE_LIMIT,
                json -> json.path("current_profile").asText().equals(profile)
                        && List.of("STEADY", "COOLDOWN")
                                .contains(json.path("scale_state").asText()));
        System.out.printf("generation %d: %s%n", done.path("generation").asInt(), profile);
        return new Event(from, Instant.now().plusMillis(500), profile);
    }

    /**
     * Returns the time from the request to stop until the first commit of a client that connects at once. A stop ends
     * the open sessions.
     */
    private static Duration restart(DevProcess dev) throws SQLException {
        Instant from = Instant.now();
        dev.api().post(path(dev) + "/stop", "");
        CommonSteps.executeAndClose(
                BenchLogins.session(dev), "UPDATE pgbench_branches SET bbalance = bbalance + 1 WHERE bid = 1");
        return Duration.between(from, Instant.now());
    }

    private static String path(DevProcess dev) {
        return "/v2/tenants/" + dev.get("tenant") + "/dbs/" + dev.get("database");
    }

    /**
     * Returns the ends of the transactions in order, in microseconds since 1970. The logs have them in the fifth and
     * sixth word of each line.
     */
    private static long[] commits(Path logs) throws IOException {
        List<Long> all = new ArrayList<>();
        try (Stream<Path> files = Files.list(logs)) {
            for (Path file : files.toList()) {
                try (Stream<String> lines = Files.lines(file)) {
                    lines.map(line -> line.split(" ", 7))
                            .filter(words -> words.length >= 6)
                            .forEach(words -> all.add(Long.parseLong(words[4]) * 1_000_000 + Long.parseLong(words[5])));
                }
            }
        }
        return all.stream().mapToLong(Long::longValue).sorted().toArray();
    }

    private void report(long[] commits, List<Event> scaled, Measurements stops) {
        Measurements pauses = new Measurements();
        Measurements usual = new Measurements();
        for (Event event : scaled) {
            pauses.add(longestGap(commits, event.from(), event.to()));
            usual.add(longestGap(commits, event.from().minusSeconds(3), event.from()));
        }
        System.out.printf("%n%-44s %8s %8s %8s%n", "longest time between two commits, ms", "median", "p99", "n");
        print("around a handoff", pauses, scaled.size());
        print("in 3 s before a handoff", usual, scaled.size());
        if (restarts > 0) {
            print("from a stop to a commit after the next start", stops, restarts);
            System.out.printf(
                    "%-44s %8.2f %8.2f%n",
                    "ratio of handoffs to the median of that",
                    pauses.medianMillis() / stops.medianMillis(),
                    pauses.percentileMillis(99) / stops.medianMillis());
        }
        ratio(commits, scaled);
    }

    private static void print(String what, Measurements samples, int count) {
        System.out.printf("%-44s %8.0f %8.0f %8d%n", what, samples.medianMillis(), samples.percentileMillis(99), count);
    }

    /** Commits in the 10 s after a switch, beside those in the 10 s before the writer of that profile was replaced. */
    private void ratio(long[] commits, List<Event> scaled) {
        List<Double> ratios = new ArrayList<>();
        for (int i = 0; i + profiles.size() < scaled.size(); i++) {
            Event away = scaled.get(i + 1);
            Event back = scaled.get(i + profiles.size());
            Instant switched = back.to().minusMillis(500);
            double before = count(commits, away.from().minusSeconds(10), away.from());
            double after = count(commits, switched, switched.plusSeconds(10));
            if (scaled.get(i).profile().equals(back.profile()) && before > 0) {
                ratios.add(after / before);
            }
        }
        if (!ratios.isEmpty()) {

            System.out.printf(
                    "transactions in the 10 s after a switch,"
                            + " over those before at the same profile: median %.2f, least %.2f%n",
                    Measurements.median(ratios), Collections.min(ratios));
        }
    }

    private static int count(long[] commits, Instant from, Instant to) {
        return index(commits, to) - index(commits, from);
    }

    private static Duration longestGap(long[] commits, Instant from, Instant to) {
        long longest = 0;
        int last = Math.min(index(commits, to), commits.length - 1);
        for (int i = Math.max(1, index(commits, from)); i <= last; i++) {
            longest = Math.max(longest, commits[i] - commits[i - 1]);
        }
        return Duration.ofNanos(longest * 1000);
    }

    /** Returns the index of the first commit at or after {@code at}. */
    private static int index(long[] commits, Instant at) {
        long micros = at.getEpochSecond() * 1_000_000 + at.getNano() / 1000;
        int found = Arrays.binarySearch(commits, micros);
        return found >= 0 ? found : -found - 1;
    }

    /** Prints the phases that the platform has logged for each handoff. */
    private static void phases(DevProcess dev) throws IOException {
        try (Stream<String> lines = Files.lines(dev.data().resolve("logs").resolve("spg99.log"))) {
            lines.filter(line -> line.contains(" handoff: "))
                    .map(line -> line.substring(line.indexOf("handoff: ")))
                    .forEach(System.out::println);
        }
    }

    private static String failures(String output) {
        return output.lines()
                .filter(line ->
                        line.startsWith("number of failed") || line.contains("error") || line.contains("aborted"))
                .reduce("", (a, b) -> a + b + "\n")
                .strip();
    }
}
