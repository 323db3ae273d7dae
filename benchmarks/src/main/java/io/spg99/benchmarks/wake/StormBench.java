package io.spg99.benchmarks.wake;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.handler.ssl.SslContext;
import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.measure.ProcessorTime;
import io.spg99.benchmarks.measure.WakePhases;
import io.spg99.benchmarks.sql.IdleClient;
import io.spg99.benchmarks.workload.DatabaseFleet;
import io.spg99.benchmarks.workload.LocalFleet;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.WakeKind;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Connects one client to each of many sleeping databases, all at once. The baseline starts stock PostgreSQL servers on
 * existing directories, a few at a time, which shows the most that the machine can start.
 */
@Command(
        name = "storm",
        footer = "spg99 bench storm --rounds 2",
        description = "Many sleeping databases woken at once, beside starts of stock PostgreSQL servers.")
public final class StormBench extends Benchmark {

    /** This limit is longer than the Gateway lets any client wait. */
    private static final int LIMIT_SECONDS = 60;

    @Option(names = "--databases", description = "Databases (default: ${DEFAULT-VALUE}).")
    private int databases = 200;

    @Option(names = "--servers", description = "Stock servers (default: ${DEFAULT-VALUE}); each takes 40 MB of disk.")
    private int servers = 50;

    @Option(names = "--rounds", description = "Rounds, after one that does not count (default: ${DEFAULT-VALUE}).")
    private int rounds = 3;

    @Option(
            names = "--servers-at-once",
            description = "Stock servers that start at one time (default: two for each processor).")
    private int serversAtOnce = 0;

    @Option(names = "--warm", description = "Let the databases find their kept directories.")
    private boolean warm;

    @Option(
            names = "--set",
            paramLabel = "SETTING=VALUE",
            description = "A setting of the platform, such as spg99.compute.starts-at-once=4.")
    private List<String> settings = List.of();

    /**
     * @param waits the times from the first client's connect to each client's row, in the order in which their
     *     passwords were accepted; a client that failed has none
     * @param failures the errors of those that failed
     */
    private record Storm(List<Duration> waits, List<String> failures) {

        Measurements samples() {
            Measurements samples = new Measurements();
            waits.forEach(samples::add);
            return samples;
        }

        double perSecond() {
            return waits.size() * 1e3 / samples().percentileMillis(100);
        }

        /** Returns the highest number of later clients that were served before one client. */
        long overtaken() {
            return IntStream.range(0, waits.size())
                    .mapToLong(client -> waits.subList(client, waits.size()).stream()
                            .filter(later -> later.compareTo(waits.get(client)) < 0)
                            .count())
                    .max()
                    .orElse(0);
        }
    }

    @Override
    public void measure(Path directory) throws Exception {
        int atOnce = serversAtOnce == 0 ? 2 * Runtime.getRuntime().availableProcessors() : serversAtOnce;
        EventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        try (DevProcess dev = DevProcess.start(
                        directory.resolve("dev"),
                        settings.stream().map(setting -> "-D" + setting).toArray(String[]::new));
                LocalFleet stock = LocalFleet.make(directory.resolve("stock"), servers, Map.of(), atOnce)) {
            DatabaseFleet fleet = DatabaseFleet.make(dev, databases).waking(warm ? WakeKind.WARM : WakeKind.COLD);
            fleet.fill(databases);
            fleet.sleep(databases);
            measure(dev, fleet, stock, loops);
        } finally {
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        }
    }

    private void measure(DevProcess dev, DatabaseFleet fleet, LocalFleet stock, EventLoopGroup loops) throws Exception {
        System.out.printf(
                "%n%-8s %8s %8s %8s %8s %7s %10s %8s %8s %8s %8s %6s%n",
                "",
                "wakes/s",
                "first ms",
                "median",
                "last",
                "failed",
                "overtaken",
                "CPU ms",
                "in JVM",
                "stock/s",
                "CPU ms",
                "ratio");
        List<Double> ratios = new ArrayList<>();
        Map<String, double[]> before = Map.of();
        for (int round = 0; round <= rounds; round++) {
            if (round == 1) {
                before = WakePhases.read(dev.api());
            }
            ProcessorTime.Group ours = ProcessorTime.all(dev);
            long used = -ProcessorTime.of(ours);
            long inJvm = -ProcessorTime.own(dev.process().pid());
            Storm storm = wake(dev, fleet, loops);
            inJvm += ProcessorTime.own(dev.process().pid());
            used += ProcessorTime.of(ours);
            fleet.sleep(databases);
            double stockPerSecond = stock.size() * 1e9 / stock.start().toNanos();
            long stockUsed = ProcessorTime.of(stock.processes());
            stock.stop();
            Measurements waits = storm.samples();
            double ratio = storm.perSecond() / stockPerSecond;
            if (round > 0) {
                ratios.add(ratio);
            }
            System.out.printf(
                    "%-8s %8.1f %8.0f %8.0f %8.0f %7d %10d %8.1f %8.1f %8.1f %8.1f %6.2f%n",
                    round == 0 ? "warm-up" : "round " + round,
                    storm.perSecond(),
                    waits.percentileMillis(0),
                    waits.medianMillis(),
                    waits.percentileMillis(100),
                    storm.failures().size(),
                    storm.overtaken(),
                    used / 1e6 / databases,
                    inJvm / 1e6 / databases,
                    stockPerSecond,
                    stockUsed / 1e6 / stock.size(),
                    ratio);
            storm.failures().stream().distinct().limit(3).forEach(why -> System.out.println("  failed: " + why));
        }
        System.out.printf(
                "%n%d databases at once, median of %d rounds: ratio of wakes to starts of stock servers %.2f%n",
                databases, rounds, ratios.isEmpty() ? Double.NaN : Measurements.median(ratios));
        System.out.printf(
                "all wakes, with those of the fill: %d warm, %d cold%n",
                WakeKind.WARM.count(dev.api()), WakeKind.COLD.count(dev.api()));
        WakePhases.print(before, WakePhases.read(dev.api()));
    }

    private static Storm wake(DevProcess dev, DatabaseFleet fleet, EventLoopGroup loops) throws Exception {
        SslContext tls = IdleClient.tls();
        int port = Integer.parseInt(dev.get("gateway_port"));
        record Row(long acceptedNanos, Duration after) {}
        List<CompletableFuture<Row>> rows = new ArrayList<>();
        List<CompletableFuture<IdleClient>> clients = new ArrayList<>();
        long begin = System.nanoTime();
        for (DatabaseFleet.Member member : fleet.members()) {
            CompletableFuture<IdleClient> client =
                    IdleClient.connect(loops, tls, port, member.user(), member.name(), member.password());
            clients.add(client);
            rows.add(client.thenCompose(open -> open.ask(DatabaseFleet.QUERY))
                    .thenApply(answered ->
                            new Row(answered.acceptedNanos() - begin, Duration.ofNanos(System.nanoTime() - begin))));
        }
        List<Row> served = new ArrayList<>();
        List<String> failures = new ArrayList<>();
        for (CompletableFuture<Row> row : rows) {
            try {
                served.add(row.get(LIMIT_SECONDS, TimeUnit.SECONDS));
            } catch (ExecutionException | TimeoutException e) {
                failures.add(String.valueOf(e.getCause() == null ? e : e.getCause()));
            }
        }
        clients.forEach(client -> client.thenAccept(IdleClient::close));
        served.sort(Comparator.comparingLong(Row::acceptedNanos));
        return new Storm(served.stream().map(Row::after).toList(), failures);
    }
}
