package io.spg99.safekeeper.store;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.quorum.QuorumReply;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.TimelineBase;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Scheduler;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;

/**
 * Copies to this store the timelines that it lacks and both others have. It handles only sleeping databases, because an
 * awake one brings its Safekeepers up to date itself. It is a child of {@link StoreSeat} for as long as this store
 * holds its seat.
 *
 * <pre>
 * on            does, then
 * SCAN          asks both others for their timelines          -> Scanned
 * Scanned       one timeline after the other: asks both others whether it is quiet
 * Described     takes its next generation, which no writer will have, and brings all to this store -> Filled
 * CHECK         asks both others whether they still have it, while it is being copied -> Checked
 * Filled        rests for as long as that took: others need the disks, too
 * nothing left  SCAN again, soon if something is lacking
 * </pre>
 */
final class Refill extends AbstractBehavior<Refill.Message> {

    sealed interface Message {}

    private enum Tick implements Message {
        SCAN,
        NEXT,
        CHECK
    }

    private record Scanned(
            @Nullable Set<TimelineId> timelines, @Nullable Throwable failure) implements Message {}

    private record Described(TimelineId timeline, @Nullable List<StoreMessage.Described> by) implements Message {}

    private record Filling(TimelineId timeline, ActorRef<QuorumCommand> quorum) {}

    private record Checked(Filling filling, @Nullable List<StoreMessage.Described> by) implements Message {}

    private record Filled(Filling filling, @Nullable QuorumReply reply) implements Message {}

    /**
     * @param others the stores that have the two other seats and can be reached, by seat
     * @param votes whether this store has a vote in a timeline
     * @param quorum creates the WAL quorum of a timeline
     */
    record World(
            Supplier<Map<SafekeeperId, ActorRef<StoreMessage>>> others,
            Predicate<TimelineId> votes,
            Function<TimelineBase, Behavior<QuorumCommand>> quorum,
            ActorRef<StoreMessage> parent) {}

    /**
     * @param lacking how many this store lacks of the {@code known} timelines that both others have
     */
    record Progress(int known, int lacking) implements StoreMessage.Private {}

    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(5);

    /** The time limit for copying all WAL that is in no snapshot. */
    static final Duration FILL_LIMIT = Duration.ofMinutes(10);

    private static final Duration SCAN_SOON = Duration.ofSeconds(3);

    /**
     * The interval per thousand timelines, because a scan transfers all their names. A timeline may have been created
     * while this Safekeeper was unavailable.
     */
    private static final Duration SCAN_AGAIN = Duration.ofMinutes(1);

    private static final int LONGEST_SCAN_AGAIN = 10;

    private static final Duration SHORTEST_REST = Duration.ofMillis(5);
    private static final Duration LONGEST_REST = Duration.ofSeconds(5);

    /** The limit of the back-off, in scans, for a timeline that could not be copied. Each attempt uses a generation. */
    private static final int MOST_SCANS_LEFT_OUT = 256;

    private final World world;
    private final Scheduler scheduler;
    private final TimerScheduler<Message> timers;
    private final Deque<TimelineId> next = new ArrayDeque<>();

    /** For each timeline that could not be copied, the number of scans that still skip it. */
    private final Map<TimelineId, Integer> leftOut = new HashMap<>();

    private final Map<TimelineId, Integer> failures = new HashMap<>();

    private Set<TimelineId> known = Set.of();
    private long began;
    private Optional<Filling> filling = Optional.empty();

    static Behavior<Message> create(World world) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> new Refill(context, timers, world)));
    }

    private Refill(ActorContext<Message> context, TimerScheduler<Message> timers, World world) {
        super(context);
        context.setLoggerName(Refill.class);
        this.world = world;
        this.scheduler = context.getSystem().scheduler();
        this.timers = timers;
        timers.startSingleTimer(Tick.SCAN, Duration.ofMillis(200));
    }

    @Override
    public Receive<Message> createReceive() {
        return newReceiveBuilder().onMessage(Message.class, this::onMessage).build();
    }

    private Behavior<Message> onMessage(Message message) {
        switch (message) {
            case Tick tick -> {
                switch (tick) {
                    case SCAN -> scan();
                    case NEXT -> describeNext();
                    case CHECK ->
                        filling.ifPresent(current -> getContext()
                                .pipeToSelf(describe(current.timeline()), (by, failure) -> new Checked(current, by)));
                }
            }
            case Scanned scanned -> onScanned(scanned);
            case Described described -> onDescribed(described);
            case Checked checked -> onChecked(checked);
            case Filled filled -> onFilled(filled);
        }
        return this;
    }

    private void scan() {
        Collection<ActorRef<StoreMessage>> others = world.others().get().values();
        if (others.size() < SafekeeperId.ALL.size() - 1) {
            timers.startSingleTimer(Tick.SCAN, SCAN_SOON);
            return;
        }
        CompletionStage<Set<TimelineId>> both = others.stream()
                .map(other -> timelines(other, "", new TreeSet<>(BY_NAME)))
                .reduce((one, two) -> one.thenCombine(two, Refill::common))
                .orElseThrow();
        getContext().pipeToSelf(both, Scanned::new);
    }

    private static final Comparator<TimelineId> BY_NAME = Comparator.comparing(TimelineId::value);

    private static Set<TimelineId> common(Set<TimelineId> one, Set<TimelineId> two) {
        one.retainAll(two);
        return one;
    }

    private CompletionStage<Set<TimelineId>> timelines(
            ActorRef<StoreMessage> other, String after, Set<TimelineId> before) {
        return this.<StoreMessage.Listed>ask(other, replyTo -> new StoreMessage.Ask(after, replyTo))
                .thenCompose(page -> {
                    before.addAll(page.timelines());
                    return page.more()
                            ? timelines(other, page.timelines().getLast().value(), before)
                            : CompletableFuture.completedFuture(before);
                });
    }

    private void onScanned(Scanned scanned) {
        Set<TimelineId> found = scanned.timelines();
        if (found == null) {
            getContext()
                    .getLog()
                    .info(
                            "cannot list the timelines of the other Safekeepers, will retry: {}",
                            String.valueOf(scanned.failure()));
            timers.startSingleTimer(Tick.SCAN, SCAN_SOON);
            return;
        }
        known = found;
        next.clear();
        for (TimelineId timeline : lacking()) {
            if (leftOut.merge(timeline, -1, Integer::sum) < 0) {
                next.add(timeline);
            }
        }
        leftOut.keySet().retainAll(found);
        failures.keySet().retainAll(found);
        report();
        describeNext();
    }

    private List<TimelineId> lacking() {
        return known.stream().filter(timeline -> !world.votes().test(timeline)).toList();
    }

    private void report() {
        world.parent().tell(new Progress(known.size(), lacking().size()));
    }

    private void describeNext() {
        TimelineId timeline = next.poll();
        if (timeline == null) {
            report();
            int thousands = Math.clamp(known.size() / 1000, 1, LONGEST_SCAN_AGAIN);
            timers.startSingleTimer(Tick.SCAN, lacking().isEmpty() ? SCAN_AGAIN.multipliedBy(thousands) : SCAN_SOON);
            return;
        }
        began = System.nanoTime();
        getContext().pipeToSelf(describe(timeline), (by, failure) -> new Described(timeline, by));
    }

    private CompletionStage<List<StoreMessage.Described>> describe(TimelineId timeline) {
        List<CompletableFuture<StoreMessage.Described>> answers = new ArrayList<>();
        for (ActorRef<StoreMessage> other : world.others().get().values()) {
            answers.add(ask(other, replyTo -> new StoreMessage.Describe(timeline, replyTo)));
        }
        return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
                .thenApply(done ->
                        answers.stream().map(CompletableFuture::resultNow).toList());
    }

    private <R> CompletableFuture<R> ask(ActorRef<StoreMessage> other, Function<ActorRef<R>, StoreMessage> question) {
        return AskPattern.<StoreMessage, R>ask(other, question::apply, ANSWER_LIMIT, scheduler)
                .toCompletableFuture();
    }

    private void onDescribed(Described described) {
        List<StoreMessage.Described> by = Optional.ofNullable(described.by()).orElse(List.of());
        TimelineId timeline = described.timeline();
        // A copy can be running already if the question is from before a restart of this actor.
        boolean ready = filling.isEmpty()
                && by.size() == SafekeeperId.ALL.size() - 1
                && by.stream().allMatch(each -> each.quiet() && each.base().isPresent())
                && !world.votes().test(timeline);
        if (!ready) {
            // The timeline's own quorum copies it here, or else the next scan does.
            timers.startSingleTimer(Tick.NEXT, SHORTEST_REST);
            return;
        }
        int generation =
                by.stream().mapToInt(StoreMessage.Described::promised).max().orElseThrow() + 1;
        ActorRef<QuorumCommand> quorum = getContext()
                .spawnAnonymous(world.quorum().apply(by.getFirst().base().orElseThrow()));
        CompletionStage<QuorumReply> filled = AskPattern.ask(
                quorum,
                replyTo -> new QuorumCommand.Refill(generation, replyTo),
                FILL_LIMIT.plus(ANSWER_LIMIT),
                scheduler);
        Filling begun = new Filling(timeline, quorum);
        getContext().pipeToSelf(filled, (reply, failure) -> new Filled(begun, reply));
        filling = Optional.of(begun);
        timers.startSingleTimer(Tick.CHECK, SCAN_SOON);
    }

    /** The copy of a timeline that was deleted meanwhile finds no WAL, and would hold up all others until its limit. */
    private void onChecked(Checked checked) {
        Filling current = checked.filling();
        if (!filling.equals(Optional.of(current))) {
            return;
        }
        List<StoreMessage.Described> by = Optional.ofNullable(checked.by()).orElse(List.of());
        if (by.size() == SafekeeperId.ALL.size() - 1
                && by.stream().allMatch(each -> each.base().isEmpty())) {
            getContext()
                    .getLog()
                    .info("timeline={} is not copied: the other Safekeepers no longer have it", current.timeline());
            endFilling(current);
        } else {
            timers.startSingleTimer(Tick.CHECK, SCAN_SOON);
        }
    }

    private void endFilling(Filling ended) {
        getContext().stop(ended.quorum());
        filling = Optional.empty();
        timers.cancel(Tick.CHECK);
        timers.startSingleTimer(Tick.NEXT, rest(Duration.ofNanos(System.nanoTime() - began)));
    }

    private void onFilled(Filled filled) {
        Filling ended = filled.filling();
        TimelineId timeline = ended.timeline();
        if (!filling.equals(Optional.of(ended))) {
            return;
        }
        if (filled.reply() instanceof QuorumReply.Whole) {
            failures.remove(timeline);
            leftOut.remove(timeline);
            report();
        } else {
            getContext().getLog().info("timeline={} could not be copied yet: {}", timeline, filled.reply());
            int scans = failures.merge(timeline, 1, (before, one) -> Math.min(2 * before, MOST_SCANS_LEFT_OUT));
            leftOut.put(timeline, scans);
        }
        endFilling(ended);
    }

    private static Duration rest(Duration work) {
        if (work.compareTo(SHORTEST_REST) < 0) {
            return SHORTEST_REST;
        }
        return work.compareTo(LONGEST_REST) > 0 ? LONGEST_REST : work;
    }
}
