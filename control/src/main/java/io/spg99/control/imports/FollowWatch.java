package io.spg99.control.imports;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.database.ImportRows;
import io.spg99.lifecycle.model.DatabaseSpec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Consumer;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Checks every few seconds each import that follows its source, and stores in its mark why no change arrives. It runs
 * on every control node, and all come to the same result.
 */
public final class FollowWatch {

    private static final Duration INTERVAL = Duration.ofSeconds(4);

    /**
     * While no import follows its source, the catalog is read once a minute, or when this node has stored a new report.
     */
    private static final int IDLE_TICKS = 15;

    public sealed interface Message {}

    private enum Tick implements Message {
        INSTANCE
    }

    /** @param verdicts by the ID of the database */
    private record Looked(Map<String, FollowVerdict> verdicts) implements Message {}

    /** @param stalled gets the IDs of the databases that have an error, after each look */
    public record Ports(ImportRows imports, SubscriptionProbe probe, Consumer<List<String>> stalled) {}

    private final ActorContext<Message> context;
    private final TimerScheduler<Message> timers;
    private final Ports ports;

    private FollowWatch(ActorContext<Message> context, TimerScheduler<Message> timers, Ports ports) {
        this.context = context;
        this.timers = timers;
        this.ports = ports;
    }

    public static Behavior<Message> create(Ports ports) {
        return Behaviors.setup(
                context -> Behaviors.withTimers(timers -> new FollowWatch(context, timers, ports).pause(Map.of(), 0)));
    }

    private Behavior<Message> pause(Map<String, FollowVerdict> verdicts, int idleTicks) {
        timers.startSingleTimer(Tick.INSTANCE, INTERVAL);
        return Behaviors.receiveMessage(message -> switch (message) {
            case Tick tick -> {
                if (!ports.imports().takeNewFollower() && idleTicks > 0) {
                    yield pause(verdicts, idleTicks - 1);
                }
                context.pipeToSelf(look(verdicts), (next, failure) -> new Looked(next == null ? verdicts : next));
                yield Behaviors.same();
            }
            case Looked looked -> pause(looked.verdicts(), looked.verdicts().isEmpty() ? IDLE_TICKS : 0);
        });
    }

    // The methods below run outside the actor.

    /** It reads one database at a time, so that many imports cause no burst of logins. */
    private CompletionStage<Map<String, FollowVerdict>> look(Map<String, FollowVerdict> earlier) {
        Map<String, FollowVerdict> verdicts = new ConcurrentHashMap<>();
        Set<String> stalled = new ConcurrentSkipListSet<>();
        return ports.imports().followers().thenCompose(followers -> {
            CompletionStage<?> all = completedStage(followers);
            for (ImportRows.Follower follower : followers) {
                DatabaseSpec spec = follower.database().spec();
                all = all.thenCompose(previous -> ports.probe().read(follower.database()))
                        .thenCompose(reading -> {
                            FollowVerdict verdict = earlier.getOrDefault(spec.databaseId(), FollowVerdict.NONE)
                                    .next(reading);
                            verdicts.put(spec.databaseId(), verdict);
                            Optional<String> error = verdict.error(follower.error(), spec.tenant() + "/" + spec.name());
                            error.ifPresent(text -> stalled.add(spec.databaseId()));
                            return error.equals(follower.error())
                                    ? completedStage(Done.getInstance())
                                    : ports.imports().stall(spec.databaseId(), error);
                        });
            }
            return all.thenApply(done -> {
                ports.stalled().accept(List.copyOf(stalled));
                return Map.copyOf(verdicts);
            });
        });
    }
}
