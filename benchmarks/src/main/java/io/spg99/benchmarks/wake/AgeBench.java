package io.spg99.benchmarks.wake;

import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.workload.MeasuredDatabase;
import io.spg99.benchmarks.workload.PlatformDatabase;
import io.spg99.harness.DevProcess;
import io.spg99.harness.TransactionAge;
import io.spg99.harness.WriterAgent;
import io.spg99.storage.agent.AgentStatements;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Compares a new database with two old ones of the same rows, on one platform. docs/benchmarks.md has the method. */
@Command(
        name = "age",
        description =
                "Wakes, commits, branches and restores of a database that has woken 500,000 times, beside a new one.")
public final class AgeBench extends Benchmark {

    private static final String NEW = "new";
    private static final String OLD = "old";
    private static final String LONG_HISTORY = "old_35d";

    /** The default retention is one day. */
    private static final int WAKES_OF_A_DAY = 1440;

    /** At this age a database is frozen before it sleeps, so pg_xact does not grow beyond it. */
    private static final long FREEZE_AGE = 150_000_000;

    private static final int ATTEMPTS = 10;

    @Option(names = "--wakes", description = "Past wakes of the old databases (default: ${DEFAULT-VALUE}).")
    private int wakes = 500_000;

    @Option(names = "--retained", description = "Those of them in the history of 35 days (default: ${DEFAULT-VALUE}).")
    private int retained = 50_000;

    @Option(names = "--transactions", description = "Past transactions (default: ${DEFAULT-VALUE}).")
    private int transactions = 1_000_000_000;

    @Option(names = "--multixacts", description = "Multixacts since the last freeze (default: ${DEFAULT-VALUE}).")
    private int multixacts = 5_000_000;

    @Option(
            names = "--rounds",
            description = "Wakes of each database, with 50 commits for each (default: ${DEFAULT-VALUE}).")
    private int rounds = 18;

    @Option(names = "--copies", description = "Branches and restores of each database (default: ${DEFAULT-VALUE}).")
    private int copies = 6;

    @Option(names = "--warm-up", description = "Wakes and branches that do not count (default: ${DEFAULT-VALUE}).")
    private int warmUp = 3;

    @Option(names = "--pause", description = "Milliseconds before each step (default: ${DEFAULT-VALUE}).")
    private int pause = 400;

    @Override
    public void checkOptions() {
        refuseIf(wakes < 100 || wakes > 2_000_000, "--wakes must be from 100 to 2000000");
        refuseIf(
                retained < 2 || retained > Math.min(wakes, 35 * WAKES_OF_A_DAY),
                "--retained must be from 2 to 50400, and at most --wakes");
        refuseIf(transactions < 0 || transactions > 2_000_000_000, "--transactions must be from 0 to 2000000000");
        refuseIf(multixacts < 0 || multixacts >= FREEZE_AGE, "--multixacts must be from 0 to below " + FREEZE_AGE);
        refuseIf(
                rounds < 1 || copies < 1 || pause < 0,
                "--rounds and --copies must be positive, and --pause at least 0");
    }

    @Override
    public void measure(Path directory) throws Exception {
        Path data = directory.resolve("data");
        prepare(data);
        try (DevProcess dev = DevProcess.start(data)) {
            List<AgeWork> all = Stream.of(NEW, OLD, LONG_HISTORY)
                    .map(name -> new AgeWork(dev, name))
                    .toList();
            for (AgeWork work : all) {
                System.out.println(work.describe());
            }
            for (int round = 0; round < warmUp; round++) {
                inTurn(all, round, AgeWork::branch);
                inTurn(all, round, AgeWork::wake);
            }
            all.forEach(AgeWork::forgetSamples);
            for (int round = 0; round < rounds; round++) {
                Instant since = Instant.now();
                inTurn(all, round, AgeWork::wake);
                CommonSteps.forEach(all, 1, work -> work.countUploads(since));
            }
            // A restore ends the old timeline, so all restores go back to this one moment in it.
            Instant moment = Instant.now();
            AgeWork.commit(all, 50 * rounds);
            for (int round = 0; round < copies; round++) {
                inTurn(all, round, AgeWork::branch);
            }
            for (int round = 0; round < copies; round++) {
                inTurn(all, round, work -> work.restore(moment));
            }
            print(all);
        }
    }

    private void prepare(Path data) throws Exception {
        Instant created = Instant.now();
        Map<String, GeneratedWakes> old = new TreeMap<>();
        System.out.println("using up transaction IDs and multixacts in " + data);
        try (DevProcess dev = DevProcess.start(data)) {
            create(dev, NEW).rest();
            for (String name : List.of(OLD, LONG_HISTORY)) {
                PlatformDatabase database = create(dev, name);
                useUpIds(dev, name);
                GeneratedWakes past = new GeneratedWakes(
                        data,
                        database.timeline(),
                        wakes,
                        name.equals(OLD) ? Math.min(retained, WAKES_OF_A_DAY) : retained);
                addSegmentsAndSleep(dev, name, past.segments() + 2);
                old.put(name, past);
            }
        }
        System.out.println("generating " + wakes + " wakes");
        CommonSteps.forEach(old.values(), 1, GeneratedWakes::skipGenerations);
        try (DevProcess dev = DevProcess.start(data)) {
            CommonSteps.forEach(old.entrySet(), 1, one -> archive(dev, one.getKey(), one.getValue()));
        }
        CommonSteps.forEach(old.values(), 1, past -> past.generate(created));
    }

    private static PlatformDatabase create(DevProcess dev, String name) throws SQLException {
        PlatformDatabase database = new PlatformDatabase(dev, name, AgeWork.ACCOUNTS);
        database.create("L1");
        CommonSteps.executeAndClose(
                database.connect(),
                "CREATE TABLE pgbench_accounts (aid int PRIMARY KEY, abalance int)",
                "INSERT INTO pgbench_accounts SELECT generate_series(1, " + AgeWork.ACCOUNTS + "), 0");
        if (name.equals(LONG_HISTORY)) {
            database.change("{\"history_retention\": \"35d\"}");
        }
        return database;
    }

    /** The database ends shortly before its next freeze, where pg_xact is largest. */
    private void useUpIds(DevProcess dev, String name) throws IOException, SQLException {
        long pages = Math.ceilDiv(transactions, TransactionAge.XACT_PAGE);
        long unfrozen = Math.min(pages, FREEZE_AGE * 99 / 100 / TransactionAge.XACT_PAGE);
        try (TransactionAge age = new TransactionAge(dev, name)) {
            if (pages > unfrozen) {
                age.skipToTransaction((pages - unfrozen) * TransactionAge.XACT_PAGE);
                age.freeze();
            }
            age.addXactPages(unfrozen);
            age.createMultixacts(multixacts);
        }
    }

    private static void archive(DevProcess dev, String name, GeneratedWakes past) throws Exception {
        for (int attempt = 0; !past.isArchived(); attempt++) {
            if (attempt == ATTEMPTS) {
                throw new IllegalStateException("a Safekeeper keeps WAL that is in a snapshot: database=" + name);
            }
            addSegmentsAndSleep(dev, name, 1);
        }
    }

    private static void addSegmentsAndSleep(DevProcess dev, String name, int segments) throws Exception {
        // The first start after the skipped generations is refused, and learns their number from that.
        CommonSteps.untilCommitted(
                System.nanoTime(),
                Duration.ofMinutes(2),
                () -> CommonSteps.executeAndClose(dev.connect(name), "SELECT 1"));
        try (Connection superuser = WriterAgent.of(dev, name).connect(name)) {
            for (int i = 0; i < segments; i++) {
                AgentStatements.execute(superuser, "SELECT pg_logical_emit_message(true, 'age', ''), pg_switch_wal()");
            }
        }
        CommonSteps.sleep(dev, name, MeasuredDatabase.LIMIT);
    }

    /** Six rounds take all orders, because a step can leave work in the background. All databases sleep afterwards. */
    private void inTurn(List<AgeWork> all, int round, CommonSteps.Work<AgeWork> step) throws Exception {
        List<AgeWork> order = new ArrayList<>(round % 2 == 0 ? all : all.reversed());
        Collections.rotate(order, round);
        for (AgeWork work : order) {
            Thread.sleep(pause);
            step.on(work);
        }
        AgeWork.sleep(order);
    }

    private static void print(List<AgeWork> all) {
        System.out.printf("%-26s %9s %9s %6s %9s %6s%n", "medians", NEW, OLD, "ratio", LONG_HISTORY, "ratio");
        for (AgeWork.Figure figure : AgeWork.Figure.values()) {
            double baseline = all.getFirst().median(figure);
            System.out.printf("%-26s %9.2f", figure.title, baseline);
            for (AgeWork old : all.subList(1, all.size())) {
                System.out.printf(" %9.2f %6.2f", old.median(figure), old.median(figure) / baseline);
            }
            System.out.println();
        }
    }
}
