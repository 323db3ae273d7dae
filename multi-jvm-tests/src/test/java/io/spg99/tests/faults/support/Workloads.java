package io.spg99.tests.faults.support;

import io.spg99.compute.image.BaseImages;
import io.spg99.harness.WriterAgent;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;

/** Clients that make a healthy writer look stuck. Each kind has its own database, so that none proves progress for another. */
public final class Workloads implements AutoCloseable {

    /** Each of these shows that one workload has had its effect. A number is the SQLSTATE of a refusal. */
    public static final Set<String> EFFECTS = Set.of(
            "bulk load: done",
            "long query: done",
            "wait for a lock: done",
            "max_wal_rate: done",
            "storage limit: 53100",
            "too many connections: 53300");

    private static final long LONG_SECONDS = FailureDiagnosis.BEYOND_DETECTION.toSeconds();
    private static final Duration PAUSE = Duration.ofMillis(500);

    private interface Step {
        void run() throws IOException, SQLException, InterruptedException;
    }

    private final FaultPlatform platform;
    private final List<FaultDatabase> databases = new ArrayList<>();
    private final ExecutorService clients =
            Executors.newCachedThreadPool(Thread.ofPlatform().daemon().factory());
    private final Map<String, Integer> outcomes = new ConcurrentHashMap<>();
    private final Semaphore bulkLoads = new Semaphore(0);

    /** The driver would close a connection that nothing refers to. */
    private final Set<Connection> held = ConcurrentHashMap.newKeySet();

    public Workloads(FaultPlatform platform) {
        this.platform = platform;
    }

    public void start(int bulkMegabytes) throws Exception {
        FaultDatabase bulk = create("");
        repeat("bulk load", () -> {
            bulkLoads.acquire();
            bulk.execute("TRUNCATE t", insert(bulkMegabytes * 1000));
        });

        FaultDatabase slow = create("");
        repeat("long query", () -> slow.execute(insert(1) + "; SELECT pg_sleep(" + LONG_SECONDS + ")"));

        FaultDatabase locked = create(",\"standby\":true");
        for (int client = 0; client < 2; client++) {
            repeat(
                    "wait for a lock",
                    () -> locked.execute(
                            "BEGIN", "LOCK TABLE t", insert(1), "SELECT pg_sleep(" + LONG_SECONDS + ")", "COMMIT"));
        }

        FaultDatabase slowed = create(",\"max_wal_rate\":\"50kB/s\"");
        repeat("max_wal_rate", () -> slowed.execute(insert(800)));

        FaultDatabase full = create(",\"max_storage_bytes\":\"15MB\"");
        repeat("storage limit", () -> full.execute(insert(4000)));

        // A superuser also takes the reserved connections, so the agent is refused too.
        WriterAgent crowded = create("").agent();
        repeat("too many connections", () -> {
            while (!clients.isShutdown()) {
                held.add(crowded.connect(BaseImages.AGENT_DATABASE));
            }
        });
    }

    /** Bulk loads do not repeat by themselves, because the bucket keeps their WAL. */
    public void loadOnce() {
        bulkLoads.drainPermits();
        bulkLoads.release();
    }

    public List<FaultDatabase> databases() {
        return List.copyOf(databases);
    }

    /** Returns how often each workload has ended in which way. */
    public Map<String, Integer> outcomes() {
        return new TreeMap<>(outcomes);
    }

    private FaultDatabase create(String fields) throws Exception {
        FaultDatabase database = platform.createDatabase(",\"autoscale\":false" + fields);
        database.execute("CREATE TABLE t (body text) WITH (autovacuum_enabled = off)");
        databases.add(database);
        return database;
    }

    /** A row makes about one kilobyte of WAL. */
    private static String insert(int rows) {
        return "INSERT INTO t SELECT repeat('x', 950) FROM generate_series(1, " + rows + ")";
    }

    private void repeat(String name, Step step) {
        clients.execute(() -> {
            try {
                while (!clients.isShutdown()) {
                    outcomes.merge(name + ": " + outcome(step), 1, Integer::sum);
                    Thread.sleep(PAUSE);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
    }

    private static String outcome(Step step) throws InterruptedException {
        try {
            step.run();
            return "done";
        } catch (SQLException e) {
            return String.valueOf(e.getSQLState());
        } catch (IOException e) {
            return e.toString();
        }
    }

    /** A statement that still runs ends with the platform. */
    @Override
    public void close() throws SQLException {
        clients.shutdownNow();
        for (Connection connection : held) {
            connection.close();
        }
    }
}
