package io.spg99.benchmarks.wake;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.benchmarks.measure.RequestTable;
import io.spg99.benchmarks.workload.DatabaseFleet;
import io.spg99.benchmarks.workload.MeasuredDatabase;
import io.spg99.benchmarks.workload.PgBench;
import io.spg99.harness.BucketRequest;
import io.spg99.harness.FarBucket;
import io.spg99.harness.LoopbackCluster;
import io.spg99.harness.client.ApiClient;
import io.spg99.postgres.wal.Lsn;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** Counts the requests to the bucket of an idle, a quiet and a busy database, which are awake at the same time. */
final class AwakeRequests {

    private static final String TENANT = "bench";
    private static final int CLIENTS = 2;

    /** @param rate pgbench's transactions a second */
    private record Awake(String name, String timeline, int rate, PgBench bench) {}

    private final FarBucket bucket;
    private final LoopbackCluster cluster;
    private final ApiClient api;
    private final JsonNode tenant;

    AwakeRequests(FarBucket bucket, LoopbackCluster cluster) {
        this.bucket = bucket;
        this.cluster = cluster;
        this.api = cluster.api();
        this.tenant = DatabaseFleet.created(api.post("/v2/tenants", "{\"name\":\"%s\"}".formatted(TENANT)));
    }

    /** @param busyRate the transactions a second of the busy database */
    void measure(int busyRate, int settleSeconds, int seconds) throws Exception {
        List<Awake> databases = List.of(wake("idle", 0), wake("quiet", 1), wake("busy", busyRate));
        Duration load = Duration.ofSeconds((long) settleSeconds + seconds);
        try (ExecutorService clients = Executors.newCachedThreadPool()) {
            List<Future<?>> loads = new ArrayList<>();
            for (Awake database : databases) {
                if (database.rate() > 0) {
                    loads.add(clients.submit(
                            () -> database.bench().run(CLIENTS, load, List.of("--rate=" + database.rate()))));
                }
            }
            TimeUnit.SECONDS.sleep(settleSeconds);
            count(databases, seconds);
            for (Future<?> ended : loads) {
                ended.get();
            }
        }
    }

    private Awake wake(String name, int rate) throws IOException {
        DatabaseFleet.created(api.post(
                "/v2/tenants/" + TENANT + "/dbs", "{\"name\":\"%s\",\"idle_timeout\":\"never\"}".formatted(name)));
        String user = tenant.path("pg_user").asText();
        Map<String, String> login = PgBench.login(
                cluster.address(1), "6432", user, tenant.path("pg_password").asText(), name);
        login.put("PGSSLMODE", "require");
        PgBench bench = new PgBench(name, login);
        if (rate > 0) {
            bench.fill(1);
        } else {
            bench.initialize("t");
        }
        return new Awake(name, api.database(TENANT, name).path("timeline_id").asText(), rate, bench);
    }

    private void count(List<Awake> databases, int seconds) throws InterruptedException {
        List<Lsn> before = databases.stream().map(this::walEnd).toList();
        long from = System.nanoTime();
        TimeUnit.SECONDS.sleep(seconds);
        long to = System.nanoTime();
        List<Lsn> after = databases.stream().map(this::walEnd).toList();

        RequestTable table = RequestTable.begin("awake databases", to - from);
        List<BucketRequest> rest = new ArrayList<>(bucket.requests(IdleNodes.PREFIX, from, to));
        for (Awake database : databases) {
            table.row(
                    "%s, %d tps".formatted(database.name(), database.rate()),
                    bucket.requests(database.timeline(), from, to));
            rest.removeIf(request -> request.target().contains(database.timeline()));
        }
        table.row("the cluster beside them", rest);
        for (int i = 0; i < databases.size(); i++) {
            System.out.printf(
                    "%s wrote %.0f kB of WAL a minute%n",
                    databases.get(i).name(), after.get(i).minus(before.get(i)) / 1e3 / (seconds / 60.0));
        }
    }

    private Lsn walEnd(Awake database) {
        // The API gives null until a new database has first reported its position.
        JsonNode view =
                api.awaitDatabase(TENANT, database.name(), MeasuredDatabase.LIMIT, json -> json.hasNonNull("wal_lsn"));
        return Lsn.parse(view.path("wal_lsn").asText());
    }
}
