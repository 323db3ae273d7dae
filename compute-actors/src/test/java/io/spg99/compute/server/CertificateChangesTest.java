package io.spg99.compute.server;

import static io.spg99.compute.testing.TestClients.ask;
import static io.spg99.compute.testing.TestClients.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.tls.TlsIdentity;
import io.spg99.compute.generation.TestDatabase;
import io.spg99.compute.testing.TestClients;
import io.spg99.storage.safekeeper.WriterAddress;
import io.spg99.testsupport.TestCa;
import io.spg99.testsupport.TestServers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** PostgreSQL servers follow the node's certificate files without a restart. */
class CertificateChangesTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create();

    @Test
    void givenRunningAndSpareServer_whenTheCaChangesAndACertificateIsRevoked_thenBothFollow() throws Exception {
        TestDatabase database = new TestDatabase(KIT);
        TlsIdentity old = database.platform.compute();
        Path directory = database.platform.directory("pki");
        database.identity = TestCa.copy(old, directory);
        database.safekeeperIdentity = TestCa.copy(database.safekeeperIdentity, directory);
        ComputeNode node = database.node();
        TestDatabase.Run first = database.start(2, node);
        WriterAddress writer = first.configured().writer();
        node.requireServerStarts(database.image);
        Optional<Long> spare = node.provisioner()
                .spares()
                .waiting(TestServers.shared().binaries().major());

        TestCa next = new TestCa(database.platform.directory("next"), "next CA");
        TlsIdentity removed = TestCa.copy(next.issue(TlsIdentity.GATEWAY), database.platform.directory("removed"));
        TlsIdentity kept = next.issue(TlsIdentity.GATEWAY);
        TlsIdentity renewed = next.issue(TlsIdentity.COMPUTE);
        try (Connection open = database.connect(writer)) {
            TestCa.copy(renewed, directory);
            Files.writeString(database.identity.ca(), Files.readString(old.ca()) + Files.readString(renewed.ca()));
            // This client trusts only the new CA, so it also proves that the server shows its new certificate.
            Awaitility.await().until(() -> login(writer, removed), "ok"::equals);

            TestCa.revoke(removed, database.identity);
            Awaitility.await().until(() -> login(writer, removed), "28000"::equals);
            assertEquals("ok", login(writer, kept));
            run(open, "CREATE TABLE t (n int)");
            assertEquals("on", ask(open, "SHOW synchronous_commit"));
        }
        assertTrue(first.stop().orderly());

        TestDatabase.Run second = database.start(3, node);
        WriterAddress again = second.configured().writer();
        assertEquals(
                spare, TestDatabase.postmaster(database.run.resolve(database.id).resolve("3")));
        assertEquals("ok", login(again, kept));
        assertEquals("28000", login(again, removed));
        assertTrue(second.stop().orderly());
    }

    private static String login(WriterAddress writer, TlsIdentity client) {
        try {
            TestClients.connect(writer, client, "app", "tnt_test").close();
            return "ok";
        } catch (SQLException e) {
            return e.getSQLState();
        }
    }
}
