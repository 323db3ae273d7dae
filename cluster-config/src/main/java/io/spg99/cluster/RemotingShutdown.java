package io.spg99.cluster;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.remote.RemoteActorRefProvider;
import org.apache.pekko.remote.artery.ArteryTransport;
import org.slf4j.LoggerFactory;

/**
 * Limits the time that an ActorSystem waits for its remoting streams when it terminates.
 *
 * <p>Pekko 1.7 waits for them without a limit, and an outbound stream over TLS sometimes never completes. The
 * ActorSystem then keeps its port, so a node that the cluster has removed could rejoin only in a new process, and its
 * Gateway would lose all clients. Pekko has no public way to abort these streams. A version that has the setting
 * {@code shutdown-streams-timeout} makes this class unnecessary.
 */
public final class RemotingShutdown {

    /** This is longer than Pekko's {@code shutdown-flush-timeout}, in which the last messages are delivered. */
    private static final Duration GRACE = Duration.ofMillis(1500);

    private RemotingShutdown() {}

    public static void limit(ActorSystem<?> system) {
        CoordinatedShutdown.get(system)
                .addTask(CoordinatedShutdown.PhaseBeforeActorSystemTerminate(), "limit-remoting-shutdown", () -> {
                    // The system's own scheduler and dispatchers are about to stop.
                    Thread.ofPlatform().daemon().name("remoting-shutdown").start(() -> abortStalledStreams(system));
                    return CompletableFuture.completedFuture(Done.getInstance());
                });
    }

    private static void abortStalledStreams(ActorSystem<?> system) {
        CountDownLatch terminated = new CountDownLatch(1);
        system.getWhenTerminated().thenRun(terminated::countDown);
        RemoteActorRefProvider provider =
                (RemoteActorRefProvider) ((ExtendedActorSystem) system.classicSystem()).provider();
        ArteryTransport transport = (ArteryTransport) provider.transport();
        try {
            // Remoting begins to shut down only after the actors have stopped, and gets its full time from then on.
            boolean hadItsTime = false;
            while (!terminated.await(GRACE.toMillis(), TimeUnit.MILLISECONDS)) {
                if (hadItsTime) {
                    LoggerFactory.getLogger(RemotingShutdown.class)
                            .info("connections to other nodes did not close in time, and are aborted");
                    transport.materializer().shutdown();
                    transport.controlMaterializer().shutdown();
                    return;
                }
                hadItsTime = transport.isShutdown();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
