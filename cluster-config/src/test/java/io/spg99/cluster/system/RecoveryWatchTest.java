package io.spg99.cluster.system;

import static io.spg99.testing.rules.Limits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.wal.TimelineId;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RecoveryWatchTest {

    private static final TimelineId PLATFORM = new TimelineId("a".repeat(32));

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
        node.spawn(RecoveryWatch.create(
                bucket, Duration.ofMillis(10), ForkJoinPool.commonPool(), () -> superseded.complete(null)));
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
        CompletableFuture<Void> reader = watch(compute, Optional.of(new SystemTimeline(bucket, PLATFORM)));
        CompletableFuture<Void> other = watch(gateway, Optional.empty());
        assertTrue(requests.await(HANG_SECONDS, TimeUnit.SECONDS));
        assertFalse(reader.isDone() || other.isDone());

        bucket.putIfAbsent("system/" + PLATFORM + "/recoveries/000000001/begin", new byte[1]);

        CompletableFuture.allOf(reader, other).get(HANG_SECONDS, TimeUnit.SECONDS);
    }
}
