package io.spg99.cluster.system;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.lifecycle.model.Base;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.wal.Lsn;
import io.spg99.storage.wal.TimelineId;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.zip.CRC32C;

/**
 * Where the system database's timeline begins. Of every other timeline the journal knows that; of the one in which the journal
 * is, two objects say it, each written once:
 *
 * <pre>
 * system/&lt;timeline&gt;/begin     JSON in one line, and its CRC-32C in the next
 * system/&lt;timeline&gt;/created   nothing: Safekeepers have the timeline, and must not be told to begin it again
 * </pre>
 *
 * Methods block.
 */
public final class SystemTimeline {

    private static final ObjectMapper JSON = new ObjectMapper();

    /** The format version of {@link Begin}. */
    private static final int FORMAT = 1;

    private static final int ID_BYTES = 16;

    private final ObjectStore objects;
    private final TimelineId id;

    @SuppressWarnings("ArrayRecordComponent") // a few bytes of WAL, never compared and never changed
    private record Begin(
            int format, String image, long systemIdentifier, int segmentSize, long start, byte[] firstWal) {}

    /** Makes another beginning each time; only one is ever used. */
    @FunctionalInterface
    public interface NewBase {
        Base make(TimelineId timeline) throws IOException;
    }

    public SystemTimeline(ObjectStore objects, TimelineId id) {
        this.objects = objects;
        this.id = id;
    }

    /** @param masterKey distinguishes platforms that share a bucket */
    public static TimelineId id(byte[] masterKey) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            digest.update("spg99 system database".getBytes(StandardCharsets.US_ASCII));
            return new TimelineId(HexFormat.of().formatHex(digest.digest(masterKey), 0, ID_BYTES));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java has SHA-256", e);
        }
    }

    public TimelineId id() {
        return id;
    }

    private String begin() {
        return "system/" + id + "/begin";
    }

    private String created() {
        return "system/" + id + "/created";
    }

    /** Returns the stored base, or stores a new one. The first writer wins. */
    Base base(NewBase bases) throws IOException {
        try {
            return read();
        } catch (FileNotFoundException e) {
            objects.putIfAbsent(begin(), encode(bases.make(id)));
            return read();
        }
    }

    private Base read() throws IOException {
        try (InputStream in = objects.open(begin())) {
            return decode(in.readAllBytes());
        }
    }

    static byte[] encode(Base base) throws IOException {
        TimelineBase timeline = base.timeline();
        String json = JSON.writeValueAsString(new Begin(
                FORMAT,
                base.image(),
                timeline.systemIdentifier(),
                timeline.segmentSize(),
                timeline.start().value(),
                timeline.firstWal()));
        return (json + "\n" + checksum(json) + "\n").getBytes(StandardCharsets.UTF_8);
    }

    private Base decode(byte[] bytes) throws IOException {
        String[] lines = new String(bytes, StandardCharsets.UTF_8).split("\n", -1);
        if (lines.length < 2 || !checksum(lines[0]).equals(lines[1])) {
            throw new IOException(
                    "the system database's initial record is damaged, its checksum does not match: object=" + begin());
        }
        Begin begin = JSON.readValue(lines[0], Begin.class);
        if (begin.format() != FORMAT) {
            throw new IOException(
                    "written by a newer version of SPG99: object=" + begin() + " format=" + begin.format());
        }
        return new Base(
                begin.image(),
                new TimelineBase(
                        id, begin.systemIdentifier(), begin.segmentSize(), Lsn.of(begin.start()), begin.firstWal()));
    }

    private static String checksum(String json) {
        CRC32C crc = new CRC32C();
        crc.update(json.getBytes(StandardCharsets.UTF_8));
        return "%08x".formatted(crc.getValue());
    }

    boolean isCreated() throws IOException {
        return objects.exists(created());
    }

    void setCreated() throws IOException {
        objects.putIfAbsent(created(), new byte[0]);
    }
}
