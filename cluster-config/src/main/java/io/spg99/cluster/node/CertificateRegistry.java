package io.spg99.cluster.node;

import io.spg99.cluster.pki.CertificateRecords;
import io.spg99.storage.message.MessageAssembler;
import io.spg99.storage.message.MessagePart;
import io.spg99.storage.thread.Repetition;
import java.math.BigInteger;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;

/**
 * Keeps this node's copy of the {@link CertificateRecords} equal to the other copies, and stores it. It runs on every
 * node of a cluster. The records are not in the catalog, because nodes join before there is one, and because a
 * Safekeeper needs them too.
 *
 * <pre>
 * on                          does
 * a change made on this node  sends its copy to all peers, and answers when it is stored
 * a new peer                  sends its copy to that peer
 * a tick                      reads the node's own certificates, and sends a digest to the next peer, though rarely
 *                             if nothing has changed
 * a digest                    answers with its copy if that differs, which makes up for lost messages
 * another node's copy         merges it when all its parts have arrived
 * </pre>
 */
final class CertificateRegistry extends AbstractBehavior<CertificateRegistry.Message> {

    private static final ServiceKey<Message> KEY = ServiceKey.create(Message.class, "spg99-certificate-registry");

    private static final Duration TICK = Duration.ofSeconds(1);

    /** The certificates and removals in one message. */
    private static final int MOST_ENTRIES = 250;

    sealed interface Message {}

    /** From this node only. */
    record Update(Change change, ActorRef<Updated> replyTo) implements Message {}

    /** From this node only. */
    record Read(ActorRef<CertificateRecords> replyTo) implements Message {}

    @FunctionalInterface
    interface Change {
        CertificateRecords apply(CertificateRecords records, long now);
    }

    /** @param stored false if this node's disk has failed; the peers get the change anyway */
    record Updated(CertificateRecords before, CertificateRecords after, boolean stored) {}

    record Digest(int digest, ActorRef<Message> from) implements Message, NodeMessage {}

    record Copy(CertificateRecords records, MessagePart part) implements Message, NodeMessage {}

    private record Peers(Set<ActorRef<Message>> all) implements Message {}

    /** @param certificates none if they could not be read */
    private record Own(List<X509Certificate> certificates) implements Message {}

    private record Stored(Optional<Throwable> failure) implements Message {}

    private enum Tick implements Message {
        INSTANCE
    }

    /**
     * @param own       reads this node's certificates, off the actor
     * @param store     writes this node's copy, off the actor
     * @param onRemoved is called once, if one of this node's certificates is revoked
     */
    record Ports(
            Supplier<CompletionStage<List<X509Certificate>>> own,
            Function<CertificateRecords, CompletionStage<?>> store,
            Runnable onRemoved,
            InstantSource clock) {}

    private final String name;
    private final Ports ports;
    private final StoredCopy<CertificateRecords> file;

    /** Each certificate is taken over once, or two nodes with copies of one directory would take turns for ever. */
    private final Set<BigInteger> takenOver = new HashSet<>();

    private final Repetition repetition = new Repetition();
    private final MessageAssembler<CertificateRecords> copies = new MessageAssembler<>();

    private CertificateRecords records;
    private List<ActorRef<Message>> peers = List.of();
    private int ticks;
    private boolean reading;
    private boolean removed;

    /** @param records what this node's file contains */
    static Behavior<Message> create(String name, CertificateRecords records, Ports ports) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            timers.startTimerWithFixedDelay(Tick.INSTANCE, TICK);
            context.getSelf().tell(Tick.INSTANCE);
            return new CertificateRegistry(context, name, records, ports);
        }));
    }

    private CertificateRegistry(ActorContext<Message> context, String name, CertificateRecords records, Ports ports) {
        super(context);
        context.setLoggerName(CertificateRegistry.class);
        this.name = name;
        this.records = records;
        this.ports = ports;
        // Starting from no records writes those that were read once more, which restores a missing pki/revoked.
        this.file = new StoredCopy<>(
                CertificateRecords.EMPTY,
                next -> context.pipeToSelf(
                        ports.store().apply(next), (done, failure) -> new Stored(Optional.ofNullable(failure))),
                failure -> context.getLog()
                        .warn("cannot store the list of certificates, will retry: {}", failure.toString()));
        ActorRef<Receptionist.Listing> listings = context.messageAdapter(
                Receptionist.Listing.class, listing -> new Peers(listing.getServiceInstances(KEY)));
        context.getSystem().receptionist().tell(Receptionist.register(KEY, context.getSelf()));
        context.getSystem().receptionist().tell(Receptionist.subscribe(KEY, listings));
    }

    @Override
    public Receive<Message> createReceive() {
        return newReceiveBuilder().onMessage(Message.class, this::onMessage).build();
    }

    private Behavior<Message> onMessage(Message message) {
        switch (message) {
            case Update update -> onUpdate(update);
            case Read read -> read.replyTo().tell(records);
            case Peers listed -> onPeers(listed.all());
            case Tick tick -> onTick();
            case Own own -> onOwn(own.certificates());
            case Digest digest -> onDigest(digest);
            case Copy copy -> onCopy(copy);
            case Stored done -> file.onWritten(done.failure(), records);
        }
        return this;
    }

    private void onUpdate(Update update) {
        CertificateRecords before = records;
        CertificateRecords after = update.change().apply(before, ports.clock().millis());
        file.afterNextWrite(stored -> update.replyTo().tell(new Updated(before, after, stored)));
        publish(after);
    }

    private void onPeers(Set<ActorRef<Message>> all) {
        repetition.onChange();
        List<ActorRef<Message>> before = peers;
        peers = all.stream()
                .filter(peer -> !peer.equals(getContext().getSelf()))
                .toList();
        sendCopy(peers.stream().filter(peer -> !before.contains(peer)).toList());
    }

    private void onTick() {
        if (!reading) {
            reading = true;
            getContext().pipeToSelf(ports.own().get(), (own, failure) -> new Own(failure == null ? own : List.of()));
        }
        if (repetition.onTick() && !peers.isEmpty()) {
            peers.get(Math.floorMod(ticks++, peers.size()))
                    .tell(new Digest(records.digest(), getContext().getSelf()));
        }
        use(records);
    }

    private void onOwn(List<X509Certificate> own) {
        reading = false;
        long now = ports.clock().millis();
        List<X509Certificate> moved = own.stream()
                .filter(certificate -> records.isHeldByOther(name, certificate))
                .filter(certificate -> !takenOver.contains(certificate.getSerialNumber()))
                .toList();
        moved.forEach(certificate -> takenOver.add(certificate.getSerialNumber()));
        CertificateRecords next =
                records.reported(name, own).renamed(name, moved, now).withoutExpired(now);
        if (!next.equals(records)) {
            publish(next);
        }
        if (!removed && own.stream().anyMatch(records.revoked()::contains)) {
            removed = true;
            ports.onRemoved().run();
        }
    }

    private void onDigest(Digest digest) {
        if (digest.digest() != records.digest()) {
            sendCopy(List.of(digest.from()));
            // This node may be the one that lacks something, and gets it only for a digest of its own.
            repetition.onChange();
        }
    }

    /** A part with a removal could by itself revoke a certificate that another part moves to its node's new name. */
    private void onCopy(Copy copy) {
        copies.add(copy.part(), copy.records())
                .ifPresent(parts -> use(records.merge(CertificateRecords.ofParts(parts))));
    }

    private void publish(CertificateRecords next) {
        use(next);
        repetition.onChange();
        sendCopy(peers);
    }

    private void sendCopy(List<ActorRef<Message>> to) {
        MessagePart.split(
                        records.split(),
                        MOST_ENTRIES,
                        (entries, part) -> new Copy(CertificateRecords.ofParts(entries), part))
                .forEach(copy -> to.forEach(peer -> peer.tell(copy)));
    }

    private void use(CertificateRecords next) {
        records = next.withoutExpired(ports.clock().millis());
        file.store(records);
    }
}
