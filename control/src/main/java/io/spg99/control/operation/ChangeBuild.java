package io.spg99.control.operation;

import io.spg99.control.rule.BranchSources;
import io.spg99.control.rule.Caller;
import io.spg99.control.rule.FoundDatabase;
import io.spg99.control.rule.PreflightChecks;
import io.spg99.control.rule.Refused;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Histories;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.preflight.HistoryAction;
import io.spg99.lifecycle.preflight.PreflightFact;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.postgres.PostgresMajor;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/** Moves a database to another PostgreSQL build. */
record ChangeBuild(BranchSources sources, Histories histories, DatabaseReplies replies, OwnerSessions ownerSessions) {

    static final String EXTENSIONS = "SELECT extname FROM pg_extension WHERE extname <> 'spg99' ORDER BY 1 LIMIT 200";

    private static final String NAME = ChangeRequest.BUILD;

    /** The seal checks the same again, so a writer that does not answer only loses the early refusal. */
    private static final Duration LOOK_LIMIT = Duration.ofSeconds(5);

    /** What only the running writer knows. */
    private record InUse(List<String> extensions, List<String> preparedTransactions) {
        static final InUse UNKNOWN = new InUse(List.of(), List.of());
    }

    static boolean has(DatabaseView view, ChangeRequest.Build build) {
        return view.history().postgresBuild().equals(Optional.of(build.name()))
                && !view.history().restoring();
    }

    private static void check(Caller caller, ChangeRequest.Build build) {
        if (!build.name().matches("[a-z0-9-]{1,40}")) {
            throw Refused.badField(NAME, "\"" + NAME + "\" must be a name that 'spg99 postgres list' shows");
        }
        // A move can be refused after some time, and the request would then have changed half of what it names.
        if (!build.alone()) {
            throw Refused.badField(NAME, "a move to another \"" + NAME + "\" must be the only change of its request");
        }
        PreflightChecks.require(
                HistoryAction.BUILD_CHANGE,
                PreflightChecks.ofKey(caller.apiKey().orElseThrow()));
    }

    /** Locating the present first shows that the history works, before the writer is stopped. */
    CompletionStage<DatabaseReply> move(
            Caller caller, FoundDatabase found, DatabaseView view, ChangeRequest.Build build) {
        check(caller, build);
        PostgresMajor.ofBuild(build.name()).ifPresent(version -> PostgresChoice.requireVersionOf(view, version));
        return sources.locate(HistoryAction.BUILD_CHANGE, found.row(), Moment.NOW, NAME)
                .thenCompose(source -> inUse(caller, found, view).thenCompose(used -> {
                    PreflightChecks.require(
                            HistoryAction.BUILD_CHANGE,
                            used.preparedTransactions().stream()
                                    .map(PreflightFact.PreparedTransaction::new)
                                    .toList());
                    return SlotLoss.requireAccepted(replies, found, build.dropsSlots())
                            .thenCompose(accepted -> histories.restore(
                                    found.id(),
                                    new Copy(source, true, Optional.of(build.name())).withMaxPause(build.maxPause()),
                                    used.extensions()));
                }));
    }

    /** A sleeping database is not woken, because it has no clients to disturb, and its build may be gone. */
    private CompletionStage<InUse> inUse(Caller caller, FoundDatabase found, DatabaseView view) {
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
