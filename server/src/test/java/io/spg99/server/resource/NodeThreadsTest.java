package io.spg99.server.resource;

import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.server.settings.NodeRole;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class NodeThreadsTest {

    /** Three steps each of a hundred servers. */
    private static final int HANGING = 300;

    private final NodeThreads threads = new NodeThreads();
    private final CompletableFuture<Boolean> thawed = new CompletableFuture<>();

    @AfterEach
    void thaw() {
        thawed.complete(true);
        threads.close();
    }

    @Test
    void givenServersThatHang_thenAnotherServerAndTheNodeHaveThreads() throws Exception {
        hang(threads.servers());

        assertRuns(threads.servers());
        assertRuns(threads.common());
        assertRuns(threads.of(NodeRole.COMPUTE));
    }

    @Test
    void givenRolesWhoseRequestsHang_thenServersTheNodeAndAnotherRoleHaveThreads() throws Exception {
        hang(threads.of(NodeRole.COMPUTE));
        hang(threads.of(NodeRole.PAGESERVER));

        assertRuns(threads.servers());
        assertRuns(threads.common());
        assertRuns(threads.of(NodeRole.CONTROL));
    }

    private void hang(ExecutorService pool) {
        for (int i = 0; i < HANGING; i++) {
            pool.execute(thawed::join);
        }
    }

    private static void assertRuns(ExecutorService pool) throws Exception {
        assertEquals("done", pool.submit(() -> "done").get(HANG_SECONDS, TimeUnit.SECONDS));
    }
}
