package io.spg99.cluster.node;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.spg99.testing.rules.Slow;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.event.EventStream;
import org.apache.pekko.remote.DefaultFailureDetectorRegistry;
import org.apache.pekko.remote.FailureDetector;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

@Slow
class PartMemberTest {

    private static final String HOST = "127.0.0.1";
    private static final Duration LIMIT = Duration.ofMinutes(1);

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

    private static final class NoListener implements PartMember.Listener {

        @Override
        public void joined() {}

        @Override
        public void failed() {}
    }

    private final List<ActorSystem<?>> systems = new ArrayList<>();

    @AfterEach
    void stop() {
        systems.forEach(ActorSystem::terminate);
        systems.forEach(
                system -> system.getWhenTerminated().toCompletableFuture().join());
    }

    @Test
    void givenAnotherMembersReportAboutTheComputeNode_thenThePartStaysUntilItMissesTheHeartbeatsItself() {
        ActorSystem<?> compute = join(Role.COMPUTE, Behaviors.empty());
        ActorSystem<?> other = join(Role.GATEWAY, Behaviors.empty());
        ActorSystem<?> part = join(Role.SAFEKEEPER, PartMember.create("sk1", Behaviors.empty(), new NoListener()));
        CompletableFuture<?> ended = part.getWhenTerminated().toCompletableFuture();

        report(other, compute);
        Awaitility.await("the part has the report")
                .atMost(LIMIT)
                .until(() -> !Cluster.get(part).state().getUnreachable().isEmpty());

        assertThrows(
                TimeoutException.class, () -> ended.get(PartMember.LONELY_LIMIT.toSeconds() + 3, TimeUnit.SECONDS));
        report(part, compute);
        assertDoesNotThrow(() -> ended.get(LIMIT.toSeconds(), TimeUnit.SECONDS));
    }

    private static void report(ActorSystem<?> observer, ActorSystem<?> subject) {
        var detectors =
                (DefaultFailureDetectorRegistry<Address>) Cluster.get(observer).failureDetector();
        Awaitility.await("the first heartbeat").atMost(LIMIT).until(() -> detectors.isMonitoring(subject.address()));
        ((ManualDetector) detectors.failureDetector(subject.address()).get()).available = false;
    }

    private ActorSystem<?> join(Role role, Behavior<?> guardian) {
        List<String> seeds = systems.stream()
                .limit(1)
                .map(first -> HOST + ":" + first.address().getPort().orElseThrow())
                .toList();
        ActorSystem<?> system = Membership.begin(
                new MemberSettings(Set.of(role), HOST, HOST, 0, seeds, Optional.empty(), WITHOUT_DOWNING),
                guardian,
                Map.of());
        systems.add(system);
        Awaitility.await("the member is up")
                .atMost(LIMIT)
                .until(() -> Cluster.get(system).selfMember().status().equals(MemberStatus.up()));
        return system;
    }
}
