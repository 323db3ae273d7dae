package io.spg99.benchmarks.sql;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.handler.ssl.SslContext;
import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.CollectorLog;
import io.spg99.benchmarks.measure.ProcessMemory;
import io.spg99.benchmarks.measure.ProcessorTime;
import io.spg99.harness.JavaProcess;
import io.spg99.harness.LocalPostgres;
import io.spg99.harness.process.ProcessOutput;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures the memory and the collector's pauses of a Gateway with many TLS clients, once for each collector. */
@Command(
        name = "clients",
        footer = "spg99 bench clients --clients 1000 --collectors serial,g1",
        description = "Memory of the Gateway with many TLS clients, and the pauses of each garbage collector.")
public final class ClientsBench extends Benchmark {

    enum Collector {
        SERIAL("UseSerialGC"),
        PARALLEL("UseParallelGC"),
        G1("UseG1GC"),
        Z("UseZGC");

        private final String flag;

        Collector(String flag) {
            this.flag = flag;
        }
    }

    /** Clients that log in, or run a statement, at one time. */
    private static final int AT_ONCE = 32;

    private static final int LIMIT_SECONDS = 60;

    @Option(names = "--clients", description = "Clients (default: ${DEFAULT-VALUE}).")
    private int clients = 10000;

    @Option(
            names = "--collectors",
            split = ",",
            defaultValue = "serial,g1",
            description = "Any of serial, parallel, g1 and z (default: ${DEFAULT-VALUE}).")
    private List<Collector> collectors = List.of();

    @Option(names = "--heap", description = "The Gateway's -Xmx (default: ${DEFAULT-VALUE}).")
    private String heap = "1g";

    @Option(
            names = "--seconds",
            description = "How long the clients run statements in turn (default: ${DEFAULT-VALUE}).")
    private int seconds = 20;

    /** Each row has one figure for each collector. */
    private final Map<String, List<Double>> rows = new LinkedHashMap<>();

    @Override
    public void measure(Path directory) throws Exception {
        try (LocalPostgres server = LocalPostgres.create(directory.resolve("server"))) {
            Path pki = directory.resolve("pki");
            GatewayBench.startEmpty(server, pki);
            for (Collector collector : collectors) {
                CollectorLog log = new CollectorLog(directory.resolve(collector + ".log"));
                Process gateway = JavaProcess.start(options(collector, log), GatewayBench.gatewayCommand(server, pki));
                EventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
                try {
                    measure(gateway, log, loops);
                } finally {
                    gateway.destroyForcibly().waitFor();
                    loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
                }
            }
        }
        print();
    }

    /** The Gateway inherits this JVM's collector, so all others are turned off. */
    private List<String> options(Collector chosen, CollectorLog log) {
        List<String> options = new ArrayList<>(List.of("-Xmx" + heap, log.option()));
        for (Collector collector : Collector.values()) {
            options.add("-XX:" + (collector == chosen ? "+" : "-") + collector.flag);
        }
        // G1 then answers System.gc() as it does when its old generation fills.
        options.add("-XX:+ExplicitGCInvokesConcurrent");
        return options;
    }

    private void measure(Process gateway, CollectorLog log, EventLoopGroup loops) throws Exception {
        ProcessOutput output = ProcessOutput.of(gateway);
        int port = GatewayBench.port(output);
        SslContext tls = IdleClient.tls();
        Supplier<CompletableFuture<IdleClient>> login = () ->
                IdleClient.connect(loops, tls, port, GatewayBench.USER, GatewayBench.DATABASE, GatewayBench.PASSWORD);
        IdleClient first = login.get().get(LIMIT_SECONDS, TimeUnit.SECONDS);
        first.ask("SELECT 1").get(LIMIT_SECONDS, TimeUnit.SECONDS);
        addMemory("one client", gateway);
        log.takePauses();

        List<IdleClient> all = new ArrayList<>(List.of(first));
        all.addAll(all(Stream.generate(() -> login).limit(clients - 1).toList()));
        addMemory("all %d logged in".formatted(clients), gateway);
        askEach(all);
        addMemory("after a query of each", gateway);
        addLongest("logins", log.takePauses());

        runStatements(all, gateway, log);

        // A node's old generation fills within hours or days, which this run cannot wait for.
        gateway.getOutputStream().write('\n');
        gateway.getOutputStream().flush();
        output.await(BenchGateway.COLLECTED, Duration.ofSeconds(LIMIT_SECONDS));
        addLongest("collection of the old generation", log.takePauses());
    }

    private void runStatements(List<IdleClient> all, Process gateway, CollectorLog log) throws Exception {
        long cpuBefore = ProcessorTime.own(gateway.pid());
        long begin = System.nanoTime();
        long statements = 0;
        do {
            askEach(all);
            statements += all.size();
        } while (System.nanoTime() - begin < TimeUnit.SECONDS.toNanos(seconds));
        double took = (System.nanoTime() - begin) / 1e9;
        double[] pauses = log.takePauses();
        addMemory("after %d s of statements".formatted(seconds), gateway);
        add("statements a second", statements / took);
        add("CPU of the Gateway for each, µs", (ProcessorTime.own(gateway.pid()) - cpuBefore) / 1e3 / statements);
        add("pauses in each second, ms", Arrays.stream(pauses).sum() / took);
        addLongest("statements", pauses);
    }

    private static void askEach(List<IdleClient> all) throws InterruptedException, ExecutionException {
        all(all.stream()
                .<Supplier<CompletableFuture<IdleClient>>>map(client -> () -> client.ask("SELECT 1"))
                .toList());
    }

    private static List<IdleClient> all(List<Supplier<CompletableFuture<IdleClient>>> tasks)
            throws InterruptedException, ExecutionException {
        Semaphore turns = new Semaphore(AT_ONCE);
        List<CompletableFuture<IdleClient>> begun = new ArrayList<>();
        for (Supplier<CompletableFuture<IdleClient>> task : tasks) {
            turns.acquire();
            CompletableFuture<IdleClient> future = task.get();
            begun.add(future.whenComplete((client, failure) -> turns.release()));
        }
        List<IdleClient> done = new ArrayList<>();
        for (CompletableFuture<IdleClient> future : begun) {
            done.add(future.get());
        }
        return done;
    }

    private void addMemory(String moment, Process gateway) throws IOException {
        add("resident MiB: " + moment, ProcessMemory.residentMegabytes(List.of(gateway.pid())));
    }

    private void addLongest(String phase, double[] pauses) {
        add("longest pause, ms: " + phase, Arrays.stream(pauses).max().orElse(0));
    }

    private void add(String row, double figure) {
        rows.computeIfAbsent(row, name -> new ArrayList<>()).add(figure);
    }

    private void print() {
        System.out.printf(
                "%-54s", "-Xmx%s, %d CPUs".formatted(heap, Runtime.getRuntime().availableProcessors()));
        collectors.forEach(
                collector -> System.out.printf("%10s", collector.name().toLowerCase(Locale.ROOT)));
        System.out.println();
        rows.forEach((name, figures) -> {
            System.out.printf("%-54s", name);
            figures.forEach(figure -> System.out.printf("%10.1f", figure));
            System.out.println();
        });
    }
}
