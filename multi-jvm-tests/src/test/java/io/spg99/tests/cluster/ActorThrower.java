package io.spg99.tests.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.Done;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorRefWithCell;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.actor.Kill;
import org.apache.pekko.actor.typed.internal.AdaptMessage;
import org.awaitility.Awaitility;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Lists the actors of a node in another process, and makes them throw. The node loads this class as an extension of
 * Pekko, so only a node with the tests' class path can have it. The test reaches it through a Unix socket.
 */
public final class ActorThrower extends AbstractExtensionId<ActorThrower.Server> {

    /** A shutdown waits in its first phase, so that one request can reach several actors that each end the node. */
    static final String SETTINGS = """
            pekko.extensions = ["%s"]
            pekko.coordinated-shutdown.phases.before-service-unbind.timeout = 2m
            """.formatted(ActorThrower.class.getName());

    private static final String SOCKET = "actors.sock";
    private static final String KILL = "kill ";

    /** Returns the paths of all actors without {@code /system/}, with each child before its parent. */
    static List<String> list(Path data) throws IOException {
        return request(data, List.of());
    }

    /** Makes these actors throw one after the other, unless they have stopped. */
    static void throwIn(Path data, List<String> actors) throws IOException {
        request(data, actors);
    }

    /** Ends these actors with Pekko's own exception, which no behavior can ignore, and waits until they have stopped. */
    static void kill(Path data, List<String> actors) throws IOException {
        request(data, actors.stream().map(KILL::concat).toList());
    }

    private static List<String> request(Path data, List<String> actors) throws IOException {
        try (SocketChannel node = SocketChannel.open(UnixDomainSocketAddress.of(data.resolve(SOCKET)))) {
            write(node, actors);
            List<String> listed = read(node);
            assertFalse(listed.isEmpty(), "the node has not finished the request");
            return listed;
        }
    }

    private static void write(SocketChannel channel, List<String> lines) throws IOException {
        Channels.newOutputStream(channel).write(String.join("\n", lines).getBytes(UTF_8));
        channel.shutdownOutput();
    }

    private static List<String> read(SocketChannel channel) throws IOException {
        return new String(Channels.newInputStream(channel).readAllBytes(), UTF_8)
                .lines()
                .toList();
    }

    @Override
    public Server createExtension(ExtendedActorSystem system) {
        Server server = new Server(system);
        CoordinatedShutdown.get(system)
                .addTask(CoordinatedShutdown.PhaseBeforeServiceUnbind(), "throwing", () -> server.answered);
        Thread.ofPlatform().daemon().start(server::serve);
        return server;
    }

    /** The part that runs in the node. */
    public static final class Server implements Extension {

        private final ExtendedActorSystem system;
        private volatile CompletableFuture<Done> answered = CompletableFuture.completedFuture(Done.getInstance());

        private Server(ExtendedActorSystem system) {
            this.system = system;
        }

        private void serve() {
            Path socket = Path.of(system.settings().config().getString("spg99.node.data"), SOCKET);
            try (ServerSocketChannel listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
                Files.deleteIfExists(socket);
                listener.bind(UnixDomainSocketAddress.of(socket));
                while (true) {
                    try (SocketChannel test = listener.accept()) {
                        answer(test);
                    } finally {
                        answered.complete(Done.getInstance());
                    }
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        private void answer(SocketChannel test) throws IOException {
            answered = new CompletableFuture<>();
            Map<String, ActorRef> actors = new LinkedHashMap<>();
            addChildren(system.guardian(), actors);
            addChildren(system.systemGuardian(), actors);
            for (String order : read(test)) {
                Optional.ofNullable(actors.get(order.replace(KILL, "")))
                        .ifPresent(order.startsWith(KILL) ? Server::kill : Server::makeThrow);
            }
            write(test, List.copyOf(actors.keySet()));
        }

        private static void addChildren(ActorRef parent, Map<String, ActorRef> actors) {
            for (ActorRef child : CollectionConverters.asJava(((ActorRefWithCell) parent).children())) {
                addChildren(child, actors);
                actors.put(child.path().toStringWithoutAddress().replaceFirst("^/system/", ""), child);
            }
        }

        private static void kill(ActorRef actor) {
            actor.tell(Kill.getInstance(), ActorRef.noSender());
            await(actor, ((ActorRefWithCell) actor)::isTerminated);
        }

        private static void await(ActorRef actor, Callable<Boolean> condition) {
            Awaitility.await(actor.toString())
                    .dontCatchUncaughtExceptions()
                    .atMost(WaitLimits.HANG)
                    .pollInterval(Duration.ofMillis(5))
                    .until(condition);
        }

        /** The actor runs the function in this message as it runs that of its own {@code pipeToSelf}. */
        private static void makeThrow(ActorRef actor) {
            CompletableFuture<Done> thrown = new CompletableFuture<>();
            actor.tell(
                    new AdaptMessage<Done, Object>(Done.getInstance(), done -> {
                        thrown.complete(done);
                        throw new IllegalStateException("a test made this actor throw");
                    }),
                    ActorRef.noSender());
            await(actor, () -> thrown.isDone() || ((ActorRefWithCell) actor).isTerminated());
        }
    }
}
