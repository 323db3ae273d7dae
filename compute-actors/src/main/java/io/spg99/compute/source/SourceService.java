package io.spg99.compute.source;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.spg99.base.socket.ChannelLimit;
import io.spg99.base.socket.UnixSocket;
import io.spg99.compute.source.SourcePolicy.Purpose;
import io.spg99.compute.source.SourcePolicy.Source;
import io.spg99.postgres.OsUser;
import io.spg99.storage.agent.AgentSession;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers the PostgreSQL processes of a node, which ask before each connection to another server. The other side is
 * {@code spg99_owner/sources.c}. A connection to the Unix socket carries one question. Each field ends with a zero
 * byte.
 *
 * <pre>
 * question  purpose, host, hostaddr, port  the last three as in the connection string
 * refusal   the reason
 * consent   "", host, hostaddr, port       lists of the same length, with the addresses that libpq may try
 * </pre>
 */
public final class SourceService implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(SourceService.class);

    private static final int MAX_QUESTION_BYTES = 2048;

    /** A look-up of a name occupies a thread. Further questions wait in the socket's backlog. */
    private static final int AT_ONCE = 16;

    private static final Duration ACCEPT_PAUSE = Duration.ofSeconds(1);

    private final Path path;
    private final ServerSocketChannel server;
    private final Semaphore free = new Semaphore(AT_ONCE);
    private final Map<Purpose, SourcePolicy> policies = new ConcurrentHashMap<>();

    /** Refuses every source until {@link #use} is called with a policy for its purpose. */
    public SourceService(Path path, OsUser user) throws IOException {
        this.path = path;
        removeSocket();
        Path socket = UnixSocket.fits(path)
                ? path
                : user.createShortPrivateDirectory().resolve(path.getFileName());
        this.server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
        server.bind(UnixDomainSocketAddress.of(socket));
        user.own(socket);
        if (!socket.equals(path)) {
            Files.createSymbolicLink(path, socket);
        }
        Thread.ofVirtual().name("sources").start(this::accept);
    }

    public void use(SourcePolicy next) {
        policies.put(next.purpose(), next);
    }

    private void accept() {
        while (server.isOpen()) {
            free.acquireUninterruptibly();
            try {
                SocketChannel channel = server.accept();
                Thread.ofPlatform().daemon().name("source").start(() -> serve(channel));
            } catch (IOException e) {
                // The service was closed, or there is no free file descriptor.
                free.release();
                LockSupport.parkNanos(ACCEPT_PAUSE.toNanos());
            }
        }
    }

    private void serve(SocketChannel channel) {
        try (channel) {
            byte[] asked = ChannelLimit.call(
                    channel,
                    AgentSession.ANSWER_LIMIT,
                    () -> Channels.newInputStream(channel).readNBytes(MAX_QUESTION_BYTES));
            String question = new String(asked, UTF_8);
            Channels.newOutputStream(channel).write((answer(question) + '\0').getBytes(UTF_8));
        } catch (IOException | RuntimeException e) {
            LOG.info(
                    "cannot check the address of a connection to another server, so it is refused: reason={}",
                    e.toString());
        } finally {
            free.release();
        }
    }

    private String answer(String question) {
        String[] fields = question.split("\0", -1);
        if (fields.length != 5) {
            return "the list of hosts is too long";
        }
        SourcePolicy policy = policies.computeIfAbsent(Purpose.valueOf(fields[0]), SourcePolicy::none);
        try {
            List<Source> sources = policy.resolve(fields[1], fields[2], fields[3]);
            return String.join(
                    "\0",
                    "",
                    list(sources, Source::host),
                    list(sources, source -> source.address().getAddress().getHostAddress()),
                    list(sources, source -> Integer.toString(source.address().getPort())));
        } catch (SourcePolicy.Refused e) {
            return String.valueOf(e.getMessage());
        }
    }

    private static String list(List<Source> sources, Function<Source, String> field) {
        return sources.stream().map(field).collect(Collectors.joining(","));
    }

    private void removeSocket() throws IOException {
        if (Files.isSymbolicLink(path)) {
            Path socket = Files.readSymbolicLink(path);
            Files.deleteIfExists(socket);
            Files.deleteIfExists(socket.resolveSibling(""));
        }
        Files.deleteIfExists(path);
    }

    @Override
    public void close() {
        try {
            server.close();
            removeSocket();
        } catch (IOException e) {
            LOG.debug("cannot remove the socket: path={}", path, e);
        }
    }
}
