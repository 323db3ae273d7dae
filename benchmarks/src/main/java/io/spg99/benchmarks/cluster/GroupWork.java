package io.spg99.benchmarks.cluster;

import io.spg99.base.thread.Parallel;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.workload.DatabaseFleet;
import io.spg99.benchmarks.workload.PgBenchTables;
import io.spg99.benchmarks.workload.PlatformDatabase;
import io.spg99.benchmarks.workload.TpcbClients;
import io.spg99.catalog.sql.Queries;
import io.spg99.harness.DevProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * The rows {@code wal} and {@code move} of {@code ScaleBench}.
 *
 * @param length the duration of each load
 */
public record GroupWork(int rounds, Duration length) {

    /** With one client, the link would be idle while that client prepares its next transaction. */
    private static final int CLIENTS_OF_A_DATABASE = 3;

    /** About 100 kB of WAL. The rows are too short to be compressed. */
    private static final String INSERT = "INSERT INTO bulk SELECT repeat('x', 1000) FROM generate_series(1, 100)";

    /** Compares two databases in one group with two databases in two groups. */
    public void wal(Path data, int megabytesPerSecond) throws Exception {
        try (GroupPlatform platform = new GroupPlatform(data)) {
            // The first group gets no load, because it has the system database.
            platform.addLimitedGroup(2, megabytesPerSecond * 1_000_000L);
            platform.addLimitedGroup(3, megabytesPerSecond * 1_000_000L);
            platform.awaitGroups();
            DevProcess dev = platform.dev();
            List<String> oneGroup = List.of(create(dev, "first", 2), create(dev, "neighbour", 2));
            List<String> twoGroups = List.of(oneGroup.getFirst(), create(dev, "apart", 3));
            double[] one = new double[rounds];
            double[] two = new double[rounds];
            load(dev, oneGroup);
            load(dev, twoGroups);
            System.out.printf(
                    "committed WAL of two databases, MB/s; each Safekeeper receives at most %d MB/s%n",
                    megabytesPerSecond);
            for (int round = 0; round < rounds; round++) {
                one[round] = load(dev, oneGroup);
                two[round] = load(dev, twoGroups);
                print("round " + (round + 1), one[round], two[round]);
            }
            print("median", Measurements.median(one), Measurements.median(two));
        }
    }

    private static void print(String what, double one, double two) {
        System.out.printf("  %-9s one group %6.2f, two groups %6.2f, ratio %.2f%n", what, one, two, two / one);
    }

    private static String create(DevProcess dev, String name, int group) throws SQLException {
        DatabaseFleet.created(dev.api()
                .post(
                        "/v2/tenants/" + dev.get("tenant") + "/dbs",
                        "{\"name\": \"%s\", \"safekeeper_group\": %d, \"autoscale\": false}".formatted(name, group)));
        CommonSteps.executeAndClose(dev.connect(name), "CREATE TABLE bulk (filler text)");
        return name;
    }

    /** Returns the MB of WAL a second. The time ends with the last commit, so two Safekeepers have all that counts. */
    private double load(DevProcess dev, List<String> databases) throws IOException, SQLException {
        List<String> clients = databases.stream()
                .flatMap(name -> Stream.generate(() -> name).limit(CLIENTS_OF_A_DATABASE))
                .toList();
        long before = walPositions(dev, databases);
        long begin = System.nanoTime();
        Parallel.map(clients, clients.size(), database -> insertUntil(dev, database, begin + length.toNanos()));
        double seconds = (System.nanoTime() - begin) / 1e9;
        return (walPositions(dev, databases) - before) / 1e6 / seconds;
    }

    private static String insertUntil(DevProcess dev, String database, long end) throws IOException {
        try (Connection connection = dev.connect(database);
                Statement statement = connection.createStatement()) {
            do {
                statement.execute(INSERT);
            } while (System.nanoTime() - end < 0);
            return database;
        } catch (SQLException e) {
            throw new IOException("a client has failed: database=" + database, e);
        }
    }

    private static long walPositions(DevProcess dev, List<String> databases) throws SQLException {
        long sum = 0;
        for (String database : databases) {
            try (Connection connection = dev.connect(database)) {
                sum += Queries.one(connection, "SELECT pg_current_wal_lsn() - '0/0'", Queries.NUMBER);
            }
        }
        return sum;
    }

    /** Compares the longest pause of the clients during a move with that in the time before it. */
    public void move(Path data, int megabytes, TpcbClients.Load clients) throws Exception {
        try (GroupPlatform platform = new GroupPlatform(data)) {
            platform.addGroup(2);
            platform.awaitGroups();
            PlatformDatabase database = new PlatformDatabase(platform.dev(), PgBenchTables.accounts(megabytes));
            database.fill();
            database.rest();
            System.out.printf("move of %d MB to the other group under %d clients%n", megabytes, clients.count());
            System.out.println("  "
                    + TpcbClients.disturb(database, clients, rounds, length, "move", () -> {
                        int other = database.group() == 1 ? 2 : 1;
                        return () -> database.move(other);
                    }));
        }
    }
}
