package io.spg99.snapshot.origin;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.luben.zstd.Zstd;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.ManifestCodec;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.codec.BodyReader;
import io.spg99.snapshot.codec.BodyWriter;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.codec.ObjectFrames;
import io.spg99.storage.agent.BuildEffect;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The object {@code timelines/<id>/origin}, which only a sealed timeline has. It is written once, so it decides which
 * attempt of a seal counts. It contains the first manifest, so any attempt can publish that.
 *
 * <pre>
 * magic u32 "SPGO", version u32, CRC-32C of the rest u32, then a zstd frame in the notation of {@link ManifestCodec}:
 *
 * source text, made at, database id, tenant, name        the last three are UTF-8
 * first WAL bytes, cut, 0 or 1 and the last commit's time, stored bytes
 * prepared transactions    count, then each in UTF-8
 * first manifest bytes     it has the timeline, the system identifier, the segment size, the image and the end
 * notes                    only from PostgreSQL 18 on, if there are any: count, then each in UTF-8
 * note                     the name of an affected index, or an effect: its kind, name and message, each after a tab
 * time                     seconds since 1970 in 8 bytes, nanoseconds
 * </pre>
 *
 * @param source the timeline that it was made from
 * @param first  its first snapshot, which ends where {@code sealed.base()} ends
 */
public record Origin(Sealed sealed, TimelineId source, TimelineOwner owner, Instant madeAt, Manifest first) {

    private static final int MAGIC = 0x4F475053;
    private static final int VERSION = 1;

    /** The manifest is compressed already. */
    private static final int LEVEL = 1;

    private static final int LONGEST_BODY = 1 << 30;

    public Origin {
        TimelineBase base = sealed.base();
        if (!first.timeline().equals(base.timeline())
                || first.systemIdentifier() != base.systemIdentifier()
                || first.segmentSize() != base.segmentSize()
                || !first.image().equals(sealed.image())
                || !first.end().equals(base.end())) {
            throw new IllegalArgumentException("the first manifest does not belong to the timeline's base: timeline="
                    + base.timeline() + " manifest=" + first.timeline() + "/" + SnapshotStore.name(first));
        }
        // The manifest has this figure, so it is not stored a second time.
        sealed = sealed.withSharedBytes(first.sharedBytes());
    }

    public static String key(TimelineId timeline) {
        return "timelines/" + timeline + "/origin";
    }

    /** The bytes that a first manifest takes: in the origin, under its own name, and as the copy of that. */
    public static long bytesOfCopies(Manifest first) {
        return 3L * ManifestCodec.encode(first).length;
    }

    /** Returns empty if no seal has made this timeline. Blocks. */
    public static Optional<Origin> read(ObjectStore objects, TimelineId timeline) throws IOException {
        String key = key(timeline);
        Origin origin;
        try (InputStream in = objects.open(key)) {
            origin = decode(key, in.readAllBytes());
        } catch (FileNotFoundException e) {
            return Optional.empty();
        }
        if (!origin.first().timeline().equals(timeline)) {
            throw new CorruptSnapshotException(
                    key, "it is that of timeline=" + origin.first().timeline());
        }
        return Optional.of(origin);
    }

    /** Stores this origin unless the timeline has one, and returns the one that counts. Blocks. */
    public Origin putOrRead(ObjectStore objects) throws IOException {
        TimelineId timeline = first.timeline();
        if (objects.putIfAbsent(key(timeline), encode())) {
            return this;
        }
        return read(objects, timeline)
                .orElseThrow(() -> new FileNotFoundException("the origin was just deleted: timeline=" + timeline));
    }

    /** Returns the first manifest as it is stored under its own name. */
    public byte[] encodeFirst() {
        return ManifestCodec.encode(first);
    }

    public byte[] encode() {
        BodyWriter out = new BodyWriter();
        out.text(source.value());
        write(out, madeAt);
        List.of(owner.databaseId(), owner.tenant(), owner.name()).forEach(text -> out.bytes(text.getBytes(UTF_8)));
        out.bytes(sealed.base().firstWal());
        out.fixed(sealed.cut().value());
        out.number(sealed.lastCommitAt().isPresent() ? 1 : 0);
        sealed.lastCommitAt().ifPresent(time -> write(out, time));
        out.number(sealed.storedBytes());
        write(out, sealed.preparedTransactions());
        out.bytes(ManifestCodec.encode(first));
        List<String> notes = new ArrayList<>(sealed.affectedIndexes());
        for (BuildEffect effect : sealed.effects()) {
            notes.add(String.join("\t", "", effect.kind(), effect.name(), effect.message()));
        }
        if (!notes.isEmpty()) {
            write(out, notes);
        }
        return ObjectFrames.withHeader(MAGIC, VERSION, Zstd.compress(out.toByteArray(), LEVEL));
    }

    /**
     * @param key the name to report if the bytes are not an intact origin
     */
    public static Origin decode(String key, byte[] bytes) throws CorruptSnapshotException {
        ObjectFrames.checkHeader(key, bytes, MAGIC, VERSION, "it is not an origin of version " + VERSION);
        return BodyReader.parse(key, bytes, ObjectFrames.HEADER, LONGEST_BODY, in -> read(key, in));
    }

    private static Origin read(String key, BodyReader in) {
        TimelineId source = new TimelineId(in.text());
        Instant madeAt = readTime(in);
        TimelineOwner owner = new TimelineOwner(readUtf8(in), readUtf8(in), readUtf8(in));
        byte[] firstWal = in.bytes();
        Lsn cut = new Lsn(in.fixed());
        Optional<Instant> lastCommitAt = in.upTo(1) == 1 ? Optional.of(readTime(in)) : Optional.empty();
        long storedBytes = in.number();
        List<String> prepared = readNames(in);
        Manifest first;
        try {
            first = ManifestCodec.decode(key, in.bytes());
        } catch (CorruptSnapshotException e) {
            throw new IllegalArgumentException("its manifest cannot be read", e);
        }
        List<String> indexes = new ArrayList<>();
        List<BuildEffect> effects = new ArrayList<>();
        for (String note : in.isAtEnd() ? List.<String>of() : readNames(in)) {
            String[] fields = note.split("\t", -1);
            if (fields.length == 4 && fields[0].isEmpty()) {
                effects.add(new BuildEffect(fields[1], fields[2], fields[3]));
            } else {
                indexes.add(note);
            }
        }
        in.requireEnd();
        Lsn start = first.end().plus(-firstWal.length);
        TimelineBase base =
                new TimelineBase(first.timeline(), first.systemIdentifier(), first.segmentSize(), start, firstWal);
        Sealed sealed = new Sealed(first.image(), base, cut, lastCommitAt, prepared, storedBytes)
                .withAffectedIndexes(indexes)
                .withEffects(effects);
        return new Origin(sealed, source, owner, madeAt, first);
    }

    private static void write(BodyWriter out, List<String> names) {
        out.number(names.size());
        names.forEach(name -> out.bytes(name.getBytes(UTF_8)));
    }

    private static List<String> readNames(BodyReader in) {
        List<String> names = new ArrayList<>();
        for (int count = in.count(); count > 0; count--) {
            names.add(readUtf8(in));
        }
        return names;
    }

    private static void write(BodyWriter out, Instant time) {
        out.fixed(time.getEpochSecond());
        out.number(time.getNano());
    }

    private static Instant readTime(BodyReader in) {
        long seconds = in.fixed();
        if (seconds < Instant.MIN.getEpochSecond() || seconds > Instant.MAX.getEpochSecond()) {
            throw new IllegalArgumentException("not a time: seconds=" + seconds);
        }
        return Instant.ofEpochSecond(seconds, in.upTo(999_999_999));
    }

    private static String readUtf8(BodyReader in) {
        return new String(in.bytes(), UTF_8);
    }
}
