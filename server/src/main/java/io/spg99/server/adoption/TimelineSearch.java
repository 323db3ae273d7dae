package io.spg99.server.adoption;

import io.spg99.catalog.sql.RowPage;
import io.spg99.control.cluster.UnknownTimelines;
import io.spg99.control.cluster.UnknownTimelines.Refused.Kind;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.server.adoption.BucketService.Answer;
import io.spg99.server.adoption.BucketService.Command;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Gatherers;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.receptionist.Receptionist;

/**
 * Compares the bucket with the journal, on a control node.
 *
 * <p>The order of the reads keeps a timeline that is in use out of the result. The journal names a timeline before its
 * first object is written, and keeps naming it until its deletion marker is written. So the bucket is listed first,
 * then the journal is read, and then the markers are checked.
 */
public final class TimelineSearch implements UnknownTimelines {

    /** Describing a timeline takes several requests to the bucket, and a recovery leaves only a few. */
    private static final int MOST_LISTED = 100;

    /** This limit is shorter than the API's limit for a request. */
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(30);

    private final ActorSystem<?> system;
    private final Supplier<CompletionStage<Set<TimelineId>>> inUse;

    /** @param inUse reads from the journal which timelines the databases use */
    public TimelineSearch(ActorSystem<?> system, Supplier<CompletionStage<Set<TimelineId>>> inUse) {
        this.system = system;
        this.inUse = inUse;
    }

    @Override
    public CompletionStage<RowPage<Timeline>> list() {
        return listBucket(new ArrayList<>())
                .thenCompose(stored -> inUse.get().thenCompose(used -> {
                    List<TimelineId> unknown =
                            stored.stream().filter(id -> !used.contains(id)).toList();
                    List<TimelineId> first = unknown.stream().limit(MOST_LISTED).toList();
                    int omitted = unknown.size() - first.size();
                    return describe(first).thenApply(found -> new RowPage<>(found, (long) found.size() + omitted));
                }));
    }

    @Override
    public CompletionStage<LocatedMoment> locate(TimelineId id) {
        return requireUnknown(id)
                .thenApply(timeline -> timeline.source()
                        .orElseThrow(() -> new Refused(
                                Kind.CONFLICT,
                                "the timeline cannot be adopted: "
                                        + timeline.problem().orElseThrow())));
    }

    @Override
    public CompletionStage<Timeline> delete(TimelineId id) {
        return requireUnknown(id)
                .thenCompose(
                        timeline -> ask(BucketService.Deleted.class, replyTo -> new BucketService.Delete(id, replyTo))
                                .thenApply(deleted -> timeline));
    }

    @Override
    public CompletionStage<Leftovers> leftOf(List<TimelineId> deleted) {
        CompletionStage<Leftovers> all = CompletableFuture.completedStage(Leftovers.NONE);
        for (List<TimelineId> some :
                deleted.stream().gather(Gatherers.windowFixed(MOST_LISTED)).toList()) {
            all = all.thenCompose(before -> leftForAll(some).thenApply(before::and));
        }
        return all;
    }

    /** Each Pageserver ends its own uploads before it lists the bucket. The answer with the most leftovers counts. */
    private CompletionStage<Leftovers> leftForAll(List<TimelineId> ids) {
        return services().thenCompose(listing -> {
            Set<ActorRef<Command>> all = listing.getAllServiceInstances(BucketService.KEY);
            if (all.isEmpty() || !listing.getServiceInstances(BucketService.KEY).containsAll(all)) {
                throw unconfirmed();
            }
            return all.stream()
                    .map(service -> left(service, ids))
                    .reduce((one, other) -> one.thenCombine(
                            other, BinaryOperator.maxBy(Comparator.comparingInt(Leftovers::unfinished))))
                    .orElseThrow();
        });
    }

    private CompletionStage<Leftovers> left(ActorRef<Command> service, List<TimelineId> ids) {
        return send(service, replyTo -> new BucketService.FindLeft(ids, replyTo))
                .exceptionally(_ -> {
                    throw unconfirmed();
                })
                .thenApply(answer -> expect(BucketService.Left.class, answer).leftovers());
    }

    private static Refused unconfirmed() {
        return new Refused(
                Kind.UNAVAILABLE,
                "the databases are purged, but the receipt needs an answer from every Pageserver, of release 0.7.0 or"
                        + " later: 'spg99 nodes' shows the nodes");
    }

    private CompletionStage<Timeline> requireUnknown(TimelineId id) {
        return listBucket(new ArrayList<>())
                .thenCompose(stored -> inUse.get().thenCompose(used -> {
                    if (used.contains(id)) {
                        throw new Refused(
                                Kind.CONFLICT,
                                "a database uses this timeline: GET /v2/timelines/unknown lists those that none uses");
                    }
                    return describe(stored.contains(id) ? List.of(id) : List.of());
                }))
                .thenApply(
                        found -> found.stream()
                                .findFirst()
                                .orElseThrow(
                                        () -> new Refused(
                                                Kind.NOT_FOUND,
                                                "there is no unknown timeline with this id, or it was purged: GET /v2/timelines/unknown lists them")));
    }

    /** Adds the ids that follow those in {@code found}. */
    private CompletionStage<List<TimelineId>> listBucket(List<TimelineId> found) {
        String after = found.isEmpty() ? "" : found.getLast().value();
        return ask(BucketService.Listed.class, replyTo -> new BucketService.ListIds(after, replyTo))
                .thenCompose(listed -> {
                    found.addAll(listed.ids());
                    return listed.more() ? listBucket(found) : CompletableFuture.completedStage(found);
                });
    }

    private CompletionStage<List<Timeline>> describe(List<TimelineId> ids) {
        return ask(BucketService.Described.class, replyTo -> new BucketService.Describe(ids, replyTo))
                .thenApply(BucketService.Described::timelines);
    }

    private <T> CompletionStage<T> ask(Class<T> expected, Function<ActorRef<Answer>, Command> command) {
        return service().thenCompose(service -> send(service, command)).thenApply(answer -> expect(expected, answer));
    }

    private CompletionStage<Answer> send(ActorRef<Command> service, Function<ActorRef<Answer>, Command> command) {
        return AskPattern.<Command, Answer>ask(service, command::apply, ANSWER_LIMIT, system.scheduler());
    }

    private static <T> T expect(Class<T> expected, Answer answer) {
        return switch (answer) {
            case BucketService.Refusal refusal -> throw new Refused(Kind.CONFLICT, refusal.reason());
            case BucketService.Failed failed ->
                throw new Refused(Kind.UNAVAILABLE, "a request to the bucket has failed: " + failed.reason());
            default -> expected.cast(answer);
        };
    }

    private CompletionStage<Receptionist.Listing> services() {
        return AskPattern.<Receptionist.Command, Receptionist.Listing>ask(
                system.receptionist(),
                replyTo -> Receptionist.find(BucketService.KEY, replyTo),
                ANSWER_LIMIT,
                system.scheduler());
    }

    private CompletionStage<ActorRef<Command>> service() {
        return services()
                .thenApply(listing -> listing.getServiceInstances(BucketService.KEY).stream()
                        .findAny()
                        .orElseThrow(() -> new Refused(
                                Kind.UNAVAILABLE,
                                "no Pageserver of this version can be reached: 'spg99 nodes' shows the nodes")));
    }
}
