package io.spg99.storage.safekeeper;

import io.spg99.base.actor.WireNames;
import io.spg99.postgres.wal.SafekeeperGroup;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;

/**
 * The Safekeepers of one group that the receptionist knows, on this node and in the cluster. Spawn {@link #follow} once,
 * for as long as the directory is used.
 */
public final class ReceptionistSafekeepers implements SafekeeperDirectory {

    private volatile Map<SafekeeperId, ActorRef<SafekeeperCommand>> reachable = Map.of();

    private final SafekeeperGroup group;

    public ReceptionistSafekeepers(SafekeeperGroup group) {
        this.group = group;
    }

    /** The key under which a group's Safekeeper of that ID registers. */
    public static ServiceKey<SafekeeperCommand> key(SafekeeperGroup group, SafekeeperId id) {
        return WireNames.serviceKey(SafekeeperCommand.class, "spg99-safekeeper-" + group.qualify(id.value()));
    }

    /**
     * Keeps this directory up to date.
     *
     * @param changed gets the reachable Safekeepers whenever they change; it must not block
     */
    public Behavior<Receptionist.Listing> follow(Consumer<Set<SafekeeperId>> changed) {
        return Behaviors.setup(context -> {
            for (SafekeeperId id : SafekeeperId.ALL) {
                context.getSystem().receptionist().tell(Receptionist.subscribe(key(group, id), context.getSelf()));
            }
            return Behaviors.receiveMessage(listing -> {
                Set<SafekeeperId> before = reachable.keySet();
                onListing(listing);
                if (!before.equals(reachable.keySet())) {
                    changed.accept(new TreeSet<>(reachable.keySet()));
                }
                return Behaviors.same();
            });
        });
    }

    private void onListing(Receptionist.Listing listing) {
        Map<SafekeeperId, ActorRef<SafekeeperCommand>> next = new HashMap<>(reachable);
        for (SafekeeperId id : SafekeeperId.ALL) {
            if (listing.isForKey(key(group, id))) {
                // After a restart or a replacement, two may be listed for a moment. Either will do, because requests
                // are repeated until they are answered, and each answer names its sender.
                listing.getServiceInstances(key(group, id)).stream()
                        .findFirst()
                        .ifPresentOrElse(instance -> next.put(id, instance), () -> next.remove(id));
            }
        }
        reachable = Map.copyOf(next);
    }

    @Override
    public Map<SafekeeperId, ActorRef<SafekeeperCommand>> reachable() {
        return reachable;
    }
}
