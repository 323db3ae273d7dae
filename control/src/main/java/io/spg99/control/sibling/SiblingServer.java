package io.spg99.control.sibling;

import io.spg99.base.actor.WireNames;
import io.spg99.compute.sibling.SiblingAnswer;
import io.spg99.compute.sibling.SiblingRequest;
import io.spg99.lifecycle.LifecycleMessage;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;

/**
 * The actor of a control node that takes requests about siblings from all nodes. It replies to each {@link Ask} within
 * {@link #REPLY_WITHIN}, so that a {@link SiblingClient} can tell a slow statement from a lost node. The client asks
 * again until it has the answer, and a request with the same ID runs only once.
 */
public final class SiblingServer {

    static final ServiceKey<Command> KEY = WireNames.serviceKey(Command.class, "spg99-siblings");

    static final Duration REPLY_WITHIN = Duration.ofSeconds(2);

    /** Logins need the catalog's few connections too, so one database cannot keep many requests running. */
    static final int MAX_OF_CALLER = 16;

    private static final int MAX_RUNNING = 256;

    /** A client whose reply was lost asks again within this time. */
    private static final Duration KEEP_ANSWER = Duration.ofSeconds(30);

    public sealed interface Command {}

    /** @param repeated whether a control node may have begun this request before */
    public record Ask(SiblingRequest request, boolean repeated, ActorRef<Reply> replyTo)
            implements Command, LifecycleMessage {}

    /**
     * @param answer empty if the client has to ask again
     * @param begun  false if the request has to wait for others
     */
    public record Reply(Optional<SiblingAnswer> answer, boolean begun) implements LifecycleMessage {}

    private record Finished(SiblingRequest request) implements Command {}

    private record Forget(String id) implements Command {}

    private final ActorContext<Command> context;
    private final BiFunction<SiblingRequest, Boolean, CompletionStage<SiblingAnswer>> statements;

    /** The requests that are running or have just finished, by their IDs. */
    private final Map<String, CompletableFuture<Reply>> replies = new HashMap<>();

    /** The caller of each running request, by the request's ID. */
    private final Map<String, String> running = new HashMap<>();

    private SiblingServer(
            ActorContext<Command> context,
            BiFunction<SiblingRequest, Boolean, CompletionStage<SiblingAnswer>> statements) {
        this.context = context;
        this.statements = statements;
    }

    /** @param statements see {@link SiblingStatements#answer} */
    public static Behavior<Command> create(
            BiFunction<SiblingRequest, Boolean, CompletionStage<SiblingAnswer>> statements) {
        return Behaviors.setup(context -> {
            context.getSystem().receptionist().tell(Receptionist.register(KEY, context.getSelf()));
            return Behaviors.receiveMessage(new SiblingServer(context, statements)::onCommand);
        });
    }

    private Behavior<Command> onCommand(Command command) {
        switch (command) {
            case Ask ask -> onAsk(ask);
            case Finished finished -> onFinished(finished.request());
            case Forget forget -> replies.remove(forget.id());
        }
        return Behaviors.same();
    }

    private void onAsk(Ask ask) {
        SiblingRequest request = ask.request();
        CompletableFuture<Reply> reply = replies.get(request.id());
        if (reply == null && !hasRoom(request.caller())) {
            ask.replyTo().tell(new Reply(Optional.empty(), false));
            return;
        }
        (reply == null ? begin(ask) : reply)
                .copy()
                .completeOnTimeout(new Reply(Optional.empty(), true), REPLY_WITHIN.toMillis(), TimeUnit.MILLISECONDS)
                .thenAccept(ask.replyTo()::tell);
    }

    private boolean hasRoom(String caller) {
        return running.size() < MAX_RUNNING
                && running.values().stream().filter(caller::equals).count() < MAX_OF_CALLER;
    }

    private CompletableFuture<Reply> begin(Ask ask) {
        SiblingRequest request = ask.request();
        CompletableFuture<Reply> reply = statements
                .apply(request, ask.repeated())
                .thenApply(answer -> new Reply(Optional.of(answer), true))
                .toCompletableFuture();
        replies.put(request.id(), reply);
        running.put(request.id(), request.caller());
        context.pipeToSelf(reply, (answer, failure) -> new Finished(request));
        return reply;
    }

    /** A list can be large, and reading it again does no harm. */
    private void onFinished(SiblingRequest request) {
        running.remove(request.id());
        boolean list = request.kind() == SiblingRequest.Kind.LIST || request.kind() == SiblingRequest.Kind.LIST_CLIENTS;
        Duration kept = list ? REPLY_WITHIN.dividedBy(10) : KEEP_ANSWER;
        context.scheduleOnce(kept, context.getSelf(), new Forget(request.id()));
    }
}
