package io.spg99.server.resource;

import io.spg99.storage.pageserver.PageServiceLocator;
import java.time.Duration;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.actor.typed.receptionist.Receptionist;

/** Asks each reachable page service for its address, until it has answered, and keeps {@link PageServices} current. */
record PageServiceFollower(
        PageServices services, TimerScheduler<Message> timers, ActorRef<PageServiceLocator.Located> answers) {

    private static final Duration ASK_INTERVAL = Duration.ofSeconds(1);

    sealed interface Message {}

    private record Listed(Set<ActorRef<PageServiceLocator.Locate>> locators) implements Message {}

    private record Answered(PageServiceLocator.Located located) implements Message {}

    private enum AskAgain implements Message {
        INSTANCE
    }

    static Behavior<Message> create(PageServices services) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            ActorRef<Receptionist.Listing> listings = context.messageAdapter(
                    Receptionist.Listing.class,
                    listing -> new Listed(listing.getServiceInstances(PageServiceLocator.KEY)));
            context.getSystem().receptionist().tell(Receptionist.subscribe(PageServiceLocator.KEY, listings));
            return new PageServiceFollower(
                            services, timers, context.messageAdapter(PageServiceLocator.Located.class, Answered::new))
                    .following(Set.of());
        }));
    }

    private Behavior<Message> following(Set<ActorRef<PageServiceLocator.Locate>> reachable) {
        return Behaviors.receiveMessage(message -> switch (message) {
            case Listed listed -> {
                services.keepOnly(listed.locators());
                askUnknown(listed.locators());
                yield following(listed.locators());
            }
            case Answered answered -> {
                if (reachable.contains(answered.located().locator())) {
                    services.add(answered.located());
                }
                yield Behaviors.same();
            }
            case AskAgain again -> {
                askUnknown(reachable);
                yield Behaviors.same();
            }
        });
    }

    private void askUnknown(Set<ActorRef<PageServiceLocator.Locate>> reachable) {
        for (ActorRef<PageServiceLocator.Locate> locator : reachable) {
            if (locator.path().address().hasGlobalScope() && !services.knows(locator)) {
                locator.tell(new PageServiceLocator.Locate(answers));
                timers.startSingleTimer(AskAgain.INSTANCE, ASK_INTERVAL);
            }
        }
    }
}
