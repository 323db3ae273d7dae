package io.spg99.server.member;

import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import io.spg99.base.file.DurableFiles;
import io.spg99.base.thread.Blocking;
import io.spg99.server.member.BootstrapMessages.Answer;
import io.spg99.server.member.BootstrapMessages.Question;
import io.spg99.server.settings.MemberSettings;
import io.spg99.server.settings.NodeRole;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Down;
import org.apache.pekko.cluster.typed.Join;

/**
 * Bootstraps the cluster: decides which control node forms it when there is none, as after a complete shutdown. Pekko
 * leaves that to the first seed node alone. Without that machine no cluster could form, and if it were cut off or too
 * slow to be admitted, it would form a second cluster.
 *
 * <pre>
 * A control node that has not joined asks all the others to admit it, and whether they are in a cluster:
 *   one of them is                                                        -> it keeps asking
 *   none is, all are reachable, and it is the first of them               -> it forms the cluster
 *   none is, most are reachable for some time, and it is first of these   -> it forms the cluster
 * </pre>
 *
 * <p>A file lists the control nodes that have been members, one per line. Those that the settings no longer name do not
 * count, and those that an operator has removed are deleted from it. A node whose list is empty has never been in a
 * cluster, and forms one only if it is the first seed node.
 *
 * <p>If two clusters form after all, the one with fewer control nodes ends, and its nodes join the other.
 */
public final class ClusterBootstrap extends AbstractBehavior<ClusterBootstrap.Message> {

    private static final String NAME = "beginning";

    private static final Duration LOOK_EVERY = Duration.ofSeconds(1);

    /** While others are missing, it must be this node's turn at this many consecutive checks. */
    private static final int LOOKS_BEFORE = 6;

    /** This many checks apply if others are reachable and silent. Each of them takes {@link #ANSWER_LIMIT}. */
    private static final int LOOKS_BEFORE_SILENCE = 10;

    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(3);

    sealed interface Message permits Question, Look, Asked, Written, Failed {}

    private enum Look implements Message {
        INSTANCE
    }

    private enum Standing {
        AWAY,
        /** The node is reachable, but has not answered. */
        SILENT,
        OUTSIDE,
        MEMBER
    }

    private record Voter(String control, Standing standing) {}

    private record Asked(List<Voter> voters) implements Message {}

    private record Written(Set<String> controls) implements Message {}

    private record Failed(Throwable cause) implements Message {}

    private final TimerScheduler<Message> timers;
    private final Cluster cluster;
    private final String self;
    private final List<String> seeds;
    private final Path file;
    private final Executor blocking;
    private final Set<String> known;
    private final Supplier<Set<String>> removed;
    private int looks;

    /**
     * Starts the actor, which runs until the node ends.
     *
     * @param file     lists the control nodes that have been members
     * @param removed  the addresses of the nodes that an operator has removed
     * @param blocking runs the work that blocks
     */
    public static void follow(
            ActorSystem<?> system, MemberSettings settings, Path file, Supplier<Set<String>> removed, Executor blocking)
            throws IOException {
        Set<String> known = Files.exists(file) ? new HashSet<>(Files.readAllLines(file)) : new HashSet<>();
        Behavior<Message> behavior = Behaviors.setup(context -> Behaviors.withTimers(
                timers -> new ClusterBootstrap(context, timers, settings, file, known, removed, blocking)));
        Supervisor.of(system).spawn(behavior, NAME, OnFailure.RESTART);
    }

    private ClusterBootstrap(
            ActorContext<Message> context,
            TimerScheduler<Message> timers,
            MemberSettings settings,
            Path file,
            Set<String> known,
            Supplier<Set<String>> removed,
            Executor blocking) {
        super(context);
        context.setLoggerName(ClusterBootstrap.class);
        this.timers = timers;
        this.cluster = Cluster.get(context.getSystem());
        this.self = settings.host() + ":" + settings.port();
        this.seeds = settings.seeds();
        this.file = file;
        this.known = known;
        this.removed = removed;
        this.blocking = blocking;
        lookSoon();
    }

    @Override
    public Receive<Message> createReceive() {
        return newReceiveBuilder().onMessage(Message.class, this::onMessage).build();
    }

    private Behavior<Message> onMessage(Message message) {
        switch (message) {
            case Question question -> question.replyTo().tell(new Answer(isMember()));
            case Look look -> look();
            case Asked asked -> {
                decide(asked.voters());
                lookSoon();
            }
            case Written written -> {
                known.clear();
                known.addAll(written.controls());
                lookSoon();
            }
            case Failed failed -> {
                getContext()
                        .getLog()
                        .info(
                                "cannot query or record the control nodes, will retry: {}",
                                failed.cause().toString());
                lookSoon();
            }
        }
        return this;
    }

    private void lookSoon() {
        timers.startSingleTimer(Look.INSTANCE, LOOK_EVERY);
    }

    private boolean isMember() {
        return !cluster.selfMember().status().equals(MemberStatus.removed());
    }

    private void look() {
        if (!isMember()) {
            ask(others());
            return;
        }
        Set<String> here = controls(cluster.state().getMembers());
        // A control node that is currently unavailable stays in the list.
        Set<String> controls = new TreeSet<>(known);
        controls.addAll(here);
        controls.removeAll(removed.get());
        if (controls.equals(known)) {
            askThoseElsewhere(here);
        } else {
            remember(controls);
        }
    }

    /** Asks no node while this cluster has most control nodes, or half of them including the first. */
    private void askThoseElsewhere(Set<String> here) {
        Set<String> missing = others();
        int voters = missing.size() + 1;
        missing.removeAll(here);
        int more = missing.size() * 2 - voters;
        if (more > 0 || (more == 0 && missing.contains(seeds.getFirst()))) {
            ask(missing);
        } else {
            looks = 0;
            lookSoon();
        }
    }

    private static Set<String> controls(Iterable<Member> members) {
        return StreamSupport.stream(members.spliterator(), false)
                .filter(member -> member.getRoles().contains(NodeRole.CONTROL.word()))
                .map(member -> member.address().getHost().orElse("") + ":"
                        + member.address().getPort().orElse(0))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private void remember(Set<String> controls) {
        byte[] lines = (String.join("\n", controls) + "\n").getBytes(StandardCharsets.UTF_8);
        pipe(Blocking.run(blocking, () -> {
            DurableFiles.write(file, lines);
            return new Written(controls);
        }));
    }

    private Set<String> others() {
        Set<String> others = new TreeSet<>(known.isEmpty() ? seeds : known);
        others.retainAll(seeds);
        others.remove(self);
        return others;
    }

    private void ask(Set<String> others) {
        List<CompletableFuture<Voter>> answers =
                others.stream().map(this::standing).toList();
        pipe(CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
                .thenApply(all -> new Asked(
                        answers.stream().map(CompletableFuture::resultNow).toList())));
    }

    private CompletableFuture<Voter> standing(String control) {
        ActorSystem<?> system = getContext().getSystem();
        ActorRef<Message> other = ActorRefResolver.get(system)
                .resolveActorRef("pekko://" + system.name() + "@" + control + "/system/" + NAME);
        return Blocking.run(blocking, () -> MemberProbe.is(control))
                .thenCompose(reachable -> reachable
                        ? AskPattern.<Message, Answer>ask(other, Question::new, ANSWER_LIMIT, system.scheduler())
                                .thenApply(answer -> answer.member() ? Standing.MEMBER : Standing.OUTSIDE)
                                .exceptionally(failure -> Standing.SILENT)
                        : CompletableFuture.completedFuture(Standing.AWAY))
                .thenApply(standing -> new Voter(control, standing));
    }

    private void pipe(CompletableFuture<? extends Message> step) {
        getContext().pipeToSelf(step, (done, failure) -> failure == null ? done : new Failed(failure));
    }

    private void decide(List<Voter> others) {
        if (isMember()) {
            leaveIfThereIsAnother(others);
        } else if (!isMine(others)) {
            looks = 0;
        } else if (++looks > looksBefore(others)) {
            getContext().getLog().info("no cluster was found, so this node creates it: others={}", others);
            looks = 0;
            cluster.manager().tell(Join.create(cluster.selfMember().address()));
        }
    }

    private void leaveIfThereIsAnother(List<Voter> elsewhere) {
        if (!is(Standing.MEMBER, elsewhere)) {
            looks = 0;
        } else if (++looks > LOOKS_BEFORE) {
            getContext().getLog().warn("two clusters exist, so this node leaves the smaller one: others={}", elsewhere);
            looks = 0;
            cluster.manager().tell(Down.apply(cluster.selfMember().address()));
        }
    }

    private boolean isMine(List<Voter> others) {
        // A node without seeds is already joining itself.
        if (seeds.isEmpty() || is(Standing.MEMBER, others)) {
            return false;
        }
        if (known.isEmpty()) {
            return seeds.getFirst().equals(self);
        }
        List<String> here = new ArrayList<>(List.of(self));
        others.stream()
                .filter(voter -> voter.standing() != Standing.AWAY)
                .map(Voter::control)
                .forEach(here::add);
        here.sort(Comparator.comparingInt(seeds::indexOf));
        return here.size() * 2 > others.size() + 1 && here.getFirst().equals(self);
    }

    private int looksBefore(List<Voter> others) {
        if (is(Standing.SILENT, others)) {
            return LOOKS_BEFORE_SILENCE;
        }
        // A new platform begins with one control node, so it does not wait for the others.
        return is(Standing.AWAY, others) && !known.isEmpty() ? LOOKS_BEFORE : 0;
    }

    private static boolean is(Standing standing, List<Voter> others) {
        return others.stream().anyMatch(voter -> voter.standing() == standing);
    }
}
