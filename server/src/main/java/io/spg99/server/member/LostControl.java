package io.spg99.server.member;

import io.spg99.server.settings.NodeRole;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Down;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that the cluster has lost its last control node and that a new cluster exists. Returning control nodes ask
 * only each other and form a new cluster, so the old one would never recover. Until one of them answers, this node
 * keeps running.
 */
public final class LostControl {

    private static final Logger LOG = LoggerFactory.getLogger(LostControl.class);

    private static final Duration LOOK_EVERY = Duration.ofSeconds(1);

    /** This many consecutive checks must agree. A control node that is merely joining becomes a member sooner. */
    private static final int LOOKS_BEFORE = 3;

    private final ActorSystem<?> system;
    private final List<String> controls;
    private int looks;

    private LostControl(ActorSystem<?> system, List<String> controls) {
        this.system = system;
        this.controls = controls;
    }

    /**
     * Checks every second, until the node ends.
     *
     * @param controls {@code host:port} of the control nodes
     * @param blocking runs the work that blocks
     */
    public static Cancellable follow(ActorSystem<?> system, List<String> controls, Executor blocking) {
        LostControl lost = new LostControl(system, controls);
        return system.scheduler()
                .scheduleWithFixedDelay(
                        LOOK_EVERY, LOOK_EVERY, () -> blocking.execute(lost::look), system.executionContext());
    }

    private synchronized void look() {
        Cluster cluster = Cluster.get(system);
        if (!cluster.selfMember().status().equals(MemberStatus.up()) || hasControl(cluster) || !anyAnswers()) {
            looks = 0;
        } else if (++looks > LOOKS_BEFORE) {
            LOG.warn("this cluster has no control node left, but one answers outside of it: rejoining");
            cluster.manager().tell(Down.apply(cluster.selfMember().address()));
        }
    }

    private static boolean hasControl(Cluster cluster) {
        return StreamSupport.stream(cluster.state().getMembers().spliterator(), false)
                .anyMatch(LostControl::isControl);
    }

    private static boolean isControl(Member member) {
        return member.getRoles().contains(NodeRole.CONTROL.word())
                && !member.status().equals(MemberStatus.down())
                && !member.status().equals(MemberStatus.exiting());
    }

    private boolean anyAnswers() {
        return controls.stream().anyMatch(MemberProbe::is);
    }
}
