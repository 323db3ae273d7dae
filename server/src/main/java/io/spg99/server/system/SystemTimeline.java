package io.spg99.server.system;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.typesafe.config.Config;
import io.spg99.lifecycle.model.Base;
import io.spg99.operations.recovery.RecoveryRecords;
import io.spg99.operations.rotation.DerivedId;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.backup.CopyRecords;
import io.spg99.snapshot.retention.PurgeMarks;
import io.spg99.storage.integrity.Damage;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * Says which timeline the system database has, and where that timeline begins. The journal stores this for every other
 * database, but the journal is in the system database. Each recovery from the bucket gives the system database a new
 * timeline, and the recovery with the highest number is the current one. Each of these objects is written once:
 *
 * <pre>
 * system/&lt;id&gt;/begin                    the first timeline: JSON in one line, and its CRC-32C in the next
 * system/&lt;id&gt;/created                  empty: the Safekeepers have the timeline, and must not create it again
 * system/&lt;id&gt;/recoveries/&lt;n&gt;/begin     the timeline of recovery n, from 1, in the same encoding
 * system/&lt;id&gt;/recoveries/&lt;n&gt;/created
 * system/&lt;id&gt;/recoveries/&lt;n&gt;/first-run when the recovered platform first ran, as ISO 8601 text
 * system/&lt;id&gt;/deferred/&lt;n&gt;/&lt;timeline&gt;  empty: a deletion that {@link TimelineDeletion} has deferred
 * </pre>
 *
 * Methods block. Thread-safe.
 */
public final class SystemTimeline implements RecoveryRecords {

    private static final ObjectMapper JSON = new ObjectMapper();

    /** The format version of {@link Begin} and of {@link Successor}. */
    private static final int FORMAT = 1;

    /** This limit is far above the size of a record. */
    private static final int MOST_RECORD_BYTES = 1 << 20;

    private static final int MOST_TIME_BYTES = 64;

    private static final Pattern SUCCESSOR_KEY = Pattern.compile(".*/([0-9]{9})/begin(\\.copy)?");

    /** A platform cannot start without its record, so that has a copy. Programs of format 3 wrote none. */
    static final String COPY = ".copy";

    private final ObjectStore objects;
    private final TimelineId id;
    private final int recovery;

    /** Whether a new platform may begin beside another one. */
    private final boolean shared;

    @SuppressWarnings("ArrayRecordComponent") // a few bytes of WAL, never compared and never changed
    private record Begin(
            int format, String image, long systemIdentifier, int segmentSize, long start, byte[] firstWal) {

        static Begin of(Base base) {
            TimelineBase timeline = base.timeline();
            return new Begin(
                    FORMAT,
                    base.image(),
                    timeline.systemIdentifier(),
                    timeline.segmentSize(),
                    timeline.start().value(),
                    timeline.firstWal());
        }

        Base toBase(TimelineId timeline) {
            return new Base(image, new TimelineBase(timeline, systemIdentifier, segmentSize, Lsn.of(start), firstWal));
        }
    }

    private record Successor(int format, String timeline, Begin begin) {}

    /** Creates a base for a new timeline. Each call makes a different one, and only one of them is ever used. */
    @FunctionalInterface
    public interface NewBase {
        Base make(TimelineId timeline) throws IOException;
    }

    /** @param recovery the one that this node's cluster belongs to */
    public SystemTimeline(ObjectStore objects, TimelineId id, int recovery) {
        this(objects, id, recovery, true);
    }

    /** Returns a copy that follows the setting {@code spg99.object-storage.shared} of a node. */
    public SystemTimeline configuredBy(Config all) {
        return new SystemTimeline(objects, id, recovery, all.getBoolean("spg99.object-storage.shared"));
    }

    private SystemTimeline(ObjectStore objects, TimelineId id, int recovery, boolean shared) {
        this.shared = shared;
        this.recovery = recovery;
        this.objects = objects;
        this.id = id;
    }

    /** Returns the id of the first timeline. It names the platform, also after a recovery. */
    public TimelineId id() {
        return id;
    }

    /**
     * Returns the number of the recovery that this node belongs to; 0 if there never was one. All members of a
     * cluster have the same number, so the system database and the Database actors always agree on it.
     */
    public int recovery() {
        return recovery;
    }

    @Override
    public boolean exists() throws IOException {
        return objects.exists(key(0, "begin")) || objects.exists(key(0, "begin") + COPY);
    }

    /** Returns true if the platform was recovered again since this node joined. It makes one small request. */
    public boolean isSuperseded() throws IOException {
        return objects.exists(key(recovery + 1, "begin"));
    }

    /** Returns why this node must not run; empty if it belongs to the current recovery. */
    public Optional<String> mismatch() throws IOException {
        int latest = latestRecovery();
        if (latest > recovery) {
            return Optional.of(("the platform was recovered from its bucket (recovery %d), and this node is from before"
                            + " that: empty its data directory and join again. If 'spg99 recover' was interrupted here,"
                            + " run it again")
                    .formatted(latest));
        }
        if (latest == recovery && isCopied()) {
            return Optional.of("object storage is a copy from 'spg99 backup copy', which lacks the last commits: run"
                    + " 'spg99 recover' on it, with an empty data directory");
        }
        if (!shared && !exists() && hasOtherPlatform()) {
            return Optional.of(
                    "object storage already has another platform, so no new one is created there: recover that"
                            + " platform from it, or give the new one an empty bucket or prefix");
        }
        return latest == recovery
                ? Optional.empty()
                : Optional.of(("this node belongs to recovery %d of its platform, which object storage does not have:"
                                + " give it the same spg99.object-storage settings as 'spg99 recover' had")
                        .formatted(recovery));
    }

    private boolean hasOtherPlatform() throws IOException {
        return objects.listDirectories("system/").stream().anyMatch(name -> !name.equals(id.value()));
    }

    /**
     * A recovery would ignore what a node adds to a copied timeline of the system database. A new platform must not
     * begin inside a copy either, which is what a node with an empty data directory would do.
     */
    private boolean isCopied() throws IOException {
        if (recovery == 0 && !exists() && new CopyRecords(objects).isOnlyACopy()) {
            return true;
        }
        TimelineId timeline = recovery == 0 ? id : base(recovery).timeline().timeline();
        return new CopyRecords(objects).lastPass(timeline).isPresent();
    }

    @Override
    public int latestRecovery() throws IOException {
        return objects.list("system/" + id + "/recoveries/").stream()
                .map(SUCCESSOR_KEY::matcher)
                .filter(Matcher::matches)
                .mapToInt(key -> Integer.parseInt(key.group(1)))
                .max()
                .orElse(0);
    }

    private String key(int number, String name) {
        return "system/" + id + (number == 0 ? "/" : "/recoveries/%09d/".formatted(number)) + name;
    }

    /** Returns the base of this node's recovery. A new platform stores its first base, and the first writer wins. */
    Base base(NewBase bases) throws IOException {
        Optional<String> mismatch = mismatch();
        if (mismatch.isPresent()) {
            throw new IOException(mismatch.get());
        }
        if (recovery == 0 && !exists()) {
            objects.putIfAbsent(key(0, "begin"), encode(Begin.of(bases.make(id))));
        }
        Base base = base(recovery);
        if (!objects.exists(recordKey(recovery) + COPY)) {
            objects.putIfAbsent(recordKey(recovery) + COPY, readIntact(recordKey(recovery)));
        }
        return base;
    }

    @Override
    public List<Damage> damageOfRecord(int number) throws IOException {
        return new SystemRecordCheck(objects, this, number).verify();
    }

    String recordKey(int number) {
        return key(number, "begin");
    }

    @Override
    public Base base(int number) throws IOException {
        if (number == 0) {
            return read(key(0, "begin"), Begin.class).toBase(id);
        }
        Successor successor = read(key(number, "begin"), Successor.class);
        return successor.begin().toBase(new TimelineId(successor.timeline()));
    }

    @Override
    public TimelineId successorId(int number, TimelineId source, Lsn end) {
        return DerivedId.of(
                "spg99 recovery",
                "%s %d %s %s".formatted(id, number, source, end).getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public boolean putSuccessor(int number, Base base) throws IOException {
        return objects.putIfAbsent(
                key(number, "begin"),
                encode(new Successor(FORMAT, base.timeline().timeline().value(), Begin.of(base))));
    }

    /** Returns the timelines that the system database had before this node's recovery, the newest first. */
    List<TimelineId> formerTimelines() throws IOException {
        List<TimelineId> former = new ArrayList<>();
        for (int number = recovery - 1; number >= 0; number--) {
            former.add(base(number).timeline().timeline());
        }
        return former;
    }

    /** Returns when this node's recovery first ran. The first caller stores {@code now}; damage restarts the time. */
    Instant firstRunAt(Instant now) throws IOException {
        String key = key(recovery, "first-run");
        try (InputStream in = objects.open(key)) {
            return Instant.parse(new String(in.readNBytes(MOST_TIME_BYTES), StandardCharsets.US_ASCII));
        } catch (FileNotFoundException | DateTimeParseException e) {
            if (e instanceof DateTimeParseException) {
                objects.delete(key);
            }
            objects.putIfAbsent(key, now.toString().getBytes(StandardCharsets.US_ASCII));
            return now;
        }
    }

    /**
     * Each recovery has its own list, because a later one may bring back a database that was deleted just before it.
     */
    private String deferred(int number) {
        return "system/%s/deferred/%09d/".formatted(id, number);
    }

    public PurgeMarks purgeMarks() {
        return new PurgeMarks(objects);
    }

    void deferDeletion(TimelineId timeline) throws IOException {
        objects.putIfAbsent(deferred(recovery) + timeline, new byte[0]);
    }

    public boolean isDeletionDeferred(TimelineId timeline) throws IOException {
        return objects.exists(deferred(recovery) + timeline);
    }

    void forgetDeferredDeletion(TimelineId timeline) throws IOException {
        objects.delete(deferred(recovery) + timeline);
    }

    @Override
    public List<TimelineId> deferredDeletions(int number) throws IOException {
        String prefix = deferred(number);
        return objects.list(prefix).stream()
                .map(key -> key.substring(prefix.length()))
                .filter(name -> name.matches("[0-9a-f]{32}"))
                .map(TimelineId::new)
                .toList();
    }

    private static byte[] encode(Object record) throws IOException {
        String json = JSON.writeValueAsString(record);
        return (json + "\n" + checksum(json) + "\n").getBytes(StandardCharsets.UTF_8);
    }

    /** Returns the bytes of one record, or of its copy, if their checksum is right. */
    byte[] readIntact(String key) throws IOException {
        byte[] bytes;
        try (InputStream in = objects.open(key)) {
            bytes = in.readNBytes(MOST_RECORD_BYTES);
        }
        requireChecksum(key, bytes);
        return bytes;
    }

    static void requireChecksum(String key, byte[] record) throws IOException {
        String[] lines = lines(record);
        if (lines.length < 2 || !checksum(lines[0]).equals(lines[1])) {
            throw new IOException(
                    "the system database's initial record is damaged, its checksum does not match: object=" + key);
        }
    }

    private static String[] lines(byte[] record) {
        return new String(record, StandardCharsets.UTF_8).split("\n", -1);
    }

    private <T> T read(String key, Class<T> type) throws IOException {
        String[] lines;
        try {
            lines = lines(readIntact(key));
        } catch (IOException e) {
            if (!objects.exists(key + COPY)) {
                throw e;
            }
            lines = lines(readIntact(key + COPY));
        }
        int format = JSON.readTree(lines[0]).path("format").asInt();
        if (format != FORMAT) {
            throw new IOException("written by a newer version of SPG99: object=" + key + " format=" + format);
        }
        return JSON.readValue(lines[0], type);
    }

    private static String checksum(String json) {
        CRC32C crc = new CRC32C();
        crc.update(json.getBytes(StandardCharsets.UTF_8));
        return "%08x".formatted(crc.getValue());
    }

    @Override
    public boolean isCreated(int number) throws IOException {
        return objects.exists(key(number, "created"));
    }

    boolean isCreated() throws IOException {
        return isCreated(recovery);
    }

    void setCreated() throws IOException {
        objects.putIfAbsent(key(recovery, "created"), new byte[0]);
    }
}
