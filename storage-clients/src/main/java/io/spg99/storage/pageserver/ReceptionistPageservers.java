package io.spg99.storage.pageserver;

import io.spg99.base.actor.WireNames;
import io.spg99.postgres.wal.TimelineId;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;

/**
 * Spreads the timelines over the Pageservers that the receptionist knows. One instance serves a whole node: spawn
 * {@link #follow} once, for as long as the node lives.
 */
public final class ReceptionistPageservers implements PageserverDirectory {

    /** The key under which Pageservers register. */
    public static final ServiceKey<PageserverCommand> KEY =
            WireNames.serviceKey(PageserverCommand.class, "spg99-pageserver");

    /**
     * @param name includes the node's address, which a reference to a local actor lacks, because all nodes must choose
     *     alike
     */
    private record Named(ActorRef<PageserverCommand> actor, String name) {}

    private volatile List<Named> reachable = List.of();

    /** Keeps this directory up to date. */
    public Behavior<Receptionist.Listing> follow() {
        return Behaviors.setup(context -> {
            context.getSystem().receptionist().tell(Receptionist.subscribe(KEY, context.getSelf()));
            return Behaviors.receiveMessage(listing -> {
                Address own = context.getSystem().address();
                reachable = listing.getServiceInstances(KEY).stream()
                        .map(actor -> new Named(actor, actor.path().toStringWithAddress(own)))
                        .toList();
                return Behaviors.same();
            });
        });
    }

    @Override
    public Optional<ActorRef<PageserverCommand>> of(TimelineId timeline) {
        return of(timeline, pageserver -> true);
    }

    /** Chooses as if only the {@code eligible} Pageservers could be reached. */
    public Optional<ActorRef<PageserverCommand>> of(
            TimelineId timeline, Predicate<ActorRef<PageserverCommand>> eligible) {
        return reachable.stream()
                .filter(server -> eligible.test(server.actor()))
                .max(Comparator.comparingLong(server -> rank(server.name(), timeline)))
                .map(Named::actor);
    }

    public List<ActorRef<PageserverCommand>> all() {
        return reachable.stream().map(Named::actor).toList();
    }

    /**
     * The Pageserver with the highest rank owns the timeline, so only its own timelines move when one comes or goes.
     *
     * <p>The shares are equal only if the ranks are independent. {@link String#hashCode} is linear: the hashes of
     * two addresses would have the same distance for every timeline. So the result is mixed, as in SplitMix64.
     *
     * @param server the path of its actor, with its node's address
     */
    public static long rank(String server, TimelineId timeline) {
        return mix(mix(server.hashCode()) + timeline.value().hashCode());
    }

    private static long mix(long value) {
        long mixed = (value ^ (value >>> 30)) * 0xBF58476D1CE4E5B9L;
        mixed = (mixed ^ (mixed >>> 27)) * 0x94D049BB133111EBL;
        return mixed ^ (mixed >>> 31);
    }
}
