package io.spg99.cluster.node;

import com.typesafe.config.ConfigException;
import io.spg99.storage.snapshot.ManifestFormat;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Subscribe;

/**
 * Tells the Pageserver which manifest version all members of the cluster can read. A wrong answer loses no data: an
 * older program skips a manifest that it cannot read, and replays more WAL instead. Thread-safe.
 */
final class ManifestFormats {

    /** A member that reads version 2, compressed WAL and pins has this cluster role. Older programs ignore it. */
    static final String READS_VERSION_2 = "reads-format-3";

    /** An older member that has left may only be restarting. */
    static final Duration RESTART_TIME = Duration.ofMinutes(10);

    private static final String SETTING = "spg99.pageserver.max-manifest-version";

    private final InstantSource clock;
    private volatile Instant oldMemberMayReturnUntil = Instant.MIN;

    ManifestFormats(InstantSource clock) {
        this.clock = clock;
    }

    /** Follows the setting and the members of the node's cluster. */
    static Supplier<ManifestFormat> of(NodeContext node) {
        int most = node.config().getInt(SETTING);
        if (most == 1) {
            return () -> ManifestFormat.VERSION_1;
        }
        if (most != 2) {
            throw new ConfigException.BadValue(node.config().getValue(SETTING).origin(), SETTING, "use 1 or 2");
        }
        ManifestFormats formats = new ManifestFormats(InstantSource.system());
        Cluster cluster = Cluster.get(node.system());
        // Every event counts, so that the time is noted before the member disappears from the cluster's state.
        cluster.subscriptions()
                .tell(Subscribe.create(
                        node.spawn(
                                Behaviors.<ClusterEvent.MemberEvent>receiveMessage(event -> {
                                    formats.seen(event.member().getRoles());
                                    return Behaviors.same();
                                }),
                                "manifest-formats"),
                        ClusterEvent.MemberEvent.class));
        return () ->
                formats.given(StreamSupport.stream(cluster.state().getMembers().spliterator(), false)
                        .map(Member::getRoles)
                        .toList());
    }

    /** Notes that a member with these roles has joined, changed its status or left. */
    void seen(Set<String> roles) {
        if (!roles.contains(READS_VERSION_2)) {
            oldMemberMayReturnUntil = clock.instant().plus(RESTART_TIME);
        }
    }

    /** @param members the roles of each member, reachable or not; empty until this node has joined */
    ManifestFormat given(List<Set<String>> members) {
        if (!members.stream().allMatch(roles -> roles.contains(READS_VERSION_2))) {
            return ManifestFormat.VERSION_1;
        }
        return members.isEmpty() || clock.instant().isBefore(oldMemberMayReturnUntil)
                ? ManifestFormat.UNCHANGED
                : ManifestFormat.VERSION_2_IF_LARGE;
    }
}
