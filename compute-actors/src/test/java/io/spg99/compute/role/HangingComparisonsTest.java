package io.spg99.compute.role;

import static io.spg99.testrules.WaitLimits.HANG;
import static java.util.stream.Collectors.toMap;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.postgres.OsUser;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HangingComparisonsTest {

    /** This is more than a node compares at once. */
    private static final int SERVERS = 6;

    @Test
    void givenServersThatAnswerNoLogin_thenTheNextOnesAreAskedBeforeTheFirstIsGivenUp(@TempDir Path directory)
            throws IOException {
        Path socket = directory.resolve("s");
        VersionOnly catalog = new VersionOnly();
        SharedRoles node = new SharedRoles(OsUser.forPostgres(), work -> new Thread(work).start());
        node.use(catalog);
        for (int i = 0; i < SERVERS; i++) {
            ServerRoles roles = node.open(new SharedRoles.Server("db" + i, "tenant", "timeline", directory, () -> {}));
            Awaitility.await().until(() -> roles.serveIfCurrent(socket));
        }
        List<SocketChannel> logins = new ArrayList<>();
        try (ServerSocketChannel silent = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            silent.bind(UnixDomainSocketAddress.of(socket));
            catalog.version = "1";

            node.refresh("tenant");

            while (logins.size() < SERVERS) {
                logins.add(assertTimeoutPreemptively(HANG, silent::accept));
            }
            for (SocketChannel login : logins) {
                login.configureBlocking(false);
                login.read(ByteBuffer.allocate(8192));
                assertTrue(login.read(ByteBuffer.allocate(8192)) >= 0, "the agent still waits for this login");
            }
        } finally {
            for (SocketChannel login : logins) {
                login.close();
            }
        }
    }

    /** No comparison gets beyond its login, so only the status is needed. */
    private static final class VersionOnly implements RoleCatalog {

        volatile String version = "";

        @Override
        public CompletionStage<Map<String, Status>> status(Collection<String> databaseIds) {
            Status status = new Status(SharingLevel.NOTHING, false, false, version, "", "", Optional.empty(), false);
            return CompletableFuture.completedStage(databaseIds.stream().collect(toMap(id -> id, id -> status)));
        }

        @Override
        public CompletionStage<Optional<Wanted>> wanted(String databaseId) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletionStage<Set<String>> known(Collection<String> roleIds) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletionStage<?> change(String databaseId, Changes changes) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletionStage<?> applied(String databaseId, Applied applied) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletionStage<?> replaced(String databaseId, Collection<Long> outdatedLogins) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletionStage<?> announce(String tenantUser) {
            throw new UnsupportedOperationException();
        }
    }
}
