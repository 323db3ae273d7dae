package io.spg99.gateway.server;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.spg99.gateway.login.PoolMode;
import io.spg99.testrules.Waits;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterLinkTest {

    /** After an actor's failure, the holder of the leases can end before the node's shutdown tells it to leave. */
    @Test
    void givenActorsThatHaveEnded_thenLeavingDoesNotWaitForThem(@TempDir Path directory) throws IOException {
        ActorTestKit actors = ActorTestKit.create();
        GatewayServer server = Waits.get(GatewayServer.start(
                actors.system(),
                GatewayFixture.settings(GatewayCertificates.issue(directory), ""),
                GatewayFixture.oneTenant(PoolMode.TRANSACTION),
                (_, _) -> {},
                new SimpleMeterRegistry()));
        try {
            actors.shutdownTestKit();

            assertTrue(server.leaveCluster().toCompletableFuture().isDone());
        } finally {
            Waits.get(server.stop(Duration.ZERO));
        }
    }
}
