package io.spg99.server.certificate;

import io.spg99.base.actor.WireNames;
import io.spg99.base.message.MessagePart;
import io.spg99.base.thread.Repetition;
import io.spg99.operations.pki.CertificateRecords;
import io.spg99.server.member.NodeMessage;
import io.spg99.server.member.ReplicatedRegistry;
import io.spg99.server.member.StoredCopy;
import java.math.BigInteger;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The subject of the {@link ReplicatedRegistry} that holds the {@link CertificateRecords}. It runs on every node of a
 * cluster. The records are not in the catalog, because nodes join before there is one, and because a Safekeeper needs
 * them too.
 *
 * <pre>
 * on                   does
 * a new peer           sends its copy to that peer
 * a tick               reads the node's own certificates, and sends a digest to the next peer, though rarely if
 *                      nothing has changed
 * its own certificates records them, and makes the node leave if one is revoked
 * </pre>
 */
public final class CertificateRegistry implements ReplicatedRegistry.Subject<CertificateRecords> {

    private static final Logger LOG = LoggerFactory.getLogger(CertificateRegistry.class);

    private static final ServiceKey<Message> KEY = WireNames.serviceKey(Message.class, "spg99-certificate-registry");

    /** One message carries at most this many certificates and removals. */
    private static final int MOST_ENTRIES = 250;

    sealed interface Message extends ReplicatedRegistry.SubjectMessage<CertificateRecords> {}

    record Digest(int digest, ActorRef<ReplicatedRegistry.Message<CertificateRecords>> from)
            implements Message, NodeMessage {}

    record Copy(CertificateRecords records, MessagePart part)
            implements ReplicatedRegistry.Copy<CertificateRecords>, NodeMessage {}

    private record Peers(Set<ActorRef<Message>> all) implements Message {}

    /** @param certificates is empty if they could not be read */
    private record Own(List<X509Certificate> certificates) implements Message {}

    /**
     * @param own       reads this node's certificates, off the actor
     * @param store     writes this node's copy, off the actor
     * @param onRemoved is called once, if one of this node's certificates is revoked
     */
    public record Ports(
            Supplier<CompletionStage<List<X509Certificate>>> own,
            Function<CertificateRecords, CompletionStage<?>> store,
            Runnable onRemoved,
            InstantSource clock) {}

    private final String name;
    private final Ports ports;
    private final ReplicatedRegistry<CertificateRecords> registry;
    private final ActorContext<ReplicatedRegistry.Message<CertificateRecords>> context;

    /**
     * Each certificate is taken over once, because otherwise two nodes with copies of one directory would take turns
     * for ever.
     */
    private final Set<BigInteger> takenOver = new HashSet<>();

    private final Repetition repetition = new Repetition();

    private List<ActorRef<ReplicatedRegistry.Message<CertificateRecords>>> peers = List.of();
    private int ticks;
    private boolean reading;
    private boolean removed;

    /** @param records what this node's file contains */
    public static Behavior<ReplicatedRegistry.Message<CertificateRecords>> create(
            String name, CertificateRecords records, Ports ports) {
        // The copy starts empty, so the records that were read are written again. That restores a missing pki/revoked.
        StoredCopy<CertificateRecords> file = new StoredCopy<>(
                CertificateRecords.EMPTY,
                ports.store(),
                failure -> LOG.warn("cannot store the list of certificates, will retry: {}", failure.toString()));
        file.store(records);
        ReplicatedRegistry.Rules<CertificateRecords> rules = new ReplicatedRegistry.Rules<>(
                (ours, theirs) ->
                        ours.merge(theirs).withoutExpired(ports.clock().millis()),
                CertificateRecords::ofParts,
                CertificateRecords::digest);
        return ReplicatedRegistry.create(rules, file, registry -> new CertificateRegistry(registry, name, ports));
    }

    private CertificateRegistry(ReplicatedRegistry<CertificateRecords> registry, String name, Ports ports) {
        this.registry = registry;
        this.context = registry.context();
        this.name = name;
        this.ports = ports;
        ActorRef<Receptionist.Listing> listings = context.messageAdapter(
                Receptionist.Listing.class, listing -> new Peers(listing.getServiceInstances(KEY)));
        context.getSystem()
                .receptionist()
                .tell(Receptionist.register(KEY, context.getSelf().narrow()));
        context.getSystem().receptionist().tell(Receptionist.subscribe(KEY, listings));
    }

    @Override
    public List<ActorRef<ReplicatedRegistry.Message<CertificateRecords>>> peers() {
        return peers;
    }

    @Override
    public List<Copy> split(CertificateRecords records) {
        return MessagePart.split(
                records.split(), MOST_ENTRIES, (entries, part) -> new Copy(CertificateRecords.ofParts(entries), part));
    }

    @Override
    public void onMessage(ReplicatedRegistry.SubjectMessage<CertificateRecords> message) {
        switch ((Message) message) {
            case Peers listed -> onPeers(listed.all());
            case Own own -> onOwn(own.certificates());
            case Digest digest -> onDigest(digest);
        }
    }

    @Override
    public void onTick() {
        if (!reading) {
            reading = true;
            context.pipeToSelf(ports.own().get(), (own, failure) -> new Own(failure == null ? own : List.of()));
        }
        registry.use(registry.records().withoutExpired(ports.clock().millis()));
        if (repetition.onTick() && !peers.isEmpty()) {
            peers.get(Math.floorMod(ticks++, peers.size())).tell(new Digest(registry.digest(), context.getSelf()));
        }
    }

    @Override
    public void onPublished() {
        repetition.onChange();
    }

    private void onPeers(Set<ActorRef<Message>> all) {
        repetition.onChange();
        List<ActorRef<ReplicatedRegistry.Message<CertificateRecords>>> before = peers;
        // The key has the type that release 0.6.0 gave it, but each of these actors is a whole registry.
        peers = all.stream()
                .map(ActorRef::<ReplicatedRegistry.Message<CertificateRecords>>unsafeUpcast)
                .filter(peer -> !peer.equals(context.getSelf()))
                .toList();
        registry.sendCopy(peers.stream().filter(peer -> !before.contains(peer)).toList());
    }

    private void onOwn(List<X509Certificate> own) {
        reading = false;
        long now = ports.clock().millis();
        CertificateRecords records = registry.records();
        List<X509Certificate> moved = own.stream()
                .filter(certificate -> records.isHeldByOther(name, certificate))
                .filter(certificate -> !takenOver.contains(certificate.getSerialNumber()))
                .toList();
        moved.forEach(certificate -> takenOver.add(certificate.getSerialNumber()));
        CertificateRecords next =
                records.reported(name, own).renamed(name, moved, now).withoutExpired(now);
        if (!next.equals(records)) {
            registry.publish(next);
        }
        if (!removed && own.stream().anyMatch(next.revoked()::contains)) {
            removed = true;
            ports.onRemoved().run();
        }
    }

    private void onDigest(Digest digest) {
        if (registry.answerDigest(digest.digest(), digest.from())) {
            // This node may be the one that lacks records, and it gets them only in answer to its own digest.
            repetition.onChange();
        }
    }
}
