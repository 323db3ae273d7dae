package io.spg99.server.member;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.spg99.server.settings.NodeRole;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/**
 * The latest run of a node, from its joining to its end. Times are milliseconds of the epoch.
 *
 * @param uid      of the run's ActorSystem
 * @param began    orders the runs of one node; it rises even if a clock goes back
 * @param revision rises when a wrong stage is corrected, because a stage otherwise only advances
 * @param since    when the stage was first seen
 */
public record Presence(long uid, long began, int revision, Stage stage, long since, Facts facts) {

    /** A later stage replaces an earlier one. A node that has seen a clean stop knows more than the others. */
    public enum Stage {
        JOINING,
        UP,
        LEAVING,
        DOWN,
        STOPPED,
        REMOVED;

        public boolean running() {
            return compareTo(DOWN) < 0;
        }
    }

    /**
     * What does not change during a run.
     *
     * @param drainable   false for a guest of {@code dev}
     * @param gatewayPort 0 if it has no Gateway or does not say
     * @param zone        empty if it has none, or if the facts came from a release without zones
     */
    public record Facts(
            String address,
            List<String> roles,
            String version,
            boolean drainable,
            int gatewayPort,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) String zone) {

        public Facts {
            roles = List.copyOf(roles);
            zone = Objects.requireNonNullElse(zone, "");
        }

        /** A release without zones has stored the facts without the zone, and all copies must become equal. */
        private Facts merge(Facts other) {
            return zone.isEmpty() && !other.zone.isEmpty() ? other : this;
        }

        public boolean has(NodeRole role) {
            return roles.contains(role.word());
        }
    }

    private static final Comparator<Presence> RUNS =
            Comparator.comparingLong(Presence::began).thenComparingLong(Presence::uid);

    private static final Comparator<Presence> WITHIN_A_RUN = Comparator.comparingInt(Presence::revision)
            .thenComparing(Presence::stage)
            .thenComparing(Presence::since, Comparator.reverseOrder());

    public static Presence of(SeenMember member, long began, long now) {
        return new Presence(member.uid(), began, 0, member.stage(), now, member.facts());
    }

    /** Keeps the later run. Within a run, keeps the later stage and the first time at which any node saw it. */
    public Presence merge(Presence other) {
        if (uid != other.uid) {
            return RUNS.compare(this, other) >= 0 ? this : other;
        }
        Presence later = WITHIN_A_RUN.compare(this, other) >= 0 ? this : other;
        return new Presence(
                uid, Math.max(began, other.began), later.revision, later.stage, later.since, facts.merge(other.facts));
    }

    public Presence seen(SeenMember member, long now) {
        return member.uid() == uid ? advance(member.stage(), now) : of(member, Math.max(now, began + 1), now);
    }

    /** Like {@link #seen}, but the stage may also go back. */
    public Presence corrected(SeenMember member, long now) {
        return member.uid() == uid && member.stage().compareTo(stage) < 0
                ? new Presence(uid, began, revision + 1, member.stage(), now, facts)
                : seen(member, now);
    }

    /** Records that the run is no longer a member. */
    public Presence ended(long now) {
        return advance(stage == Stage.LEAVING ? Stage.STOPPED : Stage.DOWN, now);
    }

    public Presence advance(Stage next, long now) {
        return next.compareTo(stage) > 0 ? new Presence(uid, began, revision, next, now, facts) : this;
    }
}
