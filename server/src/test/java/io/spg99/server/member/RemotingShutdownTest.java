package io.spg99.server.member;

import com.typesafe.config.ConfigFactory;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.server.settings.NodeRole;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** A stream stalls by chance, in about one of twenty terminations, so only {@code -Plong} is sure to meet one. */
@Slow.Cluster
class RemotingShutdownTest {

    /** All members share the cores of one JVM, and none may be removed for being late. */
    @RegisterExtension
    final TestMembers members = new TestMembers(
            ConfigFactory.parseString("pekko.cluster.failure-detector.acceptable-heartbeat-pause = 20s"));

    @Test
    void givenMembersWithTls_whenSeveralLeaveAtOnce_thenEachActorSystemTerminates(@TempDir Path directory)
            throws IOException {
        TlsIdentity identity = PlatformPki.open(directory, Clock.systemUTC()).internal(TlsIdentity.MEMBER);
        join(1, NodeRole.CONTROL, identity);
        join(3, NodeRole.CONTROL, identity);

        for (int round = 0; round < Rounds.of(2, 30); round++) {
            members.end(join(3, NodeRole.GATEWAY, identity));
        }
    }

    private List<ActorSystem<Void>> join(int count, NodeRole role, TlsIdentity identity) {
        List<ActorSystem<Void>> systems = Stream.generate(
                        () -> members.<Void>begin(role, Behaviors.empty(), Optional.of(identity)))
                .limit(count)
                .toList();
        systems.forEach(TestMembers::awaitUp);
        return systems;
    }
}
