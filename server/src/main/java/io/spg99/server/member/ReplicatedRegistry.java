package io.spg99.server.member;

import io.spg99.base.message.MessageAssembler;
import io.spg99.base.message.MessagePart;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.function.UnaryOperator;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Keeps this node's copy of some records equal to the other nodes' copies, and stores it in a file. Each node runs one
 * such actor for the list of nodes and one for the list of certificates. Their {@link Rules} say how two copies merge,
 * and their {@link Subject} knows the peers and acts on the records. After a failure the actor restarts with a new
 * subject, and with the records that its {@link StoredCopy} has kept.
 *
 * <pre>
 * on                          does
 * a change made on this node  sends its copy to all peers, and answers when it is stored
 * another node's copy         merges it when all its parts have arrived, and answers if the sender lacks something
 * a peer's digest             answers with its copy if that differs, which makes up for lost messages
 * a tick                      repeats a failed write, and lets the subject send its digest
 * </pre>
 *
 * @param <R> the records, which are immutable
 */
public final class ReplicatedRegistry<R> {

    private static final Duration TICK = Duration.ofSeconds(1);

    public sealed interface Message<R> {}

    /** Changes the records. This message never leaves the node. */
    public record Update<R>(UnaryOperator<R> change, ActorRef<Updated<R>> replyTo) implements Message<R> {}

    /** Reads the records. This message never leaves the node. */
    public record Read<R>(ActorRef<R> replyTo) implements Message<R> {}

    /**
     * One part of a peer's copy. Each subject has its own record for it, because Jackson must know the records' class.
     */
    public non-sealed interface Copy<R> extends Message<R> {

        R records();

        MessagePart part();

        /** Returns the peer if it wants this node's copy in return. */
        default Optional<ActorRef<Message<R>>> sender() {
            return Optional.empty();
        }
    }

    /** The actor passes such a message on to its {@link Subject}. */
    public non-sealed interface SubjectMessage<R> extends Message<R> {}

    private record Tick<R>() implements Message<R> {}

    /** @param stored false if this node's disk has failed; the peers get the change anyway */
    public record Updated<R>(R before, R after, boolean stored) {}

    /**
     * @param merge must give the same result in any order and after any repetition, so that all copies become equal
     * @param join  puts the parts of one copy together
     * @param digest must be the same for equal records in every JVM
     */
    public record Rules<R>(BinaryOperator<R> merge, Function<List<R>, R> join, ToIntFunction<R> digest) {}

    /** The part of a registry that depends on what it lists. All its methods run on the actor. */
    public interface Subject<R> {

        /** Returns the registries of the other nodes. */
        List<ActorRef<Message<R>>> peers();

        /** Returns messages that together carry these records. */
        List<? extends Copy<R>> split(R records);

        void onMessage(SubjectMessage<R> message);

        void onTick();

        /** Is called after the registry's records have changed. */
        default void onChange(R before) {}

        /** Is called after the registry has sent a change of this node to all peers. */
        default void onPublished() {}
    }

    private final ActorContext<Message<R>> context;
    private final Rules<R> rules;
    private final StoredCopy<R> file;
    private final MessageAssembler<R> copies = new MessageAssembler<>();
    private final Subject<R> subject;

    /** @param subject must not change or send the records before its first message or tick */
    public static <R> Behavior<Message<R>> create(
            Rules<R> rules, StoredCopy<R> file, Function<ReplicatedRegistry<R>, Subject<R>> subject) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            timers.startTimerWithFixedDelay(new Tick<>(), TICK);
            context.getSelf().tell(new Tick<>());
            ReplicatedRegistry<R> registry = new ReplicatedRegistry<>(context, rules, file, subject);
            return Behaviors.receiveMessage(registry::onMessage);
        }));
    }

    private ReplicatedRegistry(
            ActorContext<Message<R>> context,
            Rules<R> rules,
            StoredCopy<R> file,
            Function<ReplicatedRegistry<R>, Subject<R>> subject) {
        this.context = context;
        this.rules = rules;
        this.file = file;
        this.subject = subject.apply(this);
    }

    private Behavior<Message<R>> onMessage(Message<R> message) {
        switch (message) {
            case Update<R> update -> onUpdate(update);
            case Read<R> read -> read.replyTo().tell(records());
            case Copy<R> copy -> onCopy(copy);
            case SubjectMessage<R> other -> subject.onMessage(other);
            case Tick<R> _ -> onTick();
        }
        return Behaviors.same();
    }

    private void onUpdate(Update<R> update) {
        R before = records();
        R after = update.change().apply(before);
        publish(after);
        whenStored(stored -> update.replyTo().tell(new Updated<>(before, after, stored)));
    }

    /**
     * Merges only complete copies. With a single part, a removal could revoke a certificate that another part moves to
     * a new name.
     */
    private void onCopy(Copy<R> copy) {
        copies.add(copy.part(), copy.records()).map(rules.join()).ifPresent(theirs -> {
            use(rules.merge().apply(records(), theirs));
            if (!records().equals(theirs)) {
                copy.sender().ifPresent(sender -> sendCopy(List.of(sender)));
            }
        });
    }

    private void onTick() {
        file.store(records());
        subject.onTick();
    }

    public ActorContext<Message<R>> context() {
        return context;
    }

    public R records() {
        return file.records();
    }

    /** Makes a change that the peers make themselves, or fetch after the next digest. */
    public void use(R next) {
        R before = records();
        file.store(next);
        if (!next.equals(before)) {
            subject.onChange(before);
        }
    }

    /** Makes a change, and sends it to all peers. */
    public void publish(R next) {
        use(next);
        sendCopy(subject.peers());
        subject.onPublished();
    }

    /** Gives the answer, on any thread, when a write of the present records has ended. */
    public void whenStored(StoredCopy.Answer answer) {
        file.store(records(), answer);
    }

    /** Sends this node's copy to a peer whose digest differs, and returns whether it does. */
    public boolean answerDigest(int digest, ActorRef<Message<R>> from) {
        boolean differs = digest != digest();
        if (differs) {
            sendCopy(List.of(from));
        }
        return differs;
    }

    public int digest() {
        return rules.digest().applyAsInt(records());
    }

    public void sendCopy(List<ActorRef<Message<R>>> to) {
        subject.split(records()).forEach(copy -> to.forEach(peer -> peer.tell(copy)));
    }
}
