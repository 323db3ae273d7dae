package io.spg99.benchmarks.wake;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.workload.DatabaseFleet;
import io.spg99.catalog.sql.Queries;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.WakeKind;
import io.spg99.storage.agent.AgentStatements;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Makes sleeping databases due in the same minute, and measures how late their jobs start. Meanwhile clients wake other
 * databases, beside the same wakes on the idle platform. Each job records its own delay.
 */
@Command(
        name = "jobs",
        footer = "spg99 bench jobs --databases 1,500",
        description = "The delay of sleeping databases' jobs, and a client's wake meanwhile, beside its usual time.")
public final class JobsBench extends Benchmark {

    private static final int AT_ONCE = 8;

    /** The databases must have been asleep for this long when they are due. */
    private static final Duration REST = Duration.ofSeconds(2);

    private static final Duration RUN_LIMIT = Duration.ofMinutes(20);
    private static final Duration POLL = Duration.ofSeconds(1);

    private static final String DELAYS =
            "SELECT (extract(epoch FROM started - due) * 1e6)::bigint FROM ran WHERE due = ?::timestamptz";

    @Option(
            names = "--databases",
            defaultValue = "1,500",
            split = ",",
            description = "How many databases are due together (default: ${DEFAULT-VALUE}). One is measured on an"
                    + " idle platform, without clients.")
    private List<Integer> counts;

    @Option(names = "--rounds", description = "Due minutes for each number (default: ${DEFAULT-VALUE}).")
    private int rounds = 3;

    @Option(names = "--wakes", description = "The most wakes by clients in a round (default: ${DEFAULT-VALUE}).")
    private int wakes = 20;

    @Option(names = "--pause", description = "Milliseconds before each client's wake (default: ${DEFAULT-VALUE}).")
    private int pauseMillis = 2000;

    @Option(names = "--warm", description = "Let the databases find their kept directories.")
    private boolean warm;

    @Option(names = "--set", paramLabel = "SETTING=VALUE", description = "A setting of the platform.")
    private List<String> settings = List.of();

    @Override
    public void checkOptions() {
        refuseIf(
                Collections.min(counts) < 1 || rounds < 1 || wakes < 1,
                "--databases, --rounds and --wakes must be at least 1");
    }

    @Override
    public void measure(Path directory) throws Exception {
        try (DevProcess dev = DevProcess.start(
                directory.resolve("dev"),
                settings.stream().map(setting -> "-D" + setting).toArray(String[]::new))) {
            int most = Collections.max(counts);
            DatabaseFleet fleet = DatabaseFleet.make(dev, most + wakes).waking(warm ? WakeKind.WARM : WakeKind.COLD);
            List<DatabaseFleet.Member> clients = fleet.members().subList(0, wakes);
            List<DatabaseFleet.Member> withJobs = fleet.members().subList(wakes, wakes + most);
            Instant began = Instant.now();
            fleet.fill(wakes);
            fleet.sleep(wakes);
            Duration forOne = Duration.between(began, Instant.now()).dividedBy(wakes);
            for (int count : counts) {
                Duration toSchedule = forOne.multipliedBy(count);
                measure(dev, fleet, withJobs.subList(0, count), count == 1 ? List.of() : clients, toSchedule);
            }
        }
    }

    /** @param toSchedule an estimate of the time that it takes to give each database its job */
    private void measure(
            DevProcess dev,
            DatabaseFleet fleet,
            List<DatabaseFleet.Member> due,
            List<DatabaseFleet.Member> clients,
            Duration toSchedule)
            throws Exception {
        Measurements delays = new Measurements();
        Measurements usual = new Measurements();
        Measurements meanwhile = new Measurements();
        for (int round = 1; round <= rounds; round++) {
            for (DatabaseFleet.Member client : clients) {
                usual.add(wake(fleet, client));
            }
            fleet.sleep(clients);
            Instant time = schedule(fleet, due, toSchedule);
            System.out.printf("round %d: waiting until %s%n", round, time);
            TimeUnit.MILLISECONDS.sleep(Duration.between(Instant.now(), time).toMillis());
            for (DatabaseFleet.Member client : clients) {
                meanwhile.add(wake(fleet, client));
                if (areDone(dev, due, time)) {
                    break;
                }
            }
            awaitDone(dev, due, time);
            fleet.sleep(clients);
            collect(fleet, due, time).forEach(delays::add);
        }
        System.out.printf(
                "%d due, each has run once: delay first %.0f ms, median %.0f ms, last %.0f ms%n",
                due.size(), delays.percentileMillis(0), delays.medianMillis(), delays.percentileMillis(100));
        if (!clients.isEmpty()) {
            System.out.printf(
                    "a client's wake: usually %.0f ms, meanwhile median %.0f ms, most %.0f ms, ratio %.2f%n",
                    usual.medianMillis(),
                    meanwhile.medianMillis(),
                    meanwhile.percentileMillis(100),
                    meanwhile.medianMillis() / usual.medianMillis());
        }
    }

    /** Each database sleeps before the next one wakes, because hundreds of servers would overload a small machine. */
    private static void executeAndSleep(DatabaseFleet fleet, List<DatabaseFleet.Member> members, String sql)
            throws Exception {
        CommonSteps.forEach(members, AT_ONCE, member -> {
            CommonSteps.executeAndClose(fleet.connect(member), sql);
            fleet.sleep(member);
        });
    }

    /** Returns the time at which all are due. It chooses a later one if they were not asleep early enough. */
    static Instant schedule(DatabaseFleet fleet, List<DatabaseFleet.Member> members, Duration estimate)
            throws Exception {
        ZonedDateTime time = ZonedDateTime.now(ZoneOffset.UTC)
                .plus(estimate.multipliedBy(3).dividedBy(2).plus(REST))
                .truncatedTo(ChronoUnit.MINUTES)
                .plusMinutes(1);
        executeAndSleep(fleet, members, """
            CREATE EXTENSION IF NOT EXISTS pg_cron;
            CREATE TABLE IF NOT EXISTS ran (due timestamptz, started timestamptz);
            SELECT cron.schedule('bench', '%d %d * * *',
                $$INSERT INTO ran VALUES (current_setting('cron.due_at')::timestamptz, clock_timestamp())$$)""".formatted(time.getMinute(), time.getHour()));
        return Instant.now().plus(REST).isBefore(time.toInstant())
                ? time.toInstant()
                : schedule(fleet, members, estimate.multipliedBy(2));
    }

    private Duration wake(DatabaseFleet fleet, DatabaseFleet.Member client) throws SQLException, InterruptedException {
        TimeUnit.MILLISECONDS.sleep(pauseMillis);
        long begin = System.nanoTime();
        try (Connection connection = fleet.connect(client)) {
            AgentStatements.execute(connection, DatabaseFleet.QUERY);
            return Duration.ofNanos(System.nanoTime() - begin);
        }
    }

    static void awaitDone(DevProcess dev, List<DatabaseFleet.Member> members, Instant time)
            throws InterruptedException {
        while (!areDone(dev, members, time)) {
            if (Instant.now().isAfter(time.plus(RUN_LIMIT))) {
                throw new IllegalStateException("not all databases have run their job and stopped: limit=" + RUN_LIMIT);
            }
            TimeUnit.MILLISECONDS.sleep(POLL.toMillis());
        }
    }

    /**
     * Whether each database sleeps again and has a later job. This wakes none, and stops at the first that is not done.
     */
    private static boolean areDone(DevProcess dev, List<DatabaseFleet.Member> members, Instant time) {
        return members.reversed().stream().allMatch(member -> {
            JsonNode database = dev.api().database(member.tenant(), member.name());
            return database.path("state").asText().equals("stopped")
                    && database.hasNonNull("next_job_at")
                    && Instant.parse(database.path("next_job_at").asText()).isAfter(time);
        });
    }

    static Queue<Duration> collect(DatabaseFleet fleet, List<DatabaseFleet.Member> members, Instant time)
            throws Exception {
        Queue<Duration> delays = new ConcurrentLinkedQueue<>();
        CommonSteps.forEach(members, AT_ONCE, member -> {
            try (Connection connection = fleet.connect(member)) {
                List<Long> micros = Queries.query(connection, DELAYS, Queries.NUMBER, time.toString());
                if (micros.size() != 1) {
                    throw new IllegalStateException(
                            "the job has not run once: database=%s runs=%d".formatted(member.name(), micros.size()));
                }
                delays.add(Duration.of(micros.getFirst(), ChronoUnit.MICROS));
            }
            fleet.sleep(member);
        });
        return delays;
    }
}
