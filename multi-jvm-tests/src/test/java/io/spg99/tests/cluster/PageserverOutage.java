package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.client.HttpProbe;
import io.spg99.harness.client.Metrics;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.pageserver.ReceptionistPageservers;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.ledger.Ledger;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import org.awaitility.Awaitility;

/**
 * The machine with a database's Pageserver freezes and is cut off, while a writer on another machine reads cold tables.
 * The faults are shorter than the cluster needs to notice them, so the writer keeps asking the lost Pageserver.
 */
final class PageserverOutage {

    private final ThreeMachines cluster;
    private String database = "";
    private int pageserver;
    private int writer;

    PageserverOutage(ThreeMachines cluster) {
        this.cluster = cluster;
    }

    private interface MachineAction {
        void on(int machine) throws IOException;
    }

    void survive() throws Exception {
        assumeTrue(cluster.hasBucket(), "minio is not installed, and a directory has no page service");
        // The system database stays out of the faults, because a login would wait for it until the cluster notices
        // them.
        int gateway = cluster.systemDatabasesMachine();
        ColdTables cold = wakeApartFromItsPageserver(gateway);
        try (Ledger ledger = cluster.ledger(database, gateway)) {
            ledger.createTable();
            ledger.start(2);
            ledger.awaitProgress(10);

            readDuring(cold, ledger, cluster::freeze, cluster::thaw);
            readDuring(cold, ledger, cluster::cut, cluster::heal);

            awaitPageService(cold);
            ledger.stop();
            ledger.verify();
            assertEquals(Map.of(), ledger.failures());
        }
        cluster.purge(database);
    }

    /** A sleeping database may move, so its writer's machine is known only after the wake. */
    private ColdTables wakeApartFromItsPageserver(int gateway) throws SQLException {
        JsonNode login = cluster.dsn().json();
        for (int attempt = 1; ; attempt++) {
            database = "pages" + attempt;
            cluster.createDatabase(database);
            TimelineId timeline = new TimelineId(cluster.api(1)
                    .database(ThreeMachines.TENANT, database)
                    .path("timeline_id")
                    .asText());
            pageserver = Collections.max(ThreeMachines.ALL, Comparator.comparingLong(one -> rank(one, timeline)));
            if (pageserver != gateway) {
                ColdTables cold = new ColdTables(
                        cluster.jdbcUrl(database, gateway),
                        login.path("user").asText(),
                        login.path("password").asText());
                cold.create();
                cluster.api(1).stop(ThreeMachines.TENANT, database);
                cluster.api(1).awaitSnapshot(ThreeMachines.TENANT, database, WaitLimits.HANG);
                cold.readNext();
                writer = cluster.writersMachine(1, database);
                if (writer != pageserver) {
                    return cold;
                }
            }
            cluster.purge(database);
        }
    }

    private long rank(int machine, TimelineId timeline) {
        return ReceptionistPageservers.rank(
                "pekko://spg99@" + cluster.address(machine) + ":17355/system/pageserver", timeline);
    }

    private void readDuring(ColdTables cold, Ledger ledger, MachineAction fault, MachineAction repair)
            throws Exception {
        awaitPageService(cold);
        long before = pageReads("source=bucket");
        fault.on(pageserver);
        try {
            cold.readNext();
            cold.readNext();
            ledger.awaitProgress(5);
        } finally {
            repair.on(pageserver);
        }
        assertTrue(pageReads("source=bucket") > before, "the lost Pageserver has owned the timeline");
        cluster.awaitHealth();
    }

    /** The Pageserver is on another machine, so a read that it answers has crossed the network with TLS. */
    private void awaitPageService(ColdTables cold) throws IOException {
        long before = pageReads("source=pageserver");
        Awaitility.await("a Pageserver serves pages")
                .atMost(WaitLimits.HANG)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> {
                    cold.readNext();
                    return pageReads("source=pageserver") > before;
                });
    }

    private long pageReads(String label) throws IOException {
        return (long) new Metrics(HttpProbe.text(cluster.statusPort(writer, "/metrics")))
                .sum("spg99_page_reads_seconds_count", label);
    }
}
