package io.spg99.storage.pageserver;

import io.spg99.base.actor.WireNames;
import io.spg99.storage.StorageMessage;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;

/** Tells other nodes where a Pageserver's page service listens. */
public final class PageServiceLocator {

    public static final ServiceKey<Locate> KEY = WireNames.serviceKey(Locate.class, "spg99-page-service");

    public record Locate(ActorRef<Located> replyTo) implements StorageMessage {}

    public record Located(ActorRef<Locate> locator, String host, int port) implements StorageMessage {}

    private PageServiceLocator() {}

    public static Behavior<Locate> create(String host, int port) {
        return Behaviors.setup(context -> {
            context.getSystem().receptionist().tell(Receptionist.register(KEY, context.getSelf()));
            return Behaviors.receiveMessage(locate -> {
                locate.replyTo().tell(new Located(context.getSelf(), host, port));
                return Behaviors.same();
            });
        });
    }
}
