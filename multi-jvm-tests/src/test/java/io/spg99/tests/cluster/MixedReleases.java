package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.base.tls.TlsIdentity;
import io.spg99.harness.MachineCluster;
import io.spg99.harness.client.ApiClient;
import io.spg99.tests.ledger.Ledger;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.InstalledTools;
import io.spg99.tests.support.StockBuilds;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** One machine gets the previous release and then this build again, while clients use its Gateway and another one. */
final class MixedReleases {

    private static final int MACHINE = 2;

    /** The two clients of a ledger and its auditor. A Gateway that stops disconnects each of them once. */
    private static final int SESSIONS = 3;

    private final ThreeMachines cluster;

    MixedReleases(ThreeMachines cluster) {
        this.cluster = cluster;
    }

    private interface Installation {
        void run() throws IOException;
    }

    void goBackAndForth() throws Exception {
        assumeTrue(StockBuilds.TESTED == 17, "earlier releases cannot join a cluster that has databases on 18");
        String previous = InstalledTools.previousRelease();
        Path certificate = cluster.data(MACHINE).resolve("pki").resolve(TlsIdentity.MEMBER + ".crt");
        restart("back", () -> cluster.terminal(MACHINE).installForOneStart(previous));
        restart("forth", () -> {
            cluster.terminal(MACHINE).install(Optional.empty());
            MachineCluster.age(cluster.data(1), cluster.data(MACHINE));
            RenewalOfCertificates.assertDue(certificate);
        });
        RenewalOfCertificates.await(certificate);

        ApiClient.Answer made = cluster.api(3)
                .post(
                        "/v2/tenants/" + ThreeMachines.TENANT + "/dbs",
                        "{\"name\": \"upgraded_copy\", \"from\": {\"database\": \"back\"}}");
        assertEquals(201, made.status(), made::toString);
        String transfers = "SELECT count(*) FROM ledger";
        assertEquals(number("back", transfers), number("upgraded_copy", transfers));
        List.of("upgraded_copy", "back", "back_elsewhere", "forth", "forth_elsewhere")
                .forEach(cluster::purge);
    }

    private void restart(String database, Installation installation) throws Exception {
        try (Ledger here = cluster.startLedger(database, MACHINE, 3);
                Ledger elsewhere = cluster.startLedger(database + "_elsewhere", 1)) {
            assertEquals(Map.of(), here.failures());
            cluster.stop(MACHINE);
            installation.run();
            cluster.start(MACHINE);
            cluster.awaitAllReady();
            assertEquals(
                    3,
                    number(database, "SELECT count(DISTINCT application_name) FROM pg_stat_replication"),
                    "the next Safekeeper may go");
            // This client reads through the Gateway of the release that was installed.
            try (Connection client = cluster.connect(database, MACHINE)) {
                assertTrue(FirstColumn.number(client, "SELECT count(*) FROM ledger") > 0);
            }
            for (Ledger ledger : List.of(here, elsewhere)) {
                ledger.awaitProgress(20);
                ledger.stop();
                ledger.verify();
            }
            assertEquals(Map.of(), elsewhere.failures());
            Map<String, Integer> failures = here.failures();
            assertTrue(Set.of(Upgrade.GOING).containsAll(failures.keySet()), failures::toString);
            assertTrue(failures.getOrDefault(Upgrade.GOING, 0) <= SESSIONS, failures::toString);
        }
    }

    private long number(String database, String query) throws SQLException {
        try (Connection client = cluster.connect(database, 1)) {
            return FirstColumn.number(client, query);
        }
    }
}
