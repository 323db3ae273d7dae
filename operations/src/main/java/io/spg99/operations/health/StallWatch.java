package io.spg99.operations.health;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.control.cluster.Health.Kind;
import io.spg99.lifecycle.view.LongOperation;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Detects stalls while all nodes run: of the shard coordinator, of a database's actor, or of an operation. It runs on
 * every control node, and checks again some seconds after each check has ended. It reports nothing while the catalog is
 * unavailable, because all three then wait for the catalog.
 */
public final class StallWatch {

    static final Duration INTERVAL = Duration.ofSeconds(10);

    /** A failover or a move of the system database takes less time than this. */
    static final Duration SILENCE = Duration.ofSeconds(30);

    private static final Fault NO_COORDINATOR = new Fault(
            Kind.SHARD_COORDINATOR,
            null,
            "",
            "the shard coordinator does not answer, so databases can neither get a node nor move",
            "check /ready of each compute node and stop one that cannot start; otherwise restart the one that has run longest");

    public sealed interface Message {}

    private enum Tick implements Message {
        INSTANCE
    }

    private record Looked(List<Sign> signs) implements Message {}

    /**
     * A sign of a stall. It becomes a fault when it has been the same in every check for some time.
     *
     * @param progress the time begins again when this changes
     */
    private record Sign(Fault fault, String progress, Duration patience) {}

    /**
     * Each stage must end within a limit of its own.
     *
     * @param unanswered the databases whose latest request has timed out
     * @param ask        fails if the actor of this database does not answer
     * @param operations those that should change their progress from time to time
     */
    public record Ports(
            BooleanSupplier catalogAnswers,
            Supplier<CompletionStage<Boolean>> coordinatorAnswers,
            Supplier<Set<String>> unanswered,
            Function<String, CompletionStage<?>> ask,
            Supplier<CompletionStage<List<LongOperation>>> operations,
            Consumer<List<Fault>> found,
            InstantSource clock) {}

    private final ActorContext<Message> context;
    private final TimerScheduler<Message> timers;
    private final Ports ports;
    private final Duration operationStall;

    private StallWatch(
            ActorContext<Message> context, TimerScheduler<Message> timers, Ports ports, Duration operationStall) {
        this.context = context;
        this.timers = timers;
        this.ports = ports;
        this.operationStall = operationStall;
    }

    /** @param operationStall for how long the progress of an operation may stay the same */
    public static Behavior<Message> create(Ports ports, Duration operationStall) {
        return Behaviors.setup(context ->
                Behaviors.withTimers(timers -> new StallWatch(context, timers, ports, operationStall).pause(Map.of())));
    }

    /** @param since when each sign of the last check was first seen */
    private Behavior<Message> pause(Map<Sign, Instant> since) {
        timers.startSingleTimer(Tick.INSTANCE, INTERVAL);
        return Behaviors.receiveMessage(message -> switch (message) {
            case Tick tick -> onTick(since);
            case Looked looked -> onLooked(since, looked.signs());
        });
    }

    private Behavior<Message> onTick(Map<Sign, Instant> since) {
        // A failed check proves nothing, so the known signs stay.
        context.pipeToSelf(look(), (signs, failure) -> new Looked(signs == null ? List.copyOf(since.keySet()) : signs));
        return Behaviors.same();
    }

    private Behavior<Message> onLooked(Map<Sign, Instant> earlier, List<Sign> signs) {
        Instant now = ports.clock().instant();
        Map<Sign, Instant> since = new HashMap<>();
        signs.forEach(sign -> since.put(sign, earlier.getOrDefault(sign, now)));
        Behavior<Message> next = pause(Map.copyOf(since));
        ports.found()
                .accept(signs.stream()
                        .filter(sign ->
                                !now.isBefore(earlier.getOrDefault(sign, now).plus(sign.patience())))
                        .map(Sign::fault)
                        .toList());
        return next;
    }

    private CompletionStage<List<Sign>> look() {
        if (!ports.catalogAnswers().getAsBoolean()) {
            return completedStage(List.of());
        }
        List<CompletionStage<List<Sign>>> parts = new ArrayList<>();
        parts.add(ports.coordinatorAnswers()
                .get()
                .thenApply(answers -> answers ? List.of() : List.of(new Sign(NO_COORDINATOR, "", SILENCE))));
        ports.unanswered().get().stream().sorted().map(this::askAgain).forEach(parts::add);
        parts.add(ports.operations()
                .get()
                .thenApply(all -> all.stream().map(this::sign).toList()));
        return parts.stream()
                .reduce(
                        completedStage(List.of()),
                        (first, second) -> first.thenCombine(
                                second,
                                (some, more) -> Stream.concat(some.stream(), more.stream())
                                        .toList()));
    }

    private CompletionStage<List<Sign>> askAgain(String databaseId) {
        Fault fault = new Fault(
                Kind.DATABASE,
                null,
                databaseId,
                "the actor of database %s does not answer, so requests and wakes for it fail".formatted(databaseId),
                "resolve other problems first; otherwise search the compute nodes' logs for this ID, and restart that node");
        return ports.ask()
                .apply(databaseId)
                .handle((reply, failure) -> failure == null ? List.of() : List.of(new Sign(fault, "", SILENCE)));
    }

    /** The progress can name a tenant's objects, so the message does not quote it. */
    private Sign sign(LongOperation operation) {
        Fault fault = new Fault(
                Kind.OPERATION,
                null,
                operation.id(),
                "operation %s (%s) has shown no progress for %d s or more"
                        .formatted(operation.id(), operation.kind().word(), operationStall.toSeconds()),
                "'spg99 operations --state running' says what it waits for");
        return new Sign(fault, operation.progress().orElse(""), operationStall);
    }
}
