package io.spg99.lifecycle.database.history;

import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.InternalMessage;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.children.QuorumChild;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineMeasured;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.database.message.HistoryEvent;
import io.spg99.lifecycle.database.message.Outcome;
import io.spg99.lifecycle.database.message.WalToArchive;
import io.spg99.lifecycle.database.status.CatalogProjection;
import io.spg99.lifecycle.database.timeline.HistoryWindow;
import io.spg99.lifecycle.database.timeline.StorageProgress;
import io.spg99.lifecycle.database.timeline.TimelineFacts;
import io.spg99.lifecycle.database.writer.Boot;
import io.spg99.lifecycle.metrics.RoutineCommits;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.history.HistoryAnswer;
import io.spg99.storage.quorum.QuorumEvent;
import io.spg99.storage.quorum.QuorumReply;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.pekko.Done;

/**
 * Asks the Pageserver to copy a database's WAL to object storage: every few seconds while a writer runs, completely
 * once it has ended, and at once for a caller that needs every acknowledged commit there.
 *
 * <p>The end of a sleeping database's WAL is the position that the next generation's promises establish. Once that is
 * archived, the fact is persisted, and later incarnations of the actor need no Safekeeper to know it. They ask again
 * only if the snapshot of that WAL is still missing.
 */
public final class Archiving {

    /** With the quorum's report every second and two uploads, the archive stays within 10 s of the commits. */
    private static final Duration INTERVAL = Duration.ofSeconds(3);

    /** Most actors start because a client wakes their database, which makes a search for the end unnecessary. */
    private static final Duration END_DELAY = Duration.ofSeconds(1);

    /** The quorum cannot confirm a position for a moment while a writer starts, stops or is replaced. */
    private static final Duration CONFIRM_AGAIN = Duration.ofMillis(50);

    /** An upload takes a fraction of this. Clients that wait for the actor's next node wait for it too. */
    private static final Duration FINISH_LIMIT = Duration.ofSeconds(1);

    /**
     * In the bucket, a writer without commits looks like one whose commits are not archived. So the journal records at
     * this interval that the archive is complete, and a copy of the bucket can tell how current it is.
     */
    private static final Duration RECORD_INTERVAL = Duration.ofMinutes(10);

    private static final int MOST_CALLERS = 1000;

    /** Callers are numbered from 1. */
    private static final long NO_CALLER = 0;

    /** @param then gets true if the archive has caught up, and false at the deadline */
    private record Caller(long number, Instant deadline, boolean needsProof, BiConsumer<Existing, Boolean> then) {}

    private final DatabaseContext actor;
    private final QuorumChild quorum;
    private final StorageProgress storage;
    private final Boot boot;
    private final CatalogProjection projection;

    private final ArchiveDelay delay = new ArchiveDelay();

    private final List<Caller> callers = new ArrayList<>();
    private long lastCaller;

    /** The number of the last caller for which a position is confirmed, or is being confirmed. */
    private long confirmedCallers;

    private Optional<WalToArchive> next = Optional.empty();
    private Optional<WalToArchive> running = Optional.empty();

    private CompletionStage<?> lastRequest = CompletableFuture.completedStage(true);

    /** Uploads that have failed in a row, and why the last one did. */
    private int failures;

    private Optional<String> lastFailure = Optional.empty();

    /** Requests for promises since the database fell asleep. */
    private int searches;

    /** The actor was told to leave its node while it had a writer. */
    private boolean leavesWriter;

    /** The actor stays only for the last upload: see {@link #finish}. */
    private boolean finishing;

    /** The result of the next upload is to be persisted. */
    private boolean recordDue;

    /** The last generation whose end the quorum has reported after its writer had stopped. */
    private int endedGeneration;

    public Archiving(
            DatabaseContext actor,
            QuorumChild quorum,
            StorageProgress storage,
            Boot boot,
            CatalogProjection projection) {
        this.actor = actor;
        this.quorum = quorum;
        this.storage = storage;
        this.boot = boot;
        this.projection = projection;
    }

    boolean isComplete(Existing database) {
        return TimelineFacts.isFullyArchived(database, storage.known(database));
    }

    /** Returns true if the Safekeepers have told where a sleeping database's WAL ends, and no upload is failing. */
    boolean isCompleting() {
        return boot.promisesAhead().isPresent() && lastFailure.isEmpty();
    }

    /**
     * Returns what keeps the archive behind, unless no upload has begun. An upload begins only after the Safekeepers
     * have answered, and fails within seconds if the Pageserver does not answer.
     */
    Optional<String> whyBehind() {
        return lastFailure.or(() -> running.map(
                upload -> "their upload has not ended, so object storage is probably slow or throttles requests"));
    }

    public void onAdvanced(Existing database, QuorumEvent.Advanced advanced) {
        if (advanced.end().isAfter(newestEnd(database))) {
            offer(new WalToArchive(database.made().timeline(), advanced, actor.now(), Optional.empty(), NO_CALLER, 0));
            if (running.isEmpty() && !actor.timers().isActive(DatabaseTimer.ARCHIVE)) {
                actor.timers().start(DatabaseTimer.ARCHIVE, INTERVAL);
            }
        }
        if (advanced.over() && database.isAsleep()) {
            endedGeneration = advanced.generation();
        }
        if (finishing) {
            uploadOrLeave(database);
        }
    }

    private Lsn newestEnd(Existing database) {
        return next.or(() -> running)
                .map(upload -> upload.wal().end())
                .orElseGet(() -> HistoryWindow.archivedEnd(database, storage.known(database)));
    }

    /** A later position is enough for the callers of an earlier one, and has all of its commits. */
    private void offer(WalToArchive upload) {
        WalToArchive other = next.orElse(upload);
        WalToArchive later = other.wal().end().isAfter(upload.wal().end()) ? other : upload;
        Optional<Instant> completeAt = Stream.concat(upload.completeAt().stream(), other.completeAt().stream())
                .max(Comparator.naturalOrder());
        long lastCovered = Math.max(upload.callers(), other.callers());
        next = Optional.of(
                new WalToArchive(later.base(), later.wal(), later.seenAt(), completeAt, lastCovered, later.promised()));
    }

    /**
     * Calls {@code then} when object storage has every commit that was acknowledged before now, or after the limit.
     *
     * @param needsProof the caller must not get the outdated view of an actor that the cluster has already replaced
     */
    void catchUp(Existing database, Duration limit, boolean needsProof, BiConsumer<Existing, Boolean> then) {
        if (callers.size() >= MOST_CALLERS) {
            then.accept(database, false);
            return;
        }
        callers.add(new Caller(++lastCaller, actor.now().plus(limit), needsProof, then));
        actor.tellSelf(new InternalMessage.FromHistory(HistoryEvent.Proceed.INSTANCE));
    }

    /** Uploads what the writer has committed, without waiting for the result: the actor is about to leave its node. */
    void flush(Existing database) {
        leavesWriter |= database.lifecycle() == Lifecycle.READY || database.lifecycle() == Lifecycle.STOPPING;
        if (database.lifecycle() == Lifecycle.READY) {
            catchUp(database, INTERVAL, false, (state, done) -> {});
        }
    }

    /**
     * Uploads the last WAL of a writer that has stopped because the actor leaves. If the whole platform stops, no later
     * incarnation does that before the next start.
     *
     * @return true if the actor must stay until it gets {@link Database.Leave} again, or {@link DatabaseTimer#LAST_UPLOAD}
     */
    boolean finish(Existing database) {
        if (finishing
                || !leavesWriter
                || !database.isAsleep()
                || lastFailure.isPresent()
                || !actor.histories().isReachable()) {
            return false;
        }
        finishing = true;
        actor.timers().start(DatabaseTimer.LAST_UPLOAD, FINISH_LIMIT);
        uploadOrLeave(database);
        return true;
    }

    private void uploadOrLeave(Existing database) {
        upload();
        if (running.isEmpty() && endedGeneration == database.generation()) {
            actor.tellSelf(Database.Leave.INSTANCE);
        }
    }

    /** @param urgent clients are waiting for the complete archive */
    DatabaseStep.Go proceed(Existing database, boolean urgent) {
        if (database.lifecycle() != Lifecycle.READY) {
            actor.timers().cancel(DatabaseTimer.RECORD_ARCHIVE);
        } else if (!isSystemDatabase() && !actor.timers().isActive(DatabaseTimer.RECORD_ARCHIVE)) {
            actor.timers().start(DatabaseTimer.RECORD_ARCHIVE, RECORD_INTERVAL);
        }
        if (isComplete(database)) {
            if (storage.needsWalReport(database)) {
                findEnd(database, false);
            } else {
                searches = 0;
            }
            return answerAll(database);
        }
        if (database.isAsleep()) {
            findEnd(database, urgent || !callers.isEmpty());
        } else if (confirmedCallers < lastCaller && !callers.isEmpty()) {
            confirmedCallers = lastCaller;
            confirm(database, lastCaller);
        }
        return DatabaseStep.NOTHING;
    }

    /** The journal refuses the event of an actor that another incarnation has overtaken, which may have a writer. */
    private DatabaseStep.Go answerAll(Existing database) {
        long last = lastCaller;
        return callers.stream().anyMatch(Caller::needsProof)
                ? DatabaseStep.go(
                        "a moment is located",
                        state -> answer(state, caller -> caller.number() <= last, true),
                        new TimelineMeasured(storage.known(database), Optional.empty(), actor.now()))
                : DatabaseStep.act(() -> answer(database, caller -> true, true));
    }

    private void answer(Existing database, Predicate<Caller> which, boolean caughtUp) {
        List<Caller> answered = callers.stream().filter(which).toList();
        callers.removeIf(which);
        answered.forEach(caller -> caller.then().accept(database, caughtUp));
    }

    /** Answers the callers whose time is up, and sets the timer for the others. */
    void watchDeadlines(Existing database) {
        Instant now = actor.now();
        answer(database, caller -> !caller.deadline().isAfter(now), false);
        callers.stream()
                .map(Caller::deadline)
                .min(Comparator.naturalOrder())
                .ifPresent(
                        first -> actor.timers().start(DatabaseTimer.CATCH_UP_DEADLINE, Duration.between(now, first)));
    }

    /** Answers all callers now. */
    void giveUp(Existing database) {
        answer(database, caller -> true, false);
    }

    // ---- a running writer ---------------------------------------------------------------------------------------

    /** Handles {@link DatabaseTimer#ARCHIVE}. Only a confirmed position tells up to what time the archive is complete. */
    void onUploadDue(Existing database) {
        Optional<RoutineCommits> routine = actor.services().historyServices().routineCommits();
        if (routine.isPresent() && hasRegularUpload(database)) {
            actor.pipe(() -> routine.get().since(delay.mark()), HistoryEvent.CommitsChecked::new);
        } else {
            confirmAndUpload(database);
        }
    }

    private boolean isSystemDatabase() {
        return actor.services().historyServices().routineCommits().isPresent();
    }

    /** Handles {@link DatabaseTimer#RECORD_ARCHIVE}. */
    void onRecordDue(Existing database) {
        if (database.lifecycle() == Lifecycle.READY) {
            recordDue = true;
            confirm(database, NO_CALLER);
        }
    }

    /** Whether an upload is due for which nobody waits. */
    private boolean hasRegularUpload(Existing database) {
        return next.isPresent() && database.lifecycle() == Lifecycle.READY && callers.isEmpty() && failures == 0;
    }

    void onCommitsChecked(Existing database, HistoryEvent.CommitsChecked checked) {
        Optional<RoutineCommits.Answer> answer = checked.outcome() instanceof Outcome.Ok<RoutineCommits.Answer> ok
                ? Optional.of(ok.value())
                : Optional.empty();
        if (delay.mayWait(answer, actor.now()) && hasRegularUpload(database)) {
            storage.onUploadDelayed();
            actor.timers().start(DatabaseTimer.ARCHIVE, INTERVAL);
        } else {
            confirmAndUpload(database);
        }
    }

    private void confirmAndUpload(Existing database) {
        if (next.isPresent() && database.lifecycle() == Lifecycle.READY) {
            confirm(database, NO_CALLER);
        } else {
            upload();
        }
    }

    private void confirm(Existing database, long asked) {
        Instant at = actor.now();
        actor.pipe(
                () -> quorum.confirm(database.generation()), outcome -> new HistoryEvent.Confirmed(asked, at, outcome));
    }

    void onConfirmed(Existing database, HistoryEvent.Confirmed confirmed) {
        Optional<QuorumEvent.Advanced> wal =
                confirmed.outcome() instanceof Outcome.Ok<Optional<QuorumEvent.Advanced>> ok
                        ? ok.value()
                        : Optional.empty();
        if (wal.filter(known -> known.generation() >= database.timelines().firstGeneration())
                .isPresent()) {
            storage.onWalEnd(wal.get().end());
            Instant at = confirmed.at();
            offer(new WalToArchive(database.made().timeline(), wal.get(), at, Optional.of(at), confirmed.callers(), 0));
            upload();
        } else if (confirmed.callers() == NO_CALLER) {
            upload();
        } else if (database.isAsleep()) {
            confirmedCallers = 0;
        } else {
            actor.timers().start(DatabaseTimer.FIND_END, CONFIRM_AGAIN);
        }
    }

    // ---- a sleeping database ------------------------------------------------------------------------------------

    private void findEnd(Existing database, boolean urgent) {
        Optional<QuorumReply.Prepared> promises = boot.promisesAhead();
        if (promises.isPresent()) {
            onEndFound(database, promises.get());
            return;
        }
        if (boot.awaitsPromisesAhead()) {
            return;
        }
        if (urgent && searches == 0) {
            search(database);
        } else if (!actor.timers().isActive(DatabaseTimer.FIND_END)) {
            Duration wait = actor.timings().backOff(searches);
            actor.timers().start(DatabaseTimer.FIND_END, urgent ? wait : wait.plus(END_DELAY));
        }
    }

    private void search(Existing database) {
        searches++;
        if (actor.histories().isReachable()) {
            boot.prepareAhead(database);
        }
    }

    /** Handles {@link DatabaseTimer#FIND_END}. */
    void onSearchDue(Existing database, boolean mayAskForPromises) {
        confirmedCallers = 0;
        if (mayAskForPromises
                && database.isAsleep()
                && (!isComplete(database) || storage.needsWalReport(database))
                && !boot.awaitsPromisesAhead()
                && boot.promisesAhead().isEmpty()) {
            search(database);
        }
    }

    private void onEndFound(Existing database, QuorumReply.Prepared promises) {
        if (next.or(() -> running)
                .filter(upload -> upload.promised() == promises.generation())
                .isPresent()) {
            return;
        }
        searches = 0;
        QuorumEvent.Advanced wal = new QuorumEvent.Advanced(
                database.generation(), promises.history(), promises.end(), promises.sources(), true, false);
        storage.onEndFound(database, wal);
        Instant now = actor.now();
        offer(new WalToArchive(
                database.made().timeline(), wal, now, Optional.of(now), NO_CALLER, promises.generation()));
        upload();
    }

    // ---- uploads ------------------------------------------------------------------------------------------------

    /** Starts the next upload, unless one is running. */
    private void upload() {
        if (running.isPresent() || next.isEmpty()) {
            return;
        }
        WalToArchive upload = next.get();
        running = next;
        next = Optional.empty();
        actor.timers().cancel(DatabaseTimer.ARCHIVE);
        QuorumEvent.Advanced wal = upload.wal();
        Optional<Lsn> examineFrom = storage.unexaminedFrom(wal.end()).filter(from -> upload.promised() > 0);
        CompletionStage<HistoryAnswer.Archived> request =
                actor.histories().archive(upload.base(), wal.history(), wal.end(), wal.sources(), examineFrom);
        lastRequest = request;
        actor.pipe(() -> request, outcome -> new HistoryEvent.Archived(upload, outcome));
    }

    DatabaseStep.Go onArchived(Existing database, HistoryEvent.Archived archived) {
        WalToArchive upload = archived.upload();
        if (running.filter(upload::equals).isEmpty()) {
            return actor.ignoreStale(archived);
        }
        running = Optional.empty();
        if (archived.outcome() instanceof Outcome.Failed<?> failed) {
            onFailed(upload, failed.reason());
            if (finishing) {
                actor.tellSelf(Database.Leave.INSTANCE);
            }
            return DatabaseStep.NOTHING;
        }
        if (lastFailure.isPresent()) {
            actor.log().info("the WAL is archived again");
        }
        failures = 0;
        lastFailure = Optional.empty();
        boolean last = upload.promised() > 0;
        Instant completeAt =
                upload.completeAt().orElseGet(() -> HistoryWindow.archivedAt(database, storage.known(database)));
        Measures.Archive archive = new Measures.Archive(
                upload.wal().end(), completeAt, last ? upload.wal().generation() : 0, upload.promised());
        storage.onArchived(database, archive, upload.seenAt());
        if (last && archived.outcome() instanceof Outcome.Ok<HistoryAnswer.Archived> ok) {
            storage.onExamined(database, upload.wal(), ok.value().contents());
        }
        answer(database, caller -> caller.number() <= upload.callers(), true);
        if (finishing) {
            uploadOrLeave(database);
        } else if (next.filter(waiting -> waiting.callers() > 0 || waiting.promised() > 0)
                .isPresent()) {
            upload();
        } else if (next.isPresent()) {
            actor.timers().start(DatabaseTimer.ARCHIVE, INTERVAL);
        }
        boolean records = recordDue && upload.completeAt().isPresent();
        recordDue &= !records;
        return last || records ? projection.onMeasured(database) : DatabaseStep.NOTHING;
    }

    private void onFailed(WalToArchive upload, String reason) {
        if (failures++ == 0) {
            actor.log().warn("cannot archive the WAL, will retry: reason={}", reason);
        }
        lastFailure = Optional.of(reason);
        Optional<WalToArchive> later = next;
        next = Optional.of(upload);
        later.ifPresent(this::offer);
        actor.timers().start(DatabaseTimer.ARCHIVE, actor.timings().backOff(failures));
    }

    /** Completes when the last upload has ended, however it has. Until then it may still store an object. */
    public CompletionStage<Done> uploadEnded() {
        return lastRequest.handle((answer, failure) -> Done.getInstance());
    }

    /** Forgets the timeline, which was replaced or is being deleted. Callers go on waiting. */
    public void forget() {
        next = Optional.empty();
        running = Optional.empty();
        confirmedCallers = 0;
        searches = 0;
        actor.timers().cancel(DatabaseTimer.ARCHIVE);
        actor.timers().cancel(DatabaseTimer.FIND_END);
    }
}
