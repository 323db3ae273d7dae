package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.harness.client.PrintedDsn;
import io.spg99.tests.ledger.Ledger;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.SSLException;

/** The commands of docs/operations/rotating-keys.md, while clients work. */
final class RotationOfKeys {

    private final ThreeMachines cluster;

    RotationOfKeys(ThreeMachines cluster) {
        this.cluster = cluster;
    }

    void rotate() throws Exception {
        String oldCaKey = onAllMachines("pki/ca.key");
        String oldMasterKey = onAllMachines("secrets/master.key");
        Path oldCa = Files.copy(cluster.authority(), cluster.home(1).resolve("old-ca.crt"));
        try (Ledger one = cluster.startLedger("rotated1", 1);
                Ledger other = cluster.startLedger("rotated2", 2)) {
            for (TypedCommand command : TypedCommand.below("rotating-keys.md", "## Rotate the CA and the master key")) {
                cluster.type(command);
                if (command.line().contains("--save ca.crt")) {
                    cluster.trust(
                            ThreeMachines.PLATFORM,
                            cluster.home(command.machine()).resolve("ca.crt"));
                }
                assertNewClientsAreServed();
                one.awaitProgress(5);
                other.awaitProgress(5);
            }
            cluster.finish(one, "rotated1");
            cluster.finish(other, "rotated2");
            assertEquals(Map.of(), one.failures());
            assertEquals(Map.of(), other.failures());
        }
        // A failed assertEquals would print the keys.
        assertFalse(oldCaKey.equals(onAllMachines("pki/ca.key")), "the CA has its old key");
        assertFalse(oldMasterKey.equals(onAllMachines("secrets/master.key")), "the master key is the old one");
        PrintedDsn outdated = new PrintedDsn(cluster.dsn().json(), oldCa);
        SQLException refused = assertThrows(SQLException.class, () -> outdated.query(cluster.address(2), "SELECT 42"));
        assertTrue(refused.getCause() instanceof SSLException, refused::toString);
    }

    /** A wake makes new connections between all roles, and a login decrypts the tenant's password. */
    private void assertNewClientsAreServed() throws SQLException {
        cluster.api(2).stop(ThreeMachines.TENANT, "shop");
        for (int machine : ThreeMachines.ALL) {
            assertEquals("42", cluster.dsn().query(cluster.address(machine), "SELECT 42"));
            assertEquals(
                    cluster.dsn().json().path("password"),
                    cluster.api(machine)
                            .get("/v2/tenants/acme/credentials")
                            .body()
                            .path("pg_password"));
        }
    }

    private String onAllMachines(String file) throws IOException {
        Set<String> contents = new HashSet<>();
        for (int machine : ThreeMachines.ALL) {
            contents.add(Files.readString(cluster.data(machine).resolve(file)));
        }
        assertEquals(1, contents.size(), "the machines differ in " + file);
        return contents.iterator().next();
    }
}
