package io.spg99.server.dev;

import static io.spg99.server.member.NodeFixtures.memberSettings;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.spg99.base.file.FileTree;
import io.spg99.base.input.UserError;
import io.spg99.base.time.ClusterClock;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.server.member.NodeFixtures;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.NodeSettings;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.testrules.Slow;
import io.spg99.testrules.Waits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs a Safekeeper as the guest of a member that stands for {@code spg99 dev}. */
@Slow.Cluster
class GuestNodeTest {

    private static final String HOST = "127.0.0.1";

    /** These settings name no bucket, which must not matter to a Safekeeper. */
    private static final Config SETTINGS = ConfigFactory.parseString("""
            spg99.object-storage.kind = s3
            pekko.cluster.failure-detector.acceptable-heartbeat-pause = 30s
            """);

    private final ActorSystem<Void> dev = NodeFixtures.beginMember(
            memberSettings(Set.of(NodeRole.COMPUTE), HOST, 0, List.of(), SETTINGS), Behaviors.empty(), Map.of());
    private final List<String> said = new CopyOnWriteArrayList<>();

    @TempDir
    private Path directory;

    @AfterEach
    void stop() {
        System.clearProperty("spg99.log.dir");
        dev.terminate();
        Waits.get(dev.getWhenTerminated());
    }

    private FutureTask<?> startGuest(Path pki) {
        String seed = HOST + ":" + dev.address().getPort().orElseThrow();
        GuestNode guest = new GuestNode(
                "Safekeeper sk1",
                memberSettings(Set.of(NodeRole.SAFEKEEPER), HOST, 0, List.of(seed), SETTINGS),
                new NodeSettings.Guest(pki.resolveSibling("objects"), false),
                List.of("sk1"),
                0,
                pki,
                said::add);
        FutureTask<?> running = new FutureTask<>(() -> {
            guest.run(GuestDirectory.ofSafekeeper(directory.resolve("sk1"), new SafekeeperId("sk1")));
            return guest;
        });
        Thread.ofPlatform().daemon().start(running);
        return running;
    }

    @Test
    void givenADevWhoseDirectoryWasDeleted_thenItsGuestEnds_andCreatesNoAuthorityThere() throws IOException {
        Path data = directory.resolve("dev");
        Path pki = data.resolve("pki");
        PlatformPki.open(pki, ClusterClock.CLOCK);
        FutureTask<?> guest = startGuest(pki);
        Waits.await("the guest's start", () -> guest.isDone() || said.contains("Safekeeper sk1 is ready."));
        assertFalse(guest.isDone(), () -> guest.exceptionNow().toString());

        FileTree.delete(data);
        dev.terminate();

        Waits.await("the guest's next start", () -> guest.isDone() || Files.exists(data));
        assertFalse(Files.exists(data));
        String message = assertInstanceOf(UserError.class, guest.exceptionNow()).toString();
        assertTrue(message.contains("holds no certificate authority"), message);
    }
}
