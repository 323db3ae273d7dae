package io.spg99.compute.generation;

import io.spg99.base.thread.Blocking;
import io.spg99.base.thread.IoSupplier;
import io.spg99.compute.image.Estate;
import io.spg99.compute.role.ServerRoles;
import io.spg99.compute.server.ComputeNode;
import io.spg99.compute.server.Follower;
import io.spg99.compute.server.Prefetch;
import io.spg99.compute.server.ServerProvisioner;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.Recovery;
import io.spg99.postgres.PostgresProcess;
import io.spg99.storage.safekeeper.LineageChunking;
import io.spg99.storage.safekeeper.WriterAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The steps that bring a generation from an empty directory to a configured server, and the time that each phase took.
 * The data files and the WAL are written in parallel. The WAL needs both the directory and the {@link Recovery}, which
 * arrive in either order.
 *
 * <p>If the node has kept the database's files, the directory waits for the Recovery, which says whether they can be
 * used. The server then recovers while the newest snapshot is being found, and only the verification waits for that.
 */
final class Startup {

    /** How many ports a start tries. Each was free just before, but another process can take it first. */
    private static final int PORT_ATTEMPTS = 5;

    private enum FileSource {
        SNAPSHOT,
        MAYBE_KEPT,
        KEPT
    }

    private final GenerationContext context;
    private final GenerationSpec spec;
    private final ComputeNode node;
    private final GenerationServer server;
    private final Follower follower;
    private final LineageChunking chunking;
    private final Map<String, Duration> phases = new LinkedHashMap<>();

    /** Where the generation begins; present once the owner has said so. A takeover replaces it. */
    private Optional<Recovery> recovery = Optional.empty();

    /** The previous writer's shutdown state; present once the generation is admitted and has its recovery. */
    private Optional<Prefetch<Estate>> shutdownState = Optional.empty();

    /** Completes when all files but the WAL are written; empty until the directory exists. */
    private Optional<CompletableFuture<GenerationStepResult>> dataFiles = Optional.empty();

    private FileSource source = FileSource.SNAPSHOT;
    private int port;
    private boolean mustConfigureAgain;

    /** How often a server was told to recover. The launch of a standby does not count. */
    private int attempts;

    /** When recovery or the takeover began; before that, when the actor was created. */
    private Instant launchedAt;

    Startup(GenerationContext context, GenerationServer server, Follower follower, LineageChunking chunking) {
        this.follower = follower;
        this.chunking = chunking;
        this.context = context;
        this.spec = context.spec();
        this.node = context.node();
        this.server = server;
        this.launchedAt = context.now();
    }

    Instant launchedAt() {
        return launchedAt;
    }

    void recordPhase(String name, Duration took) {
        phases.put(name, took);
    }

    /** Records a phase that began at {@link #launchedAt} and ends now. */
    void endPhase(String name) {
        recordPhase(name, Duration.between(launchedAt, context.now()));
    }

    Map<String, Duration> phases() {
        return Collections.unmodifiableMap(new LinkedHashMap<>(phases));
    }

    boolean hasRecovery() {
        return recovery.isPresent();
    }

    Recovery recovery() {
        return recovery.orElseThrow();
    }

    void recoverTo(Recovery target) {
        recovery = Optional.of(target);
    }

    void provision(boolean mayTakeSpare) {
        if (node.kept().has(spec)) {
            source = FileSource.MAYBE_KEPT;
        } else if (spec.standby()) {
            provision(() -> node.provisioner().provision(spec, node::freePort, follower::holdSnapshot));
        } else {
            provision(() -> node.provisioner().provision(spec, node::freePort, mayTakeSpare));
        }
    }

    private void provision(IoSupplier<ServerProvisioner.Directory> directory) {
        Instant began = context.now();
        context.steps()
                .start(
                        GenerationStep.IMAGE,
                        () -> new GenerationStepResult.Provisioned(
                                directory.get(),
                                Duration.between(began, node.clock().instant())));
    }

    /** Continues with what has waited for the recovery. Call it once, after {@link #provision(boolean)}. */
    void onRecoveryKnown(boolean mayTakeSpare) {
        Recovery known = recovery();
        if (source == FileSource.MAYBE_KEPT) {
            provision(() -> node.provisioner().provision(spec, node::freePort, mayTakeSpare, known));
        } else {
            prefetchShutdownState();
            fetchWalIfPossible();
        }
    }

    boolean isWarm() {
        return source == FileSource.KEPT;
    }

    void onProvisioned(GenerationStepResult.Provisioned provisioned) {
        ServerProvisioner.Directory directory = provisioned.directory();
        recordPhase("image", provisioned.took());
        port = directory.port();
        server.openRoles();
        if (directory.kept().isPresent()) {
            source = FileSource.KEPT;
            shutdownState = directory.kept().map(Prefetch::of);
        } else if (source == FileSource.MAYBE_KEPT) {
            source = FileSource.SNAPSHOT;
            prefetchShutdownState();
        }
        dataFiles = Optional.of(context.steps().run(GenerationStep.FILES, () -> {
            node.files().writeDataFiles(spec, directory.files());
            if (directory.kept().isPresent()) {
                context.self()
                        .tell(new GenerationCommand.SnapshotPublished(
                                directory.files().end()));
            }
        }));
        fetchWalIfPossible();
    }

    private void prefetchShutdownState() {
        shutdownState = Optional.of(node.files().prefetchShutdownState(spec, recovery()));
    }

    private void fetchWalIfPossible() {
        if (dataFiles.isPresent() && recovery.isPresent()) {
            Recovery target = follower.includingSnapshot(recovery.get());
            recoverTo(target);
            CompletableFuture<?> written = isWarm() ? CompletableFuture.allOf() : dataFiles.get();
            Prefetch<Estate> state = shutdownState.orElseThrow();
            context.steps().run(GenerationStep.WAL, () -> node.files().fetchWal(spec, target, state, written));
        }
    }

    /** Lets the held server recover, or starts a server if none is held. */
    void launch() {
        launchedAt = context.now();
        attemptLaunch();
    }

    /** Notes that the standby, which is running already, now recovers to {@code end}. */
    void beginTakeOver(Recovery end) {
        launchedAt = context.now();
        recoverTo(end);
    }

    void onLaunched(GenerationStepResult.Launched launched) {
        port = launched.port();
        PostgresProcess process = launched.process();
        if (!server.isCurrent(process.pid())) {
            server.watch(process);
        }
        notifyWhenReady(process);
    }

    /** Whether the server has exited only because its port was taken, and attempts are left. */
    boolean canTryAnotherPort(PostgresProcess exited) {
        return exited.portWasTaken() && attempts < PORT_ATTEMPTS;
    }

    /** In PREPARING the launch is still to come. It will find no held server and choose a new port. */
    void tryAnotherPort() {
        context.log().info("the port is already in use, trying another: port={}", port);
        if (context.state().get() == GenerationState.STARTING) {
            attemptLaunch();
        }
    }

    boolean hasLaunched() {
        return attempts > 0;
    }

    void verify() {
        Recovery target = recovery();
        int listening = port;
        CompletableFuture<GenerationStepResult> written = dataFiles.orElseThrow();
        context.steps().start(GenerationStep.VERIFY, () -> {
            Blocking.await(written);
            node.files().verifyHistory(spec, target);
            return new GenerationStepResult.Verified(node.launcher().address(spec, listening));
        });
    }

    /** Returns false if {@link #configure} must run first. */
    boolean serveIfConfigured() {
        return !needsConfiguration()
                && server.roles().serveIfCurrent(server.address().socket().orElseThrow());
    }

    private boolean needsConfiguration() {
        return spec.logical() || spec.configured() != spec.wantedVersion() || beginsSegment();
    }

    void configure() {
        WriterAddress address = server.address();
        boolean switchSegment = beginsSegment();
        boolean managed = needsConfiguration();
        ServerRoles roles = server.roles();
        Instant began = context.now();
        context.steps().start(GenerationStep.CONFIGURE, () -> {
            boolean complete = !managed
                    || node.queries().configure(spec, address, node.files().walHold(spec));
            if (switchSegment) {
                node.queries().switchWalSegment(address);
            }
            roles.serve(address.socket().orElseThrow());
            return new GenerationStepResult.Configured(complete, Duration.between(began, context.now()));
        });
    }

    void onConfigured(GenerationStepResult.Configured configured) {
        mustConfigureAgain = !configured.complete();
    }

    /** A lower version than the wanted one makes the next start configure again. */
    int configuredVersion() {
        return spec.wantedVersion() - (mustConfigureAgain ? 1 : 0);
    }

    private boolean beginsSegment() {
        return chunking.isSegmentDue(
                recovery()
                        .history()
                        .from(recovery().end().segmentStart(spec.base().segmentSize())),
                spec.generation());
    }

    private void attemptLaunch() {
        attempts++;
        Recovery target = recovery();
        Optional<PostgresProcess> held = server.process();
        if (held.isPresent()) {
            node.launcher().recover(held.get(), spec, target);
            notifyWhenReady(held.get());
            return;
        }
        context.steps().start(GenerationStep.LAUNCH, () -> {
            int free = node.freePort();
            return new GenerationStepResult.Launched(node.launcher().launch(spec, target, free), free);
        });
    }

    private void notifyWhenReady(PostgresProcess process) {
        process.ready().thenRun(() -> context.self().tell(new InternalCommand.ServerReady(process.pid())));
    }
}
