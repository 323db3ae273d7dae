package io.spg99.server.certificate;

import io.spg99.base.thread.Blocking;
import io.spg99.base.time.ClockJumps;
import io.spg99.operations.pki.IssuedIdentities;
import io.spg99.operations.pki.SigningRequest;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.receptionist.Receptionist;

/**
 * Runs on each node without the CA's key, and asks a control node for new certificates when half the life of the old
 * ones is over. After any failure it tries again later, and it has a year to succeed.
 */
final class CertificateRenewal extends AbstractBehavior<CertificateRenewal.Message> {

    static final Duration LOOK_EVERY = Duration.ofHours(6);

    /**
     * A jump of the clock can make a certificate invalid, so the certificates are checked within this time after one.
     */
    static final Duration WATCH_CLOCK_EVERY = Duration.ofSeconds(5);

    /** A control node does not answer until it knows that this node is a member. It is asked again after this time. */
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(10);

    sealed interface Message {}

    private record Issuers(Collection<ActorRef<CertificateIssuer.Request>> there) implements Message {}

    private enum WatchClock implements Message {
        INSTANCE
    }

    private enum Look implements Message {
        INSTANCE
    }

    /** @param requests the signing requests, with new keys; empty if no certificate is due */
    private record Due(Map<String, SigningRequest> requests, List<String> hosts, Instant validSince)
            implements Message {}

    /** @param requests those that {@code certificates} answer; the requests of another attempt have other keys */
    private record Given(Map<String, SigningRequest> requests, Map<String, String> certificates) implements Message {}

    private record Done(String outcome) implements Message {}

    private final IssuedIdentities identities;
    private final Collection<String> names;
    private final List<String> hosts;
    private final Executor blocking;
    private final Clock clock;
    private final ClockJumps jumps;
    private Optional<ActorRef<CertificateIssuer.Request>> issuer = Optional.empty();

    /**
     * Creates the actor.
     *
     * @param names the identities that the node needs
     * @param hosts the names by which clients reach the node; a certificate that lacks one is renewed at once
     * @param blocking runs the work on files
     */
    static Behavior<Message> create(
            IssuedIdentities identities, Collection<String> names, List<String> hosts, Executor blocking, Clock clock) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            timers.startTimerWithFixedDelay(Look.INSTANCE, LOOK_EVERY);
            timers.startTimerWithFixedDelay(WatchClock.INSTANCE, WATCH_CLOCK_EVERY);
            return new CertificateRenewal(context, identities, names, hosts, blocking, clock);
        }));
    }

    private CertificateRenewal(
            ActorContext<Message> context,
            IssuedIdentities identities,
            Collection<String> names,
            List<String> hosts,
            Executor blocking,
            Clock clock) {
        super(context);
        context.setLoggerName(CertificateRenewal.class);
        this.identities = identities;
        this.names = names;
        this.hosts = hosts;
        this.blocking = blocking;
        this.clock = clock;
        this.jumps = new ClockJumps(clock);
        ActorRef<Receptionist.Listing> listings = context.messageAdapter(
                Receptionist.Listing.class, listing -> new Issuers(listing.getServiceInstances(CertificateIssuer.KEY)));
        context.getSystem().receptionist().tell(Receptionist.subscribe(CertificateIssuer.KEY, listings));
    }

    @Override
    public Receive<Message> createReceive() {
        return newReceiveBuilder().onMessage(Message.class, this::onMessage).build();
    }

    private Behavior<Message> onMessage(Message message) {
        switch (message) {
            case Issuers issuers -> {
                boolean first = issuer.isEmpty();
                issuer = issuers.there().stream().findAny();
                if (first && issuer.isPresent()) {
                    look();
                }
            }
            case Look look -> look();
            case WatchClock watch -> lookAfterJump();
            case Due due -> ask(due);
            case Given given ->
                pipe(() -> {
                    identities.renew(given.requests(), given.certificates());
                    return new Done("renewed " + given.certificates().keySet());
                });
            case Done done -> getContext().getLog().info("certificates: {}", done.outcome());
        }
        return this;
    }

    /** Checks the certificates twice after a jump of the clock, because the issuer's clock may be corrected later. */
    private void lookAfterJump() {
        if (jumps.hasJumped()) {
            look();
            getContext().scheduleOnce(ANSWER_LIMIT.multipliedBy(3), getContext().getSelf(), Look.INSTANCE);
        }
    }

    private void look() {
        if (issuer.isPresent()) {
            pipe(() -> new Due(
                    identities.due(names, hosts, clock),
                    Stream.concat(identities.hosts().stream(), identities.lacking(hosts).stream())
                            .toList(),
                    identities.validSince()));
        }
    }

    private void ask(Due due) {
        if (due.requests().isEmpty() || issuer.isEmpty()) {
            return;
        }
        getContext()
                .ask(
                        CertificateIssuer.Issued.class,
                        issuer.get(),
                        ANSWER_LIMIT,
                        replyTo -> new CertificateIssuer.Request(
                                SigningRequest.texts(due.requests()),
                                due.hosts(),
                                replyTo,
                                Optional.of(due.validSince())),
                        (issued, failure) ->
                                failure == null ? new Given(due.requests(), issued.certificates()) : Look.INSTANCE);
    }

    private void pipe(Callable<Message> step) {
        getContext()
                .pipeToSelf(
                        Blocking.run(blocking, step),
                        (done, failure) -> failure == null ? done : new Done("not renewed: " + failure));
    }
}
