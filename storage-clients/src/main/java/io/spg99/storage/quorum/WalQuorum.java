package io.spg99.storage.quorum;

import io.spg99.storage.safekeeper.SafekeeperDirectory;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.SafekeeperReply;
import io.spg99.storage.safekeeper.TimelineBase;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * The actor that runs {@link QuorumProtocol}, the proposer of a timeline. It is a child of the Database actor, which
 * restarts it by starting a new generation.
 */
public final class WalQuorum extends AbstractBehavior<QuorumCommand> {

    private record FromSafekeeper(SafekeeperReply reply) implements QuorumCommand.Private {}

    private record Answers(int generation, List<SafekeeperReply.Position> positions) implements QuorumCommand.Private {}

    /** The owner asks for a survey each second. */
    private static final Duration SURVEY_LIMIT = Duration.ofMillis(800);

    /** Draws the owner tokens. No two proposers in the cluster may have the same one. */
    private static final SecureRandom OWNERS = new SecureRandom();

    private final QuorumProtocol protocol;
    private final Confirmations confirmations;
    private final Consumer<Map<SafekeeperId, Long>> lags;

    /** @param lags gets the bytes that each Safekeeper lacks while a writer is followed, and otherwise an empty map */
    public static Behavior<QuorumCommand> create(
            TimelineBase base,
            SafekeeperDirectory safekeepers,
            WalQuorumSettings settings,
            Consumer<Map<SafekeeperId, Long>> lags) {
        return Behaviors.setup(context ->
                Behaviors.withTimers(timers -> new WalQuorum(context, timers, base, safekeepers, settings, lags)));
    }

    private WalQuorum(
            ActorContext<QuorumCommand> context,
            TimerScheduler<QuorumCommand> timers,
            TimelineBase base,
            SafekeeperDirectory safekeepers,
            WalQuorumSettings settings,
            Consumer<Map<SafekeeperId, Long>> lags) {
        super(context);
        this.lags = lags;
        ActorRef<SafekeeperReply> replies = context.messageAdapter(SafekeeperReply.class, FromSafekeeper::new);
        this.protocol =
                new QuorumProtocol(base, safekeepers, settings, OWNERS.nextLong(), timers, replies, context::getLog);
        this.confirmations = new Confirmations(context, base.timeline(), safekeepers, protocol);
    }

    @Override
    public Receive<QuorumCommand> createReceive() {
        return newReceiveBuilder()
                .onAnyMessage(this::onCommand)
                .onSignal(PostStop.class, signal -> {
                    lags.accept(Map.of());
                    return this;
                })
                .build();
    }

    private Behavior<QuorumCommand> onCommand(QuorumCommand command) {
        switch (command) {
            case FromSafekeeper from -> protocol.onReply(from.reply());
            case QuorumCommand.Confirm confirm -> confirmations.onRequest(confirm);
            case QuorumCommand.HasReplicas replicas -> protocol.setHasReplicas(replicas.any());
            case Confirmations.Heard heard -> confirmations.onHeard(heard);
            case QuorumCommand.Survey survey ->
                getContext()
                        .pipeToSelf(
                                confirmations.askAll(SURVEY_LIMIT),
                                (positions, failure) ->
                                        new Answers(survey.generation(), positions == null ? List.of() : positions));
            case Answers answers -> protocol.onSurveyed(answers.generation(), answers.positions());
            default -> protocol.onCommand(command);
        }
        // The replies to a poll come one by one, and the last to answer would seem to lag. So the next tick reports.
        if (!(command instanceof FromSafekeeper) || !protocol.isFollowing()) {
            lags.accept(protocol.lags());
        }
        return this;
    }
}
