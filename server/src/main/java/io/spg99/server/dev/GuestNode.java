package io.spg99.server.dev;

import io.spg99.base.input.UserError;
import io.spg99.base.time.ClusterClock;
import io.spg99.base.time.Deadline;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.server.gateway.LastingGateway;
import io.spg99.server.node.Node;
import io.spg99.server.node.RemovedWhileStarting;
import io.spg99.server.resource.NodePostgres;
import io.spg99.server.settings.MemberSettings;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.NodeSettings;
import io.spg99.server.settings.ObjectStorage;
import io.spg99.server.settings.SettingsFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.apache.pekko.actor.Cancellable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs {@code spg99 node --roles}: a {@link Node} with one role, which joins {@code spg99 dev} on the same machine. The
 * process outlives {@code dev}. When {@code dev} is gone, it starts a new node, which waits for the next {@code dev}.
 *
 * @param title names the node in messages
 * @param safekeepers the ID of its Safekeeper, if it has that role
 * @param pki the directory with the CA of {@code dev}
 * @param say receives progress messages, from any thread
 */
public record GuestNode(
        String title,
        MemberSettings member,
        NodeSettings.Guest guest,
        List<String> safekeepers,
        int walPort,
        Path pki,
        Consumer<String> say) {

    private static final Duration STOP_LIMIT = Duration.ofSeconds(9);

    /** @throws UserError if {@code dev} has not created its CA in this directory */
    public static void requireAuthority(Path pki) {
        if (!Files.isRegularFile(pki.resolve("ca.crt"))) {
            throw new UserError(("%s holds no certificate authority: start 'spg99 dev' first,"
                            + " and set --pki DIR to the subdirectory 'pki' of its data directory")
                    .formatted(pki.toAbsolutePath().normalize()));
        }
    }

    /**
     * Returns when the JVM is told to end.
     *
     * @throws IOException if the node cannot start
     */
    public void run(GuestDirectory directory) throws IOException {
        // This must be set before the first logger is made.
        System.setProperty("spg99.log.dir", directory.logs().toString());
        Logger log = LoggerFactory.getLogger(GuestNode.class);
        String seeds = String.join(", ", member.seeds());
        while (true) {
            Optional<Node> node = start(directory);
            if (node.isPresent() && !serve(node.get(), log)) {
                return;
            }
            log.info("{} is rejoining: seeds={}", title, seeds);
            say.accept("The cluster is gone. %s waits for another at %s …".formatted(title, seeds));
        }
    }

    /** Returns true if the node has lost its cluster, and false if it was told to stop. */
    private boolean serve(Node node, Logger log) {
        Runnable stop = () -> node.shutdown().stop(Deadline.in(STOP_LIMIT));
        Cancellable stopHook = node.shutdown().onJvmShutdown(stop);
        log.info("{} has joined a cluster", title);
        say.accept(title + " is ready.");
        Runnable stopBeforeJvm = () -> {
            stopHook.cancel();
            stop.run();
        };
        node.shutdown().serveUntil(node.ended(), say, stopBeforeJvm);
        if (node.shutdown().isToldToStop()) {
            return false;
        }
        stopBeforeJvm.run();
        return true;
    }

    /** Returns empty if the cluster was lost during the start. */
    private Optional<Node> start(GuestDirectory directory) throws IOException {
        // The user may have deleted the directory of a dev that has stopped, and opening it would create a new CA.
        requireAuthority(pki);
        NodeSettings settings = new NodeSettings(
                "",
                member,
                directory.root(),
                directory.postgres(),
                safekeepers,
                new NodeSettings.Doors(0, 0, "", walPort),
                "",
                guest);
        try {
            return Optional.of(Node.start(
                    settings,
                    PlatformPki.open(pki, ClusterClock.CLOCK),
                    settings.has(NodeRole.GENERATION) ? Optional.of(postgres(directory)) : Optional.empty(),
                    new LastingGateway(),
                    say));
        } catch (CompletionException e) {
            return switch (Objects.requireNonNullElse(e.getCause(), e)) {
                case RemovedWhileStarting _ -> Optional.empty();
                case UserError mistake -> throw mistake;
                case IOException failure -> throw failure;
                default -> throw e;
            };
        }
    }

    private NodePostgres postgres(GuestDirectory directory) throws IOException {
        if (ObjectStorage.isLocal(SettingsFile.withDefaults(member.settings()))
                && !Files.isDirectory(guest.objects())) {
            throw new IOException("there is no object storage in " + guest.objects()
                    + ": set --objects DIR to the subdirectory 'objects' of the data directory of 'spg99 dev'");
        }
        Path programs = directory.postgres().resolve("binaries");
        return new NodePostgres(
                CompletableFuture.completedFuture(PostgresBinaries.unpack(programs)),
                OsUser.forPostgres(),
                Optional.empty());
    }
}
