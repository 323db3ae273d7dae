package io.spg99.server.system;

import static io.spg99.server.system.SystemFixtures.systemTimeline;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.replication.CommitFence;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RecoveryWatchTest {

    private static final TimelineId PLATFORM = new TimelineId("a".repeat(32));

    private static final Duration VALIDITY = Duration.ofMillis(500);

    private final ActorTestKit compute = node();
    private final ActorTestKit gateway = node();

    private static ActorTestKit node() {
        return ActorTestKit.create("watch", ConfigFactory.parseString("""
                pekko.actor.provider = cluster
                pekko.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
                pekko.cluster.jmx.enabled = off
                """));
    }

    @AfterEach
    void stop() {
        gateway.shutdownTestKit();
        compute.shutdownTestKit();
    }

    private CompletableFuture<Void> watch(ActorTestKit node, Optional<SystemTimeline> bucket) {
        CompletableFuture<Void> superseded = new CompletableFuture<>();
        Cluster.get(node.system()).manager().tell(Join.create(compute.system().address()));
        node.spawn(RecoveryWatch.fencing(
                RecoveryWatch.newFence(),
                bucket,
                Duration.ofMillis(10),
                ForkJoinPool.commonPool(),
                () -> superseded.complete(null),
                () -> {}));
        return superseded;
    }

    @Test
    void anOutageStopsNoNode_andARecoveryAlsoStopsThoseWithoutTheBucket(@TempDir Path directory) throws Exception {
        CountDownLatch requests = new CountDownLatch(6);
        ObjectStore bucket = new ForwardingObjectStore(new LocalObjectStore(directory)) {
            @Override
            public boolean exists(String key) throws IOException {
                requests.countDown();
                if (requests.getCount() > 3) {
                    throw new IOException("the bucket is away");
                }
                return super.exists(key);
            }
        };
        CompletableFuture<Void> reader = watch(compute, Optional.of(systemTimeline(bucket, PLATFORM)));
        CompletableFuture<Void> other = watch(gateway, Optional.empty());
        assertTrue(requests.await(HANG_SECONDS, TimeUnit.SECONDS));
        assertFalse(reader.isDone() || other.isDone());

        bucket.putIfAbsent("system/" + PLATFORM + "/recoveries/000000001/begin", new byte[1]);

        CompletableFuture.allOf(reader, other).get(HANG_SECONDS, TimeUnit.SECONDS);
    }

    /** Returns a fence that has already closed, as that of a node which was frozen. */
    private static CommitFence closedFence() {
        CommitFence fence = new CommitFence(VALIDITY);
        Awaitility.await().until(() -> !fence.isOpen());
        return fence;
    }

    private void renew(CommitFence fence, Optional<SystemTimeline> bucket, Executor blocking, Runnable onSuperseded) {
        compute.spawn(RecoveryWatch.fencing(fence, bucket, Duration.ofMillis(100), blocking, onSuperseded, () -> {}));
    }

    @Test
    void aNodeWithoutTheBucketOpensItsFence() {
        CommitFence fence = closedFence();

        renew(fence, Optional.empty(), Runnable::run, () -> {});

        Awaitility.await().until(fence::isOpen);
    }

    @Test
    void aBucketThatHangsKeepsTheFenceOpen_untilALateAnswerShowsARecovery(@TempDir Path directory) throws Exception {
        ObjectStore bucket = new LocalObjectStore(directory);
        bucket.putIfAbsent("system/" + PLATFORM + "/recoveries/000000001/begin", new byte[1]);
        Queue<Runnable> requests = new ConcurrentLinkedQueue<>();
        CompletableFuture<Void> superseded = new CompletableFuture<>();
        CommitFence fence = closedFence();
        renew(fence, Optional.of(systemTimeline(bucket, PLATFORM)), requests::add, () -> superseded.complete(null));
        Awaitility.await().until(() -> requests.size() >= 3);
        long lastRequest = System.nanoTime();

        Awaitility.await().until(() -> System.nanoTime() - lastRequest > VALIDITY.toNanos() && fence.isOpen());
        assertEquals(3, requests.size());

        requests.remove().run();

        superseded.get(HANG_SECONDS, TimeUnit.SECONDS);
        Awaitility.await().until(() -> !fence.isOpen());
    }

    @Test
    void anAnswerFromBeforeAFreezeDoesNotOpenTheFence() {
        long began = System.nanoTime();
        CommitFence fence = closedFence();

        fence.renew(began);

        assertFalse(fence.isOpen());
    }
}
