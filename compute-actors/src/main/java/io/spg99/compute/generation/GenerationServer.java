package io.spg99.compute.generation;

import io.spg99.compute.role.ServerRoles;
import io.spg99.compute.sql.KeptSession;
import io.spg99.postgres.PostgresProcess;
import io.spg99.storage.agent.StoppedBackends;
import io.spg99.storage.safekeeper.WriterAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;

/** A generation's PostgreSQL server: its current process, and its address once recovery is verified. */
final class GenerationServer {

    private final GenerationContext context;

    /** Empty before the launch and after the exit. A start has several processes in turn if a port was taken. */
    private Optional<PostgresProcess> process = Optional.empty();

    /** Present from CONFIGURING on. */
    private Optional<WriterAddress> address = Optional.empty();

    /** Present together with the address. */
    private Optional<KeptSession> session = Optional.empty();

    /** Present once the data directory exists. */
    private Optional<ServerRoles> roles = Optional.empty();

    /** See {@link #mayHaveLeftProcesses}. */
    private boolean exitedLast;

    GenerationServer(GenerationContext context) {
        this.context = context;
    }

    Optional<PostgresProcess> process() {
        return process;
    }

    boolean isCurrent(long pid) {
        return process.isPresent() && process.get().pid() == pid;
    }

    /** Makes {@code started} the current process. A process that arrives during the shutdown is stopped at once. */
    void watch(PostgresProcess started) {
        process = Optional.of(started);
        started.exit()
                .thenAccept(status -> context.self().tell(new InternalCommand.ServerExited(started.pid(), status)));
        if (context.isEnding()) {
            stopImmediately();
        }
    }

    /** Forgets the current process, which has exited, and returns it. */
    PostgresProcess exited(int status) {
        PostgresProcess exited = process.orElseThrow();
        process = Optional.empty();
        exitedLast = status == 0 && address.isPresent();
        return exited;
    }

    /**
     * A postmaster that has served exits with status 0 only after all its children, and removes its shared memory. That
     * also holds for an immediate shutdown, of which the data directory shows nothing.
     */
    boolean mayHaveLeftProcesses() {
        return !exitedLast;
    }

    void openRoles() {
        ActorRef<GenerationCommand> self = context.self();
        roles = Optional.of(
                context.node().openRoles(context.spec(), () -> self.tell(InternalCommand.LoginsChanged.INSTANCE)));
    }

    ServerRoles roles() {
        return roles.orElseThrow();
    }

    /** Stops keeping the server's roles equal to the shared ones. */
    void closeRoles() {
        roles.ifPresent(context.node().roles()::close);
    }

    void acceptsAt(WriterAddress verified) {
        address = Optional.of(verified);
        session = verified.socket().map(KeptSession::ofAgent);
    }

    /** The session for short queries. A step that may take long, or that checks whether logins work, opens its own. */
    KeptSession session() {
        return session.orElseThrow();
    }

    WriterAddress address() {
        return address.orElseThrow();
    }

    /** Call this when a step has failed whose backend may hold a lock that its repetition needs. */
    void resumeBackends() {
        if (context.canStart(GenerationStep.RESUME_BACKENDS)) {
            Path socket = address().socket().orElseThrow();
            context.steps().run(GenerationStep.RESUME_BACKENDS, () -> StoppedBackends.resume(socket));
        }
    }

    /** Asks for PostgreSQL's fast shutdown, which writes a checkpoint. */
    void stopFast() {
        session.ifPresent(KeptSession::close);
        process.ifPresent(running -> running.stop(
                PostgresProcess.Stop.FAST, context.node().settings().stopDeadline()));
    }

    void stopImmediately() {
        process.ifPresent(running -> running.stop(PostgresProcess.Stop.IMMEDIATE, Duration.ZERO));
    }

    /** The server's own failure, to be appended to a reason; empty if it has logged none, or no server runs. */
    String lastErrorSuffix() {
        return process.flatMap(PostgresProcess::loggedFailure)
                .map(failure -> " log=" + failure)
                .orElse("");
    }
}
