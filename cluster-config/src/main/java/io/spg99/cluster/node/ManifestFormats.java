package io.spg99.cluster.node;

import com.typesafe.config.ConfigException;
import io.spg99.lifecycle.catalog.Feature;
import io.spg99.storage.snapshot.ManifestFormat;
import io.spg99.storage.time.SteadyClock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Subscribe;

/**
 * Tells which manifest version all members of the cluster can read. A wrong answer loses no data: an older program
 * skips a manifest that it cannot read, and replays more WAL instead. Version 2 came with {@link Feature#HISTORY}, so
 * the same answer holds that feature back while an older node may be in the cluster. Thread-safe.
 */
final class ManifestFormats implements Supplier<ManifestFormat> {

    private static final String READS_VERSION_2 = Feature.HISTORY.format().role();

    /** This format needs no version of the catalog, because an older program can still run on its objects. */
    static final String READS_FORMAT_10 = "reads-format-10";

    /** An older member that has left may only be restarting. */
    static final Duration RESTART_TIME = Duration.ofMinutes(10);

    private static final String SETTING = "spg99.pageserver.max-manifest-version";

    private final InstantSource clock;
    private final int newestVersion;
    private final Supplier<List<Set<String>>> members;
    private volatile Instant oldMemberMayReturnUntil = Instant.MIN;

    /** @param members returns the roles of each member, reachable or not; none until this node has joined */
    ManifestFormats(InstantSource clock, int newestVersion, Supplier<List<Set<String>>> members) {
        this.clock = clock;
        this.newestVersion = newestVersion;
        this.members = members;
    }

    /** Follows the setting and the members of the node's cluster. */
    static ManifestFormats of(NodeContext node) {
        int most = node.config().getInt(SETTING);
        if (most < 1 || most > 3) {
            throw new ConfigException.BadValue(node.config().getValue(SETTING).origin(), SETTING, "use 1, 2 or 3");
        }
        Cluster cluster = Cluster.get(node.system());
        ManifestFormats formats = new ManifestFormats(
                SteadyClock.CLOCK,
                most,
                () -> StreamSupport.stream(cluster.state().getMembers().spliterator(), false)
                        .map(Member::getRoles)
                        .toList());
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
        return formats;
    }

    /** Notes that a member with these roles has joined, changed its status or left. */
    void seen(Set<String> roles) {
        if (!roles.contains(READS_VERSION_2)) {
            oldMemberMayReturnUntil = clock.instant().plus(RESTART_TIME);
        }
    }

    @Override
    public ManifestFormat get() {
        List<Set<String>> now = members.get();
        if (newestVersion == 1 || !now.stream().allMatch(roles -> roles.contains(READS_VERSION_2))) {
            return ManifestFormat.VERSION_1;
        }
        return now.isEmpty() || clock.instant().isBefore(oldMemberMayReturnUntil)
                ? ManifestFormat.UNCHANGED
                : ManifestFormat.VERSION_2_IF_LARGE;
    }

    /** Returns true if history may be deleted, and WAL compressed. It waits for an older member that may only be restarting. */
    boolean allowsDeletion() {
        return get() == ManifestFormat.VERSION_2_IF_LARGE;
    }

    /** Returns true if a repair may replace a manifest. An older collector would delete what a server reads of it. */
    boolean allowsReplacement() {
        return members.get().stream().allMatch(roles -> roles.contains(READS_FORMAT_10));
    }

    /** Returns whether the setting allows patches. They also need the consent of {@link PatchGate}. */
    boolean allowsPatches() {
        return newestVersion >= 3;
    }

    /** Returns the reason, for users, if no branch or restore may be made now. */
    Optional<String> whyNoSeals() {
        return get() == ManifestFormat.VERSION_1
                ? Optional.of(
                        Feature.HISTORY.name() + " are not available until the upgrade is complete: upgrade the nodes"
                                + " that 'spg99 nodes' lists with an older version, and remove the setting " + SETTING)
                : Optional.empty();
    }
}
