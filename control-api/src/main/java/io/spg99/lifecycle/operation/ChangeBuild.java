package io.spg99.lifecycle.operation;

import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Histories;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseView;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.preflight.Action;
import io.spg99.lifecycle.preflight.Fact;
import io.spg99.storage.postgres.PostgresMajor;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/** Moves a database to another PostgreSQL build. */
record ChangeBuild(Sources sources, Histories histories, DatabaseReplies replies, OwnerSessions ownerSessions) {

    static final String EXTENSIONS = "SELECT extname FROM pg_extension WHERE extname <> 'spg99' ORDER BY 1 LIMIT 200";

    private static final String NAME = Change.BUILD;

    /** The seal checks the same again, so a writer that does not answer only loses the early refusal. */
    private static final Duration LOOK_LIMIT = Duration.ofSeconds(5);

    /** What only the running writer knows. */
    private record InUse(List<String> extensions, List<String> preparedTransactions) {
        static final InUse UNKNOWN = new InUse(List.of(), List.of());
    }

    static boolean has(DatabaseView view, Change.Build build) {
        return view.history().postgresBuild().equals(Optional.of(build.name()))
                && !view.history().restoring();
    }

    private static void check(Caller caller, Change.Build build) {
        if (!build.name().matches("[a-z0-9-]{1,40}")) {
            throw Refused.badField(NAME, "\"" + NAME + "\" must be a name that 'spg99 postgres list' shows");
        }
        // A move can be refused after some time, and the request would then have changed half of what it names.
        if (!build.alone()) {
            throw Refused.badField(NAME, "a move to another \"" + NAME + "\" must be the only change of its request");
        }
        Checks.require(Action.BUILD_CHANGE, Checks.ofKey(caller.apiKey().orElseThrow()));
    }

    /** Locating the present first shows that the history works, before the writer is stopped. */
    CompletionStage<DatabaseReply> move(Caller caller, Found found, DatabaseView view, Change.Build build) {
        check(caller, build);
        PostgresMajor.ofBuild(build.name()).ifPresent(version -> PostgresChoice.requireVersionOf(view, version));
        return sources.locate(Action.BUILD_CHANGE, found.row(), Moment.NOW, NAME)
                .thenCompose(source -> inUse(caller, found, view).thenCompose(used -> {
                    Checks.require(
                            Action.BUILD_CHANGE,
                            used.preparedTransactions().stream()
                                    .map(Fact.PreparedTransaction::new)
                                    .toList());
                    return SlotLoss.requireAccepted(replies, found, build.dropsSlots())
                            .thenCompose(accepted -> histories.restore(
                                    found.id(),
                                    new Copy(source, true, Optional.of(build.name())).withMaxPause(build.maxPause()),
                                    used.extensions()));
                }));
    }

    /** A sleeping database is not woken, because it has no clients to disturb, and its build may be gone. */
    private CompletionStage<InUse> inUse(Caller caller, Found found, DatabaseView view) {
        if (view.targetScale() == 0 || view.history().restoring()) {
            return CompletableFuture.completedStage(InUse.UNKNOWN);
        }
        Optional<InetAddress> client = caller instanceof Caller.Key holder ? holder.address() : Optional.empty();
        return ownerSessions
                .run(
                        found.tenant(),
                        view.name(),
                        client,
                        session -> new InUse(
                                session.texts(EXTENSIONS),
                                session.texts("SELECT gid FROM pg_prepared_xacts ORDER BY prepared LIMIT 3")))
                .orTimeout(LOOK_LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(failure -> InUse.UNKNOWN);
    }
}
