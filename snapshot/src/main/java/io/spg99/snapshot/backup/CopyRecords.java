package io.spg99.snapshot.backup;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The objects that only a copy has, apart from its {@link CopyNotes} and its {@link CopyIndex}. All are empty, and all methods block.
 *
 * <pre>
 * backup/platform/&lt;id&gt;                        this store is a copy of that platform
 * backup/passes/&lt;number&gt;                      only the pass with the highest number may go on
 * backup/catalog/&lt;timeline&gt;/&lt;lsn&gt;-&lt;time&gt;      a complete pass; the highest counts
 * backup/recovered/&lt;number&gt;                   a recovery was made from this copy, so no pass may write to it
 * </pre>
 */
public final class CopyRecords {

    private static final String PLATFORM = "backup/platform/";
    private static final String PASSES = "backup/passes/";
    private static final String CATALOG = "backup/catalog/";
    private static final String RECOVERED = "backup/recovered/";

    /**
     * The directories that a new file system or the test of a bucket leaves. A store with only these counts as empty.
     */
    private static final Set<String> IGNORED = Set.of("lost+found", "probe");

    /**
     * @param catalogEnd the copy has all that the system database names up to here, although a later pass may have
     *     copied more of its WAL
     */
    public record CompletePass(Lsn catalogEnd, Instant beganAt) {}

    private final ObjectStore store;

    public CopyRecords(ObjectStore store) {
        this.store = store;
    }

    /** Returns the platform of which this store is a copy, or was one before a recovery. */
    public Optional<TimelineId> platform() throws IOException {
        return names(PLATFORM, "[0-9a-f]{32}").stream().findFirst().map(TimelineId::new);
    }

    /** Returns true if this store is a copy from which no platform was recovered. */
    public boolean isOnlyACopy() throws IOException {
        return platform().isPresent() && store.list(RECOVERED).isEmpty();
    }

    /** Returns empty if this timeline of the system database was not copied into this store, but written in it. */
    public Optional<CompletePass> lastPass(TimelineId catalog) throws IOException {
        return names(CATALOG + catalog + "/", "[0-9A-F]{16}-[0-9A-F]{12}").reversed().stream()
                .findFirst()
                .map(name -> new CompletePass(
                        new Lsn(Long.parseUnsignedLong(name, 0, 16, 16)),
                        Instant.ofEpochMilli(Long.parseLong(name.substring(17), 16))));
    }

    /** Returns true if the record of this recovery has come from the source, whose platform has used its timelines. */
    public boolean isCopiedRecovery(int number) throws IOException {
        return platform().isPresent() && !store.exists(recoveredKey(number));
    }

    /** A recovery calls this before it stores anything else. It does nothing in a bucket that has never been a copy. */
    public void markRecovered(int number) throws IOException {
        if (platform().isPresent()) {
            store.putIfAbsent(recoveredKey(number), new byte[0]);
        }
    }

    private static String recoveredKey(int number) {
        return RECOVERED + "%09d".formatted(number);
    }

    /** Refuses a store that is neither empty nor a copy of this platform. It writes nothing. */
    public void requireTargetFor(TimelineId platform) throws IOException {
        List<String> owners = store.list(PLATFORM);
        if (owners.isEmpty() && !isEmpty()) {
            throw new CopyRefusedException("the target is neither empty nor a copy: name an empty directory or prefix");
        }
        if (!owners.stream().allMatch((PLATFORM + platform)::equals)) {
            throw new CopyRefusedException("the target is the copy of another platform: check the source's settings,"
                    + " or name an empty directory or prefix");
        }
        requireUnrecovered();
    }

    private boolean isEmpty() throws IOException {
        for (String directory : store.listDirectories("")) {
            // A first pass that was killed may have made this directory, and no object in it.
            boolean empty = directory.equals("backup") && store.list("backup/").isEmpty();
            if (!empty && !IGNORED.contains(directory)) {
                return false;
            }
        }
        return true;
    }

    private void requireUnrecovered() throws IOException {
        if (!store.list(RECOVERED).isEmpty()) {
            throw recovered();
        }
    }

    static CopyRefusedException recovered() {
        return new CopyRefusedException("a platform was recovered from the target, so that is no longer a copy:"
                + " name an empty directory or prefix");
    }

    /**
     * Makes the store a copy, and ends any other pass. A lease would make the next pass wait for one that was killed.
     *
     * @return the key for {@link #requireTurn}
     */
    String takeTurn(TimelineId platform) throws IOException {
        requireTargetFor(platform);
        store.putIfAbsent(PLATFORM + platform, new byte[0]);
        requireTargetFor(platform);
        List<String> earlier = names(PASSES, "[0-9]{12}");
        String key = PASSES + "%012d".formatted(earlier.isEmpty() ? 1 : Long.parseLong(earlier.getLast()) + 1);
        if (!store.putIfAbsent(key, new byte[0])) {
            throw overtaken();
        }
        for (String name : earlier) {
            store.delete(PASSES + name);
        }
        return key;
    }

    void requireTurn(String key) throws IOException {
        if (!store.listAfter(PASSES, key).isEmpty()) {
            throw overtaken();
        }
        requireUnrecovered();
    }

    private static CopyRefusedException overtaken() {
        return new CopyRefusedException(
                "another 'spg99 backup copy' has begun a pass into the same target, and continues the work");
    }

    void complete(TimelineId catalog, CompletePass pass) throws IOException {
        String prefix = CATALOG + catalog + "/";
        String key = prefix
                + "%016X-%012X"
                        .formatted(pass.catalogEnd().value(), pass.beganAt().toEpochMilli());
        store.putIfAbsent(key, new byte[0]);
        for (String older : store.list(prefix)) {
            if (older.compareTo(key) < 0) {
                store.delete(older);
            }
        }
    }

    private List<String> names(String prefix, String form) throws IOException {
        return store.list(prefix).stream()
                .map(key -> key.substring(prefix.length()))
                .filter(name -> name.matches(form))
                .toList();
    }
}
