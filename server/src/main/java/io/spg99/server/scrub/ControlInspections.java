package io.spg99.server.scrub;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import io.spg99.catalog.database.IntegrityRows;
import io.spg99.catalog.database.StoredDatabases;
import io.spg99.control.integrity.Scrubber;
import io.spg99.storage.history.HistoryClient;
import io.spg99.storage.history.Inspection;
import io.spg99.storage.history.Inspection.Mode;
import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.integrity.IntegrityReport;
import io.spg99.storage.pageserver.PageserverDirectory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorSystem;

/** Looks up the timelines of a database in the journal, and has a Pageserver verify or repair them. */
public final class ControlInspections {

    private static final IntegrityReport NOTHING_STORED = IntegrityReport.of(0, 0, List.of(), List.of());

    private static final long CATALOG_LIMIT_MILLIS = 1000;

    private final IntegrityRows requests;
    private final StoredDatabases journal;
    private final HistoryClient pageservers;
    private final boolean hasSystemDatabase;

    private ControlInspections(
            IntegrityRows requests, StoredDatabases journal, HistoryClient pageservers, boolean hasSystemDatabase) {
        this.requests = requests;
        this.journal = journal;
        this.pageservers = pageservers;
        this.hasSystemDatabase = hasSystemDatabase;
    }

    /**
     * Starts the scrubber of a control node.
     *
     * @param hasSystemDatabase false if the catalog is on a server of the operator
     */
    public static void start(
            ActorSystem<?> system,
            IntegrityRows rows,
            StoredDatabases stored,
            PageserverDirectory directory,
            boolean hasSystemDatabase,
            Consumer<Scrubber.Status> status) {
        HistoryClient pageservers = new HistoryClient(directory, system.scheduler());
        Supervisor.of(system).spawn(pageservers.follow(), "scrubber-directory", OnFailure.RESTART);
        ControlInspections inspections = new ControlInspections(rows, stored, pageservers, hasSystemDatabase);
        Duration interval = system.settings().config().getDuration("spg99.scrub.interval");
        Supervisor.of(system)
                .spawn(
                        Scrubber.create(new Scrubber.Ports(rows, inspections::inspect, status, interval)),
                        "scrubber",
                        OnFailure.RESTART);
    }

    private CompletionStage<IntegrityReport> inspect(TimelineOwner database, Mode mode) {
        if (database.equals(IntegrityRows.SYSTEM)) {
            return hasSystemDatabase
                    ? inspect(new Inspection(mode, database, List.of()))
                    : completedStage(NOTHING_STORED);
        }
        return journal.of(database.databaseId())
                .thenCompose(stored -> stored.deleting() || stored.contents().isEmpty()
                        ? completedStage(NOTHING_STORED)
                        : inspect(new Inspection(mode, database, stored.contents())));
    }

    /** A catalog that is slow or unavailable must not make the Pageserver treat the work as abandoned. */
    private CompletionStage<IntegrityReport> inspect(Inspection inspection) {
        return inspection.mode() == Mode.SCRUB
                ? pageservers.inspect(inspection, () -> CompletableFuture.completedStage(true))
                : pageservers.inspect(
                        inspection,
                        () -> requests.isRequested(inspection.owner(), inspection.mode())
                                .toCompletableFuture()
                                .completeOnTimeout(true, CATALOG_LIMIT_MILLIS, TimeUnit.MILLISECONDS)
                                .exceptionally(failure -> true));
    }
}
