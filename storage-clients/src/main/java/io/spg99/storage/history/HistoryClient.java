package io.spg99.storage.history;

import io.spg99.base.actor.WireNames;
import io.spg99.postgres.MissingBuildException;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.MessageTooLargeException;
import io.spg99.storage.integrity.IntegrityReport;
import io.spg99.storage.pageserver.PageserverDirectory;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalSource;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Scheduler;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;

/**
 * Reaches the history services that the receptionist knows. A timeline's requests go to the node of its Pageserver,
 * whose cache has its layers. One instance serves a whole node: spawn {@link #follow} once.
 */
public final class HistoryClient implements TimelineHistories {

    public static final ServiceKey<HistoryServiceCommand> KEY =
            WireNames.serviceKey(HistoryServiceCommand.class, "spg99-history");

    /** A service answers within this time, if only with {@link HistoryAnswer.Working}. */
    public static final Duration ANSWER_TIME = Duration.ofSeconds(2);

    private static final Duration SILENCE = ANSWER_TIME.multipliedBy(3);
    private static final String SILENT = "the Pageserver has not answered for " + SILENCE.toSeconds() + " s";

    /** Chooses a Pageserver for the system database, whose timeline only a reader of the bucket knows. */
    private static final TimelineId ANY_TIMELINE = new TimelineId("0".repeat(32));

    private final PageserverDirectory pageservers;
    private final Scheduler scheduler;

    private volatile List<ActorRef<HistoryServiceCommand>> reachable = List.of();

    public HistoryClient(PageserverDirectory pageservers, Scheduler scheduler) {
        this.pageservers = pageservers;
        this.scheduler = scheduler;
    }

    /** Keeps the list of services up to date. */
    public Behavior<Receptionist.Listing> follow() {
        return Behaviors.setup(context -> {
            context.getSystem().receptionist().tell(Receptionist.subscribe(KEY, context.getSelf()));
            return Behaviors.receiveMessage(listing -> {
                reachable = listing.getServiceInstances(KEY).stream().sorted().toList();
                return Behaviors.same();
            });
        });
    }

    @Override
    public boolean isReachable() {
        return !reachable.isEmpty();
    }

    @Override
    public CompletionStage<HistoryAnswer.Archived> archive(
            TimelineBase base, WalHistory history, Lsn end, List<WalSource> sources, Optional<Lsn> examineFrom) {
        return ask(
                base.timeline(),
                HistoryAnswer.Archived.class,
                replyTo -> new HistoryServiceCommand.Archive(base, history, end, sources, examineFrom, replyTo));
    }

    @Override
    public CompletionStage<HistoryAnswer.OfSeal> seal(SealRequest request) {
        return ask(
                        request.source().timeline(),
                        HistoryAnswer.OfSeal.class,
                        replyTo -> new HistoryServiceCommand.Seal(request, replyTo))
                .exceptionallyCompose(failure -> MessageTooLargeException.in(failure)
                        .map(tooLarge -> CompletableFuture.<HistoryAnswer.OfSeal>completedStage(
                                new HistoryAnswer.SealRefused(tooLarge.getMessage())))
                        .orElseGet(() -> CompletableFuture.failedStage(failure)));
    }

    @Override
    public CompletionStage<Retained> collect(TimelineBase base, Instant keepFrom) {
        return ask(
                        base.timeline(),
                        HistoryAnswer.Collected.class,
                        replyTo -> new HistoryServiceCommand.Collect(base, keepFrom, replyTo))
                .thenApply(HistoryAnswer.Collected::retained);
    }

    @Override
    public CompletionStage<HistoryAnswer.Listed> commits(
            TimelineBase base, Instant since, Optional<Lsn> before, int limit) {
        return ask(
                base.timeline(),
                HistoryAnswer.Listed.class,
                replyTo ->
                        new HistoryServiceCommand.ListCommits(base, since, before, limit, Optional.empty(), replyTo));
    }

    @Override
    public CompletionStage<List<Lsn>> cuts(TimelineBase base, Instant time) {
        return ask(
                        base.timeline(),
                        HistoryAnswer.Listed.class,
                        replyTo -> new HistoryServiceCommand.ListCommits(
                                base, time, Optional.empty(), 0, Optional.of(time), replyTo))
                .thenApply(listed -> listed.cuts()
                        .filter(cuts -> !cuts.isEmpty())
                        .orElseGet(() -> listed.earliest().stream().toList()));
    }

    private static CompletionStage<Boolean> alwaysWanted() {
        return CompletableFuture.completedStage(true);
    }

    /**
     * Verifies or repairs a database, which can take hours.
     *
     * @param isWanted is asked regularly. Once it says no, the work ends with a {@link CancellationException}
     */
    public CompletionStage<IntegrityReport> inspect(
            Inspection inspection, Supplier<CompletionStage<Boolean>> isWanted) {
        TimelineId timeline = inspection.timelines().isEmpty()
                ? ANY_TIMELINE
                : inspection.timelines().getFirst().id();
        return ask(
                        timeline,
                        HistoryAnswer.Inspected.class,
                        replyTo -> new HistoryServiceCommand.Inspect(inspection, replyTo),
                        isWanted)
                .thenApply(HistoryAnswer.Inspected::report);
    }

    private <T> CompletionStage<T> ask(
            TimelineId timeline, Class<T> expected, Function<ActorRef<HistoryAnswer>, HistoryServiceCommand> command) {
        return ask(timeline, expected, command, HistoryClient::alwaysWanted);
    }

    private <T> CompletionStage<T> ask(
            TimelineId timeline,
            Class<T> expected,
            Function<ActorRef<HistoryAnswer>, HistoryServiceCommand> command,
            Supplier<CompletionStage<Boolean>> isWanted) {
        Optional<ActorRef<HistoryServiceCommand>> service = serviceOf(timeline);
        if (service.isEmpty()) {
            return CompletableFuture.failedStage(new IOException("no Pageserver of this version can be reached"));
        }
        return AskPattern.<HistoryServiceCommand, HistoryAnswer>ask(service.get(), command::apply, SILENCE, scheduler)
                .exceptionallyCompose(failure -> CompletableFuture.failedStage(
                        MessageTooLargeException.in(failure).isPresent() ? failure : new IOException(SILENT)))
                .thenCompose(answer -> {
                    if (answer instanceof HistoryAnswer.Failed failed) {
                        return CompletableFuture.failedStage(failed.missingBuild()
                                .<IOException>map(MissingBuildException::new)
                                .orElseGet(() -> new IOException(failed.reason())));
                    }
                    return answer instanceof HistoryAnswer.Working
                            ? isWanted.get()
                                    .thenCompose(wanted -> wanted
                                            ? ask(timeline, expected, command, isWanted)
                                            : CompletableFuture.failedStage(new CancellationException()))
                            : CompletableFuture.completedStage(expected.cast(answer));
                });
    }

    /** Any service can do the work, if the timeline's own Pageserver has none. */
    private Optional<ActorRef<HistoryServiceCommand>> serviceOf(TimelineId timeline) {
        List<ActorRef<HistoryServiceCommand>> services = reachable;
        Optional<Address> node =
                pageservers.of(timeline).map(pageserver -> pageserver.path().address());
        return services.stream()
                .filter(service -> node.filter(service.path().address()::equals).isPresent())
                .findFirst()
                .or(() -> services.stream()
                        .filter(service -> pageservers.mayWork(service.path().address()))
                        .findFirst());
    }
}
