package io.spg99.pageserver.seal;

import io.spg99.base.fair.FairPool;
import io.spg99.base.fair.Requester;
import io.spg99.base.thread.Blocking;
import io.spg99.postgres.MissingBuildException;
import io.spg99.storage.history.Commits;
import io.spg99.storage.history.HistoryAnswer;
import io.spg99.storage.history.HistoryClient;
import io.spg99.storage.history.HistoryServiceCommand;
import io.spg99.storage.history.Inspection;
import io.spg99.storage.history.NotableCommit;
import io.spg99.storage.history.SealRefusedException;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.PreRestart;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Archives, seals and collects timelines for their Database actors, and finishes deletions by itself. It keeps nothing
 * but the work in progress. Each kind of work has threads of its own, so a branch never waits for a collection or for
 * the snapshots of other timelines, and archiving waits for none of them.
 */
public final class HistoryService {

    private static final Logger LOG = LoggerFactory.getLogger(HistoryService.class);

    /** Uploads mostly wait for the bucket. This many keep a thousand busy databases within seconds of their commits. */
    private static final int ARCHIVERS = 32;

    /** {@link SharedReplays} lets only a few of them run PostgreSQL. The others mostly wait for the bucket. */
    private static final int SEALERS = 32;

    /** One tenant cannot take these, because a seal keeps its thread while it waits for its replay. */
    private static final int SEALERS_FOR_OTHERS = 16;

    private static final int PREPARERS = Math.max(4, Runtime.getRuntime().availableProcessors() / 2);
    private static final int READERS = 8;
    private static final int COLLECTORS = 2;
    private static final int INSPECTORS = 2;

    /** The replays that {@link SharedReplays} does not limit: those of preparations, of repairs and of the scrubber. */
    public static final int MOST_SERVERS = PREPARERS + INSPECTORS + 1;

    private static final int MOST_WAITING = 100_000;
    private static final Duration SWEEP_INTERVAL = Duration.ofMinutes(5);

    /** A sender repeats its request after each answer, so one that is silent for this long has cancelled it or is gone. */
    private static final Duration ABANDONED_AFTER = HistoryClient.ANSWER_TIME.multipliedBy(5);

    private final HistoryWork work;
    private final FairPool archivers = threads("archive", ARCHIVERS);
    private final FairPool sealers = threads("seal", SEALERS + SEALERS_FOR_OTHERS, SEALERS);
    private final FairPool trials = threads("trial", SEALERS + SEALERS_FOR_OTHERS, SEALERS);

    private final FairPool scheduled = threads("point", SharedReplays.MOST_SCHEDULED);

    /** A script can take minutes, so one tenant gets only half of these. */
    private final FairPool preparers = threads("prepare", PREPARERS, PREPARERS / 2);

    private final FairPool readers = threads("history", READERS);
    private final FairPool collectors = threads("collect", COLLECTORS);
    private final ThreadPoolExecutor sweeper = Blocking.pool(1, Duration.ofSeconds(30), MOST_WAITING, named("sweep"));

    private final FairPool inspectors = threads("verify", INSPECTORS);
    /** One thread, so that the limit on the rate holds for the node. */
    private final FairPool scrubber = threads("scrub", 1);

    /** The running work, by a key that a repeated request has too. A worker's thread removes its entry. */
    private final Map<String, CompletableFuture<HistoryAnswer>> running = new ConcurrentHashMap<>();

    /** For the keys of verifications and repairs, the {@link System#nanoTime} of the last request. */
    private final Map<String, Long> lastAsked = new ConcurrentHashMap<>();

    /** The threads and their work outlive a restart of the actor, so a repeated request does not run twice. */
    public static Behavior<HistoryServiceCommand> create(HistoryWork work) {
        return Behaviors.setup(new HistoryService(work)::serve);
    }

    private HistoryService(HistoryWork work) {
        this.work = work;
    }

    private Behavior<HistoryServiceCommand> serve(ActorContext<HistoryServiceCommand> context) {
        Cancellable sweeps = context.getSystem()
                .scheduler()
                .scheduleWithFixedDelay(
                        SWEEP_INTERVAL, SWEEP_INTERVAL, this::sweepUnlessBusy, context.getExecutionContext());
        context.getSystem().receptionist().tell(Receptionist.register(HistoryClient.KEY, context.getSelf()));
        return Behaviors.receive(HistoryServiceCommand.class)
                .onMessage(HistoryServiceCommand.class, this::onCommand)
                .onSignal(PreRestart.class, _ -> onPreRestart(sweeps))
                .onSignal(PostStop.class, _ -> onPostStop(sweeps))
                .build();
    }

    private static FairPool threads(String name, int count) {
        return threads(name, count, count);
    }

    private static FairPool threads(String name, int count, int perTenant) {
        return new FairPool(count, perTenant, MOST_WAITING, named(name));
    }

    private static ThreadFactory named(String name) {
        return Thread.ofPlatform().daemon().name(name).factory();
    }

    /** Returns the requester for a command that names no tenant. */
    private static Requester requesterOf(TimelineBase base) {
        return Requester.of(base.timeline().value());
    }

    private Behavior<HistoryServiceCommand> onCommand(HistoryServiceCommand command) {
        var _ = start(command)
                .copy()
                .completeOnTimeout(
                        new HistoryAnswer.Working(), HistoryClient.ANSWER_TIME.toMillis(), TimeUnit.MILLISECONDS)
                .thenAccept(command.replyTo()::tell);
        return Behaviors.same();
    }

    private CompletableFuture<HistoryAnswer> start(HistoryServiceCommand command) {
        return switch (command) {
            case HistoryServiceCommand.Archive archive ->
                run(
                        key("archive", archive.base().timeline(), archive.end(), archive.examineFrom()),
                        archivers,
                        requesterOf(archive.base()),
                        () -> archive(archive));
            case HistoryServiceCommand.Seal seal -> startSeal(seal.request());
            case HistoryServiceCommand.Collect collect ->
                run(
                        key("collect", collect.base().timeline(), collect.keepFrom()),
                        collectors,
                        requesterOf(collect.base()),
                        () -> new HistoryAnswer.Collected(work.collect(collect.base(), collect.keepFrom())));
            case HistoryServiceCommand.Inspect inspect -> inspect(inspect.inspection());
            case HistoryServiceCommand.ListCommits list ->
                run(
                        key("list", list.base().timeline(), list.since(), list.before(), list.limit(), list.cutsAt()),
                        readers,
                        requesterOf(list.base()),
                        () -> list(list));
        };
    }

    private CompletableFuture<HistoryAnswer> startSeal(SealRequest request) {
        return run(
                key("seal", request.timeline()),
                threadsFor(request),
                SharedReplays.requesterOf(request),
                () -> seal(request));
    }

    /** A trial keeps its thread while it waits for its turn, which can take hours. */
    private FairPool threadsFor(SealRequest request) {
        if (SharedReplays.runsTenantCode(request)) {
            return preparers;
        }
        if (request.scheduled()) {
            return scheduled;
        }
        return SharedReplays.isTrialOrRehearsal(request) ? trials : sealers;
    }

    private CompletableFuture<HistoryAnswer> inspect(Inspection inspection) {
        String key = key(inspection.mode(), inspection.owner().databaseId());
        lastAsked.put(key, System.nanoTime());
        Requester requester =
                new Requester(inspection.owner().tenant(), inspection.owner().databaseId());
        return run(key, inspection.mode() == Inspection.Mode.SCRUB ? scrubber : inspectors, requester, () -> {
            try {
                return WatchedWork.<HistoryAnswer>run(
                                () -> isAbandoned(key), () -> new HistoryAnswer.Inspected(work.inspect(inspection)))
                        .orElseGet(() ->
                                new HistoryAnswer.Failed("nobody has waited for the verification", Optional.empty()));
            } finally {
                lastAsked.remove(key);
            }
        });
    }

    private boolean isAbandoned(String key) {
        Long asked = lastAsked.get(key);
        return asked != null && System.nanoTime() - asked > ABANDONED_AFTER.toNanos();
    }

    private static String key(Object... parts) {
        return Arrays.toString(parts);
    }

    /** Starts the work unless it is running. The result never fails. */
    private CompletableFuture<HistoryAnswer> run(
            String key, FairPool threads, Requester requester, Callable<HistoryAnswer> task) {
        CompletableFuture<HistoryAnswer> known = running.get(key);
        if (known != null) {
            return known;
        }
        CompletableFuture<HistoryAnswer> result =
                threads.submit(requester, task).exceptionally(HistoryService::failed);
        running.put(key, result);
        return result.whenComplete((answer, failure) -> running.remove(key, result));
    }

    private static HistoryAnswer failed(Throwable failure) {
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        if (cause instanceof IOException) {
            return new HistoryAnswer.Failed(String.valueOf(cause.getMessage()), MissingBuildException.behind(cause));
        }
        LOG.error("the history service has failed unexpectedly", cause);
        return new HistoryAnswer.Failed(cause.toString(), MissingBuildException.behind(cause));
    }

    private HistoryAnswer archive(HistoryServiceCommand.Archive archive) throws IOException {
        if (archive.examineFrom().isPresent()) {
            return new HistoryAnswer.Archived(work.archiveAndExamine(
                    archive.base(), archive.history(), archive.examineFrom().get(), archive.end(), archive.sources()));
        }
        work.archive(archive.base(), archive.history(), archive.end(), archive.sources());
        return new HistoryAnswer.Archived(Optional.empty());
    }

    private HistoryAnswer seal(SealRequest request) throws IOException {
        try {
            return new HistoryAnswer.SealMade(work.seal(request));
        } catch (SealRefusedException e) {
            return new HistoryAnswer.SealRefused(String.valueOf(e.getMessage()));
        }
    }

    private HistoryAnswer list(HistoryServiceCommand.ListCommits list) throws IOException {
        Commits found = work.commits(list.base(), list.since(), list.before(), list.limit() + 1);
        List<NotableCommit> listed = NotableCommit.first(found.notable(), list.limit());
        return new HistoryAnswer.Listed(
                new Commits(found.end(), found.lastCommitAt(), listed, found.setBackTo()),
                listed.size() < found.notable().size(),
                work.earliest(list.base(), list.since()),
                work.builds(),
                list.cutsAt().isPresent()
                        ? Optional.of(work.cuts(list.base(), list.cutsAt().get()))
                        : Optional.empty());
    }

    private void sweepUnlessBusy() {
        if (sweeper.getActiveCount() == 0) {
            sweeper.execute(this::sweep);
        }
    }

    private void sweep() {
        try {
            work.sweep();
        } catch (IOException e) {
            LOG.warn(
                    "cannot finish the deletion of timelines, will try again in {}: {}",
                    SWEEP_INTERVAL,
                    e.getMessage());
        }
    }

    private static Behavior<HistoryServiceCommand> onPreRestart(Cancellable sweeps) {
        sweeps.cancel();
        return Behaviors.same();
    }

    private Behavior<HistoryServiceCommand> onPostStop(Cancellable sweeps) {
        sweeps.cancel();
        List.of(archivers, sealers, trials, scheduled, preparers, readers, collectors, inspectors, scrubber)
                .forEach(FairPool::shutDown);
        sweeper.shutdownNow();
        return Behaviors.same();
    }
}
