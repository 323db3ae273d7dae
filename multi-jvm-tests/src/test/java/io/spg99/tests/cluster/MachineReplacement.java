package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.tls.TlsIdentity;
import io.spg99.storage.replication.IdentitySocketFactory;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.ledger.Ledger;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import javax.net.ssl.SSLSocket;
import org.awaitility.Awaitility;

/** "Replace a machine" of docs/operations/cluster.md. */
final class MachineReplacement {

    private static final int LOST = 3;
    private static final int CLUSTER_PORT = 17355;
    private static final int STAYS_OPEN_MILLIS = 500;

    private final ThreeMachines cluster;

    MachineReplacement(ThreeMachines cluster) {
        this.cluster = cluster;
    }

    void replace() throws Exception {
        try (Ledger asleep = cluster.startLedger("refilled", 1);
                Ledger awake = cluster.startLedger("replaced", 2)) {
            cluster.finish(asleep, "refilled");
            TlsIdentity lost = copyMemberIdentity();
            assertTrue(admits(1, lost), "the certificate works before the removal");
            cluster.kill(LOST);
            cluster.replaceMachine(LOST);
            Awaitility.await("db3 is down").atMost(WaitLimits.HANG).until(() -> state().equals("down"));
            Awaitility.await("the system database runs on another machine")
                    .atMost(WaitLimits.HANG)
                    .until(() -> cluster.api(1).get("/v2/tenants").status() == 200);

            assertFirstTokenIsUsed();
            for (TypedCommand command : TypedCommand.below("cluster.md", "## Replace a machine")) {
                cluster.type(command);
            }
            cluster.awaitReady(LOST);
            Awaitility.await("the new Safekeeper is refilled")
                    .atMost(WaitLimits.HANG)
                    .untilAsserted(() -> assertEquals(
                            "3 of 3 Safekeepers reachable", cluster.api(1).safekeepers()));
            Awaitility.await("db3 is up").atMost(WaitLimits.HANG).until(() -> state().equals("up"));
            for (int machine : ThreeMachines.ALL) {
                Awaitility.await(ThreeMachines.name(machine) + " refuses the certificate of the lost machine")
                        .atMost(WaitLimits.HANG)
                        .until(() -> !admits(machine, lost));
            }
            assertTrue(admits(1, copyMemberIdentity()), "the certificate of the new machine works");

            asleep.verify(cluster.jdbcUrl("refilled", LOST), Long.MAX_VALUE, Long.MAX_VALUE);
            awake.awaitProgress(20);
            cluster.finish(awake, "replaced");
        }
    }

    private String state() {
        return cluster.api(1).get("/v2/nodes").body().findParents("roles").stream()
                .filter(node -> node.path("name").asText().equals(ThreeMachines.name(LOST)))
                .map(node -> node.path("state").asText())
                .reduce((one, other) -> one + ", " + other)
                .orElse("not listed");
    }

    private void assertFirstTokenIsUsed() throws IOException, InterruptedException {
        String said = cluster.terminal(LOST).type("spg99 join --config node.conf --token-file db3.token", 1);
        assertTrue(said.contains("was already used at"), said);
    }

    /** What somebody has who finds the machine's disk. */
    private TlsIdentity copyMemberIdentity() throws IOException {
        Path copy = Files.createTempDirectory(cluster.home(LOST), "pki");
        List<String> names = List.of(
                TlsIdentity.MEMBER + ".crt", TlsIdentity.MEMBER + ".key", TlsIdentity.MEMBER + ".pk8", "ca.crt");
        for (String name : names) {
            Files.copy(cluster.data(LOST).resolve("pki").resolve(name), copy.resolve(name));
        }
        List<Path> files = names.stream().map(copy::resolve).toList();
        return new TlsIdentity(files.get(0), files.get(1), files.get(2), files.get(3));
    }

    /** In TLS 1.3, a client learns only after its handshake that it is refused. A node that admits it stays silent. */
    private boolean admits(int machine, TlsIdentity identity) throws IOException {
        try (SSLSocket socket = (SSLSocket) IdentitySocketFactory.context(identity)
                .getSocketFactory()
                .createSocket(cluster.address(machine), CLUSTER_PORT)) {
            socket.setSoTimeout(WaitLimits.HANG_SECONDS * 1000);
            try {
                socket.startHandshake();
                socket.setSoTimeout(STAYS_OPEN_MILLIS);
                return socket.getInputStream().read() >= 0;
            } catch (SocketTimeoutException e) {
                return true;
            } catch (IOException e) {
                return false;
            }
        }
    }
}
