package io.spg99.pageserver.integrity;

import io.spg99.snapshot.retention.ManifestHeads;
import io.spg99.snapshot.retention.Pins;
import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.integrity.Damage;
import io.spg99.storage.integrity.StoredTimeline;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/** Checks all objects that a database and its history need. It only reads, and may run beside a platform. */
public final class DatabaseVerifier {

    /** A publication or a deletion takes several requests, and the objects look damaged in between. */
    public static final Duration SETTLING = Duration.ofSeconds(1);

    private final ObjectStore bucket;
    private final TimelineOwner owner;
    private final List<StoredTimeline> timelines;
    private final boolean readsAll;
    private final Duration settling;
    private Set<String> intact = ConcurrentHashMap.newKeySet();
    private boolean allowsGaps;
    private boolean includesBranches;
    private int objects;
    private List<RepairableDamage.Remedy> improvements = List.of();

    /**
     * @param bucket without a cache in front of it
     * @param timelines the current one first
     * @param readsAll false if layers and WAL need only exist
     * @param settling the pause before damage is confirmed: {@link #SETTLING}, or zero if nothing writes
     */
    public DatabaseVerifier(
            ObjectStore bucket,
            TimelineOwner owner,
            List<StoredTimeline> timelines,
            boolean readsAll,
            Duration settling) {
        this.settling = settling;
        this.bucket = bucket;
        this.owner = owner;
        this.timelines = timelines;
        this.readsAll = readsAll;
    }

    /**
     * Accepts WAL that is missing before the newest snapshot. A copy of a bucket lacks what the source has written and
     * deleted between two passes.
     */
    public DatabaseVerifier allowingGaps(boolean allowed) {
        allowsGaps = allowed;
        return this;
    }

    /**
     * Does not read again the large objects that the verifiers of other databases have read.
     *
     * @param read thread-safe, and shared only by verifiers that read all
     */
    public DatabaseVerifier sharing(Set<String> read) {
        intact = read;
        return this;
    }

    /** Also checks what only branches need of the database's layers and run tables. */
    DatabaseVerifier includingBranches() {
        includesBranches = true;
        return this;
    }

    /** Returns the damage, the worst first. */
    public List<Damage> verify() throws IOException {
        return find().stream()
                .map(RepairableDamage::damage)
                .sorted(Comparator.comparing(Damage::effect))
                .toList();
    }

    /** Returns the damage that two passes have found. A large object that is intact is read only once. */
    List<RepairableDamage> find() throws IOException {
        Set<String> suspects =
                findOnce().stream().map(finding -> finding.damage().object()).collect(Collectors.toSet());
        if (suspects.isEmpty()) {
            return List.of();
        }
        MeteredStore.pause(settling);
        return findOnce().stream()
                .filter(finding -> suspects.contains(finding.damage().object()))
                .toList();
    }

    private List<RepairableDamage> findOnce() throws IOException {
        VerificationPass pass = new VerificationPass(bucket, readsAll, intact);
        LayerCheck layers = new LayerCheck(pass, timelines);
        for (StoredTimeline timeline : timelines) {
            if (new Pins(bucket).isDeleted(timeline.id())) {
                continue;
            }
            boolean current = timeline.id().equals(timelines.getFirst().id());
            List<ManifestHeads.Head> manifests = new ManifestCheck(pass, timeline, current).run();
            layers.add(timeline, manifests);
            new WalCheck(pass, timeline, current, manifests).run(allowsGaps);
            new CommitsCheck(pass, timeline, manifests).run();
            new AncestryCheck(pass, timeline, owner).run();
            StartFilesCheck.image(pass, timeline.image());
            StartFilesCheck.hints(pass, timeline.id());
        }
        for (StoredTimeline timeline : includesBranches ? timelines : List.<StoredTimeline>of()) {
            layers.addBranchesOf(timeline);
        }
        layers.run();
        objects = pass.objects();
        improvements = pass.improvements();
        return pass.findings();
    }

    /** Returns true for a layer of which a pass has found every block. */
    boolean isComplete(String key) {
        return intact.contains(key);
    }

    List<RepairableDamage.Remedy> improvements() {
        return improvements;
    }

    /** Returns how many objects the last pass has checked. */
    int objects() {
        return objects;
    }
}
