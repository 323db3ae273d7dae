package io.spg99.cluster.node;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.typesafe.config.ConfigFactory;
import io.spg99.cluster.pki.PlatformPki;
import io.spg99.storage.tls.TlsIdentity;
import io.spg99.testing.rules.Rounds;
import io.spg99.testing.rules.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A stream stalls by chance, in about one of twenty terminations, so only {@code -Plong} is sure to meet one. */
@Slow
class RemotingShutdownTest {

    private static final String HOST = "127.0.0.1";
    private static final Duration LIMIT = Duration.ofMinutes(1);

    private final List<ActorSystem<Void>> controls = new ArrayList<>();

    @AfterEach
    void stop() {
        terminate(controls);
    }

    @Test
    void givenMembersWithTls_whenSeveralLeaveAtOnce_thenEachActorSystemTerminates(@TempDir Path directory)
            throws IOException {
        TlsIdentity identity = PlatformPki.open(directory, Clock.systemUTC()).internal(TlsIdentity.MEMBER);
        controls.addAll(join(1, Role.CONTROL, List.of(), identity));
        List<String> seeds =
                List.of(HOST + ":" + controls.getFirst().address().getPort().orElseThrow());
        controls.addAll(join(3, Role.CONTROL, seeds, identity));

        for (int round = 0; round < Rounds.of(2, 30); round++) {
            terminate(join(3, Role.GATEWAY, seeds, identity));
        }
    }

    private static List<ActorSystem<Void>> join(int count, Role role, List<String> seeds, TlsIdentity identity) {
        MemberSettings settings = new MemberSettings(
                Set.of(role),
                HOST,
                HOST,
                0,
                seeds,
                Optional.of(identity),
                // All members share the cores of one JVM, and none may be removed for being late.
                ConfigFactory.parseString("pekko.cluster.failure-detector.acceptable-heartbeat-pause = 20s"));
        List<ActorSystem<Void>> systems = Stream.generate(
                        () -> Membership.<Void>begin(settings, Behaviors.empty(), Map.of()))
                .limit(count)
                .toList();
        for (ActorSystem<Void> system : systems) {
            Awaitility.await("the member is up")
                    .atMost(LIMIT)
                    .until(() -> Cluster.get(system).selfMember().status().equals(MemberStatus.up()));
        }
        return systems;
    }

    private static void terminate(List<ActorSystem<Void>> systems) {
        systems.forEach(ActorSystem::terminate);
        for (ActorSystem<Void> system : systems) {
            assertDoesNotThrow(
                    () -> system.getWhenTerminated().toCompletableFuture().get(LIMIT.toSeconds(), TimeUnit.SECONDS));
        }
    }
}
