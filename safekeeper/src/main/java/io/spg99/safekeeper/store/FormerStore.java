package io.spg99.safekeeper.store;

import io.spg99.storage.safekeeper.StoreReport;
import java.time.Duration;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;

/**
 * The only remaining activity of a Safekeeper that was replaced: it keeps reporting that fact for as long as it runs,
 * in case an operator looks for it.
 */
final class FormerStore {

    /** The report is repeated at this interval, because listeners forget one that is not. */
    private static final Duration REPEAT = Duration.ofSeconds(2);

    private sealed interface Message {}

    private record Listed(Set<ActorRef<StoreReport>> listeners) implements Message {}

    private enum Tick implements Message {
        REPEAT
    }

    private FormerStore() {}

    static Behavior<?> create(StoreReport report) {
        return Behaviors.<Message>setup(context -> Behaviors.withTimers(timers -> {
            ServiceKey<StoreReport> key = StoreReport.listeners(report.group());
            ActorRef<Receptionist.Listing> listings = context.messageAdapter(
                    Receptionist.Listing.class, listing -> new Listed(listing.getServiceInstances(key)));
            context.getSystem().receptionist().tell(Receptionist.subscribe(key, listings));
            timers.startTimerWithFixedDelay(Tick.REPEAT, REPEAT);
            return telling(report, Set.of());
        }));
    }

    private static Behavior<Message> telling(StoreReport report, Set<ActorRef<StoreReport>> listeners) {
        listeners.forEach(listener -> listener.tell(report));
        return Behaviors.receiveMessage(message -> switch (message) {
            case Listed listed -> telling(report, listed.listeners());
            case Tick ignored -> telling(report, listeners);
        });
    }
}
