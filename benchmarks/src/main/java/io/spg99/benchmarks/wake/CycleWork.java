package io.spg99.benchmarks.wake;

import io.spg99.benchmarks.history.ImportCommands;
import io.spg99.benchmarks.history.TemplateBench;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.measure.ProcessorTime;
import io.spg99.benchmarks.measure.Ratio;
import io.spg99.benchmarks.workload.DatabaseFleet;
import io.spg99.benchmarks.workload.DatabaseFleet.Member;
import io.spg99.benchmarks.workload.HeavyWork;
import io.spg99.benchmarks.workload.PlatformDatabase;
import io.spg99.harness.DevProcess;
import io.spg99.harness.LocalPostgres;
import io.spg99.harness.PostgresProcesses;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.client.WakeKind;
import io.spg99.storage.agent.AgentStatements;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;

/**
 * The rows of {@link CycleBench}. Copies of the demo database take turns, and fall asleep by themselves, because only such
 * a sleep puts off its snapshot. The CPU time is that of the whole machine without this JVM, until the platform is idle.
 */
final class CycleWork {

    enum Statement {
        READ("SELECT abalance FROM pgbench_accounts WHERE aid = 7"),
        WRITE("UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid = 7");

        private final String sql;

        Statement(String sql) {
            this.sql = sql;
        }
    }

    private static final String ROW = "%-25s %6s %8s %8s %6s %8s %8s %6s %5s %5s %13s%n";

    /** A stock server puts nothing off, so a few seconds of its cycles are enough. */
    private static final int MOST_STOCK_CYCLES = 60;

    private static final Duration POLL = Duration.ofMillis(50);
    private static final Duration TO_SCHEDULE = Duration.ofMillis(300);
    private static final Duration SLEEP_LIMIT = Duration.ofMinutes(10);

    /** Both times are for one cycle. The second is the median time that the client waits for each database. */
    private record Cost(int cycles, double cpuMillis, double millis) {}

    /** @param snapshots the end of each database's newest snapshot */
    private record Counters(long warm, long cold, List<String> snapshots) {

        Counters since(Counters before) {
            List<String> newer = IntStream.range(0, snapshots.size())
                    .filter(i -> !snapshots.get(i).equals(before.snapshots.get(i)))
                    .mapToObj(snapshots::get)
                    .toList();
            return new Counters(warm - before.warm, cold - before.cold, newer);
        }
    }

    private final String name;
    private final DevProcess dev;
    private final LocalPostgres stock;
    private final DatabaseFleet fleet;
    private final List<String> ids;
    private final int warmUp;

    private CycleWork(String name, DevProcess dev, LocalPostgres stock, DatabaseFleet fleet, int warmUp) {
        this.name = name;
        this.dev = dev;
        this.stock = stock;
        this.fleet = fleet;
        this.ids = fields("id");
        this.warmUp = warmUp;
    }

    /** @param stock a stopped server with the data of the demo database */
    static CycleWork start(String name, DevProcess dev, LocalPostgres stock, int databases, int warmUp)
            throws Exception {
        DatabaseFleet fleet = DatabaseFleet.copyDemo(dev, name, databases).waking(WakeKind.WARM);
        for (Member member : fleet.members()) {
            new PlatformDatabase(dev, member.name(), 0).change("{\"idle_timeout\": \"1s\", \"jobs\": true}");
            CommonSteps.executeAndClose(fleet.connect(member), Statement.READ.sql);
        }
        fleet.sleep(databases);
        HeavyWork.awaitIdle(ProcessorTime.all(dev));
        System.out.printf(
                ROW,
                "",
                "cycles",
                "CPU ms",
                "stock",
                "ratio",
                "wait ms",
                "stock",
                "ratio",
                "warm",
                "cold",
                "new snapshots");
        return new CycleWork(name, dev, stock, fleet, warmUp);
    }

    void connections(Statement statement, int rounds) throws Exception {
        cycles("connection", statement, rounds, () -> {
            for (Member member : fleet.members()) {
                CommonSteps.executeAndClose(fleet.connect(member), statement.sql);
            }
        });
    }

    void requests(Statement statement, int rounds) throws Exception {
        cycles("HTTP", statement, rounds, () -> {
            for (Member member : fleet.members()) {
                ApiClient.Answer answer = dev.api()
                        .post(
                                "/v2/tenants/%s/dbs/%s/sql".formatted(member.tenant(), member.name()),
                                "{\"query\": \"%s\"}".formatted(statement.sql));
                if (answer.status() != 200) {
                    throw new IllegalStateException("the statement has failed: " + answer);
                }
            }
        });
    }

    /** The command only reads. Its own start counts too. */
    void commands(int rounds) throws Exception {
        String all = dev.get("tenant") + "/" + name + "_*";
        ProcessBuilder each = ImportCommands.client(dev, "each", all, "--sql", Statement.READ.sql);
        // The launcher may first have to prepare the client.
        ImportCommands.run(ImportCommands.client(dev, "each", all, "--dry-run", "--sql", Statement.READ.sql));
        cycles("each", Statement.READ, rounds, () -> ImportCommands.run(each));
    }

    private void cycles(String way, Statement statement, int rounds, CommonSteps.Action wakeAll) throws Exception {
        Callable<Duration> round = () -> {
            Duration took = CommonSteps.timed(wakeAll);
            awaitSleep();
            return took;
        };
        for (int early = 0; early < warmUp; early++) {
            round.call();
        }
        Counters before = counters();
        Cost cost = onPlatform(rounds, ids.size(), round);
        print(
                way + ", " + statement.name().toLowerCase(Locale.ROOT),
                cost,
                counters().since(before),
                onStock(statement, cost.cycles()));
    }

    /** Requests to the API would add to the platform's CPU time, so this watches the servers' processes. */
    private void awaitSleep() throws InterruptedException {
        Instant limit = Instant.now().plus(SLEEP_LIMIT);
        for (String id : ids.reversed()) {
            while (!PostgresProcesses.ofDatabase(dev.data(), id).isEmpty()) {
                if (Instant.now().isAfter(limit)) {
                    throw new IllegalStateException("a database does not fall asleep: id=" + id);
                }
                Thread.sleep(POLL);
            }
        }
    }

    /** A job wakes its database only at a full minute, so this row has one round, and waits for it. */
    void jobs() throws Exception {
        Instant due = JobsBench.schedule(fleet, fleet.members(), TO_SCHEDULE.multipliedBy(ids.size()));
        System.out.println("waiting until " + due);
        Counters before = counters();
        Thread.sleep(Duration.between(Instant.now(), due.minus(POLL)));
        Cost cost = onPlatform(
                1, ids.size(), () -> CommonSteps.timed(() -> JobsBench.awaitDone(dev, fleet.members(), due)));
        Counters counted = counters().since(before);
        Duration last = Collections.max(JobsBench.collect(fleet, fleet.members(), due));
        HeavyWork.awaitIdle(ProcessorTime.all(dev));
        print(
                "job, write",
                new Cost(cost.cycles(), cost.cpuMillis(), last.toNanos() / 1e6 / ids.size()),
                counted,
                onStock(Statement.WRITE, cost.cycles()));
    }

    /** Each cycle is a copy of the demo database, a write and a drop. The stock server keeps running meanwhile. */
    void copies(int copies) throws Exception {
        Callable<Duration> round = () -> copy(dev::connect, "postgres", dev.get("database"));
        for (int early = 0; early < warmUp; early++) {
            round.call();
        }
        Counters before = counters();
        Cost cost = onPlatform(copies, 1, round);
        Counters counted = counters().since(before);
        stock.start();
        Cost base = cost(copies, 1, () -> copy(stock::connect, "template1", "postgres"), stock::stop);
        print("template, write", cost, counted, base);
    }

    private static Duration copy(TemplateBench.Login login, String other, String template) throws Exception {
        try (Connection admin = login.to(other)) {
            return CommonSteps.timed(() -> {
                AgentStatements.execute(admin, "CREATE DATABASE copy TEMPLATE " + template);
                CommonSteps.executeAndClose(login.to("copy"), Statement.WRITE.sql);
                AgentStatements.execute(admin, "DROP DATABASE copy");
            });
        }
    }

    private Cost onPlatform(int rounds, int cyclesOfRound, Callable<Duration> round) throws Exception {
        return cost(rounds, cyclesOfRound, round, () -> HeavyWork.awaitIdle(ProcessorTime.all(dev)));
    }

    private Cost onStock(Statement statement, int cycles) throws Exception {
        Callable<Duration> round = () -> {
            Duration took = CommonSteps.timed(() -> {
                stock.start();
                CommonSteps.executeAndClose(stock.connect(), statement.sql);
            });
            stock.stop();
            return took;
        };
        return cost(Math.min(cycles, MOST_STOCK_CYCLES), 1, round, () -> {});
    }

    private static Cost cost(int rounds, int cyclesOfRound, Callable<Duration> round, CommonSteps.Action finish)
            throws Exception {
        Measurements times = new Measurements();
        long before = ProcessorTime.ofOtherProcesses();
        for (int done = 0; done < rounds; done++) {
            times.add(round.call().dividedBy(cyclesOfRound));
        }
        finish.run();
        int cycles = rounds * cyclesOfRound;
        return new Cost(cycles, (ProcessorTime.ofOtherProcesses() - before) / 1e6 / cycles, times.medianMillis());
    }

    private Counters counters() {
        return new Counters(WakeKind.WARM.count(dev.api()), WakeKind.COLD.count(dev.api()), fields("snapshot_lsn"));
    }

    private List<String> fields(String field) {
        return fleet.members().stream()
                .map(member -> dev.api()
                        .database(member.tenant(), member.name())
                        .path(field)
                        .asText())
                .toList();
    }

    private void print(String row, Cost cost, Counters counted, Cost base) {
        if (counted.warm() + counted.cold() < cost.cycles()) {
            throw new IllegalStateException("some cycles had no wake: cycles=" + cost.cycles() + " " + counted);
        }
        System.out.printf(
                ROW,
                name + ", " + row,
                cost.cycles(),
                "%.1f".formatted(cost.cpuMillis()),
                "%.1f".formatted(base.cpuMillis()),
                Ratio.text(cost.cpuMillis(), base.cpuMillis()),
                "%.1f".formatted(cost.millis()),
                "%.1f".formatted(base.millis()),
                Ratio.text(cost.millis(), base.millis()),
                counted.warm(),
                counted.cold(),
                counted.snapshots().size());
    }
}
