package io.spg99.snapshot.origin;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.codec.BodyReader;
import io.spg99.snapshot.codec.BodyWriter;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.codec.ObjectFrames;
import io.spg99.storage.agent.RoleLogin;
import io.spg99.storage.object.ObjectStore;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The object {@code timelines/<id>/logins}: the logins with which a sealed timeline begins. It lets the catalog have
 * them before any writer runs. A seal stores it before its {@link Origin}. All methods block.
 *
 * <pre>
 * magic u32 "SPGR", version u32, CRC-32C of the rest u32, then a zstd frame in the notation of {@link BodyWriter}:
 *
 * count, then each login: role and verifier in UTF-8, 0 or 1 + the end of its validity in seconds since 1970
 * </pre>
 */
public final class SealedLogins {

    /** A seal stores no list of more logins. The first writer then sends them to the catalog. */
    public static final int MOST = 50_000;

    private static final Logger LOG = LoggerFactory.getLogger(SealedLogins.class);

    private static final int MAGIC = 0x52475053;

    /** Room for {@link #MOST} logins with the longest names and verifiers. */
    private static final int LONGEST = 32 << 20;

    private SealedLogins() {}

    public static String key(TimelineId timeline) {
        return "timelines/" + timeline + "/logins";
    }

    /** Returns the object's size. Every attempt of a seal finds the same logins, so any of them may store it. */
    public static long put(ObjectStore objects, TimelineId timeline, List<RoleLogin> logins) throws IOException {
        BodyWriter out = new BodyWriter();
        out.number(logins.size());
        for (RoleLogin login : logins) {
            out.bytes(login.role().getBytes(UTF_8));
            out.bytes(login.verifier().getBytes(UTF_8));
            out.number(login.validUntil().orElse(-1L) + 1);
        }
        byte[] bytes = ObjectFrames.frame(MAGIC, out);
        objects.putIfAbsent(key(timeline), bytes);
        return bytes.length;
    }

    /** Returns empty if the object is missing or damaged. An earlier release did not write it. */
    public static Optional<List<RoleLogin>> read(ObjectStore objects, TimelineId timeline) throws IOException {
        String key = key(timeline);
        try (InputStream in = objects.open(key)) {
            return Optional.of(decode(key, in.readNBytes(LONGEST)));
        } catch (FileNotFoundException e) {
            return Optional.empty();
        } catch (CorruptSnapshotException e) {
            LOG.warn("ignoring the stored logins of a timeline: {}", e.getMessage());
            return Optional.empty();
        }
    }

    public static List<RoleLogin> decode(String key, byte[] bytes) throws CorruptSnapshotException {
        return ObjectFrames.parse(key, bytes, MAGIC, LONGEST, SealedLogins::logins);
    }

    private static List<RoleLogin> logins(BodyReader in) {
        List<RoleLogin> logins = new ArrayList<>();
        for (int left = in.count(); left > 0; left--) {
            logins.add(new RoleLogin(
                    new String(in.bytes(), UTF_8),
                    new String(in.bytes(), UTF_8),
                    Optional.of(in.number() - 1).filter(end -> end >= 0)));
        }
        return List.copyOf(logins);
    }
}
