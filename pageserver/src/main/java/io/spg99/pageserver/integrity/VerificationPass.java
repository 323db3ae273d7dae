package io.spg99.pageserver.integrity;

import io.spg99.snapshot.damage.ObjectFormats;
import io.spg99.snapshot.damage.ObjectFormats.Problem;
import io.spg99.storage.integrity.Damage;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/** One pass over the objects of a database. It collects the findings of all checks. Thread-safe. */
final class VerificationPass {

    /** The most requests that run at once. */
    static final int PARALLEL = 8;

    private final ObjectStore bucket;
    private final boolean readsAll;
    private final Set<String> intact;
    private final Set<String> seen = ConcurrentHashMap.newKeySet();
    private final Queue<RepairableDamage.Remedy> improvements = new ConcurrentLinkedQueue<>();
    private final Map<String, RepairableDamage> findings = new ConcurrentHashMap<>();

    /**
     * @param readsAll false if large objects need only exist
     * @param intact the keys of large objects that an earlier pass has read, which this pass extends
     */
    VerificationPass(ObjectStore bucket, boolean readsAll, Set<String> intact) {
        this.bucket = bucket;
        this.readsAll = readsAll;
        this.intact = intact;
    }

    ObjectStore bucket() {
        return bucket;
    }

    boolean readsAll() {
        return readsAll;
    }

    /** Counts a large object, and returns false if it need not be read again. */
    boolean isUnread(String key) {
        return seen.add(key) && !intact.contains(key);
    }

    void count(String key) {
        seen.add(key);
    }

    /** Notes work that a repair does although nothing is damaged, such as adding a copy that an older program did not write. */
    void improve(RepairableDamage.Remedy work) {
        improvements.add(work);
    }

    List<RepairableDamage.Remedy> improvements() {
        return List.copyOf(improvements);
    }

    boolean isIntact(String key) {
        return intact.contains(key);
    }

    void markIntact(String key) {
        intact.add(key);
    }

    /** Reads and counts a small object, and returns what is wrong with it. */
    Optional<Problem> check(String key, ObjectFormats.Format format) throws IOException {
        seen.add(key);
        return ObjectFormats.problem(bucket, key, format);
    }

    /** Like {@link #check}, for an object that may have been deleted since it was listed. */
    Optional<String> checkIfPresent(String key, ObjectFormats.Format format) throws IOException {
        return check(key, format).filter(problem -> problem != Problem.ABSENT).map(Problem::text);
    }

    void report(Damage damage, RepairableDamage.Remedy remedy) {
        findings.putIfAbsent(damage.object(), new RepairableDamage(damage, remedy));
    }

    int objects() {
        return seen.size();
    }

    /** Returns the findings in the order in which they can be repaired. The names of layers begin with their age. */
    List<RepairableDamage> findings() {
        return findings.values().stream()
                .sorted(Comparator.comparing(
                                (RepairableDamage finding) -> finding.damage().kind())
                        .thenComparing(finding -> nameOf(finding.damage().object())))
                .toList();
    }

    static String nameOf(String key) {
        return key.substring(key.lastIndexOf('/') + 1);
    }
}
