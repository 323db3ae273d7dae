package io.spg99.server.member;

import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.spg99.server.settings.NodeRole;
import io.spg99.testrules.Slow;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.event.EventStream;
import org.apache.pekko.remote.DefaultFailureDetectorRegistry;
import org.apache.pekko.remote.FailureDetector;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Slow.Cluster
class LostDevTest {

    private static final Config WITHOUT_DOWNING = ConfigFactory.parseMap(Map.of(
            "pekko.cluster.downing-provider-class", "",
            "pekko.cluster.failure-detector.implementation-class", ManualDetector.class.getName(),
            "pekko.coordinated-shutdown.run-by-actor-system-terminate", "off"));

    /** Reports a member only when the test says so. */
    public static final class ManualDetector implements FailureDetector {

        private volatile boolean available = true;

        /** Pekko requires these parameters. */
        public ManualDetector(Config unusedConfig, EventStream unusedEvents) {}

        @Override
        public boolean isAvailable() {
            return available;
        }

        @Override
        public boolean isMonitoring() {
            return true;
        }

        @Override
        public void heartbeat() {}
    }

    @RegisterExtension
    final TestMembers members = new TestMembers(WITHOUT_DOWNING);

    @Test
    void givenAnotherMembersReportAboutTheComputeNode_thenTheGuestStaysUntilItMissesTheHeartbeatsItself() {
        ActorSystem<?> compute = members.join(NodeRole.COMPUTE, Behaviors.empty());
        ActorSystem<?> other = members.join(NodeRole.GATEWAY, Behaviors.empty());
        ActorSystem<?> guest = members.join(NodeRole.SAFEKEEPER, LostDev.watch());
        CompletableFuture<?> ended = guest.getWhenTerminated().toCompletableFuture();

        report(other, compute);
        Awaitility.await("the guest has the report")
                .until(() -> !Cluster.get(guest).state().getUnreachable().isEmpty());

        assertThrows(TimeoutException.class, () -> ended.get(LostDev.LONELY_LIMIT.toSeconds() + 3, TimeUnit.SECONDS));
        report(guest, compute);
        assertDoesNotThrow(() -> ended.get(HANG_SECONDS, TimeUnit.SECONDS));
    }

    private static void report(ActorSystem<?> observer, ActorSystem<?> subject) {
        var detectors =
                (DefaultFailureDetectorRegistry<Address>) Cluster.get(observer).failureDetector();
        Awaitility.await("the first heartbeat").until(() -> detectors.isMonitoring(subject.address()));
        ((ManualDetector) detectors.failureDetector(subject.address()).get()).available = false;
    }
}
