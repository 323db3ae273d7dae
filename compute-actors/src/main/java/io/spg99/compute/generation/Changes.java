package io.spg99.compute.generation;

import io.spg99.compute.limit.ContentsReport;
import io.spg99.compute.role.ServerRoles;
import io.spg99.compute.server.CleanStops;
import io.spg99.compute.server.CleanStops.SavedLogins;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.Recovery;
import io.spg99.compute.sql.LoginReader;
import io.spg99.compute.sql.Settled;
import io.spg99.compute.sql.SleepWork;
import io.spg99.postgres.PgControl;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows whether a generation has changed its database. It takes over what the previous generation has completed, and
 * leaves the same in {@link CleanStops} for the next one. In doubt, the database has changed.
 */
final class Changes {

    private static final Logger LOG = LoggerFactory.getLogger(Changes.class);

    /** Sending all logins also repairs the catalog's copy, so a series of short wakes must do it from time to time. */
    private static final Duration LOGINS_TRUSTED = Duration.ofHours(1);

    private final GenerationContext context;
    private final GenerationSpec spec;
    private final GenerationServer server;
    private final LoginSync logins;
    private final Path pgdata;
    private final ContentsMeter contents;

    /** Present once the generation serves. */
    private Optional<SleepWork> work = Optional.empty();

    /** The state in which the previous generation has ended, if it is known. */
    private Optional<Settled> inherited = Optional.empty();

    Changes(GenerationContext context, GenerationServer server, LoginSync logins, ContentsMeter contents) {
        this.contents = contents;
        this.context = context;
        this.spec = context.spec();
        this.server = server;
        this.logins = logins;
        this.pgdata = context.node().files().run().pgdata(spec);
    }

    void onServing(Recovery recovery) {
        Optional<CleanStops.Completed> previous = context.node().cleanStops().take(spec, recovery);
        inherited = previous.map(CleanStops.Completed::settled);
        previous.filter(CleanStops.Completed::measured).ifPresent(_ -> contents.inheritSize());
        work = Optional.of(new SleepWork(spec, pgdata, server.session(), inherited));
        previous.flatMap(CleanStops.Completed::logins).filter(this::isTrusted).ifPresent(logins::inherit);
    }

    private boolean isTrusted(SavedLogins saved) {
        Optional<ServerRoles.Agreement> now = server.roles().agreement();
        return now.equals(Optional.of(saved.shared()))
                && Duration.between(saved.at(), context.now()).abs().compareTo(LOGINS_TRUSTED) < 0;
    }

    /** Call this only for a generation that serves or has served. */
    SleepWork sleepWork() {
        return work.orElseThrow();
    }

    void closeSession() {
        work.ifPresent(SleepWork::close);
    }

    /**
     * Returns blocking work for when the server has exited, and its files are still there. Its result is empty unless it
     * has all changes of this generation. Run it before the {@link #conclusion}.
     */
    Supplier<Optional<ContentsReport>> lastReport() {
        if (work.isEmpty() || server.mayHaveLeftProcesses()) {
            return Optional::empty;
        }
        boolean agentWrote = !work.flatMap(SleepWork::settled).equals(inherited);
        return () -> contents.conclude(agentWrote);
    }

    /**
     * Returns blocking work for when the server has exited after a requested stop, and its files are still there. Its result
     * is true if the server has shut down cleanly, and a replay of its WAL gives the same data as its files have. The values
     * of sequences differ otherwise.
     */
    BooleanSupplier conclusion() {
        Optional<Settled> last = work.flatMap(SleepWork::settled);
        Optional<SavedLogins> saved = logins.saved();
        return () -> {
            try {
                return last.isPresent() && conclude(last.get(), saved);
            } catch (IOException e) {
                LOG.debug("cannot tell how the server has ended: pgdata={}", pgdata, e);
                return false;
            }
        };
    }

    /** A client can still commit after the agent's last query. Only the shutdown checkpoint shows that none did. */
    private boolean conclude(Settled last, Optional<SavedLogins> saved) throws IOException {
        PgControl control = PgControl.read(pgdata);
        if (!control.isShutDown() || control.timeline() != spec.generation() || control.nextXid() != last.nextXid()) {
            return false;
        }
        boolean unsent = LoginReader.hasUnsentChanges(pgdata);
        Optional<SavedLogins> complete =
                saved.filter(known -> !unsent && known.version().equals(last.logins()));
        context.node()
                .cleanStops()
                .put(spec, control.shutdownEnd(), new CleanStops.Completed(last, complete, contents.hasSize()));
        return true;
    }
}
