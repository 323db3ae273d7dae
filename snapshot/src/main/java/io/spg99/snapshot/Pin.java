package io.spg99.snapshot;

import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.codec.BodyReader;
import io.spg99.snapshot.codec.BodyWriter;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.codec.ObjectFrames;
import java.nio.BufferUnderflowException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * What a child needs of its parent.
 *
 * <pre>
 * magic u32 "SPGP", version u32, CRC-32C of the body u32, then the body, with numbers and texts as in a manifest:
 *
 * 0, or 1 and the position in the WAL
 * count, then each key as text, in order
 * </pre>
 *
 * @param objects the keys of layers and run tables, which the parent or one of its ancestors owns
 * @param walFrom where the parent's WAL begins that a seal replays
 */
public record Pin(Set<String> objects, Optional<Lsn> walFrom) {

    public static final Pin NOTHING = new Pin(Set.of(), Optional.empty());

    private static final int MAGIC = 0x50475053;
    private static final int VERSION = 1;

    public Pin {
        objects = Set.copyOf(objects);
    }

    /** Returns a pin that keeps what this one and the other one keep. */
    public Pin and(Pin other) {
        Set<String> both = new HashSet<>(objects);
        both.addAll(other.objects);
        return new Pin(
                both,
                walFrom.map(from -> Lsn.min(from, other.walFrom.orElse(from))).or(other::walFrom));
    }

    public byte[] encode() {
        BodyWriter out = new BodyWriter();
        out.number(walFrom.isPresent() ? 1 : 0);
        walFrom.ifPresent(from -> out.fixed(from.value()));
        out.number(objects.size());
        objects.stream().sorted().forEach(out::text);
        return ObjectFrames.withHeader(MAGIC, VERSION, out.toByteArray());
    }

    /** @param key the name to report if these are not the bytes of a pin */
    public static Pin decode(String key, byte[] bytes) throws CorruptSnapshotException {
        ObjectFrames.checkHeader(key, bytes, MAGIC, VERSION, "it is not a pin of version " + VERSION);
        try {
            BodyReader in = new BodyReader(Arrays.copyOfRange(bytes, ObjectFrames.HEADER, bytes.length));
            Optional<Lsn> walFrom = in.upTo(1) == 1 ? Optional.of(new Lsn(in.fixed())) : Optional.empty();
            Set<String> objects = new HashSet<>();
            for (int count = in.count(); count > 0; count--) {
                objects.add(in.text());
            }
            in.requireEnd();
            return new Pin(objects, walFrom);
        } catch (BufferUnderflowException | IllegalArgumentException e) {
            CorruptSnapshotException corrupt = new CorruptSnapshotException(key, "it is malformed: " + e.getMessage());
            corrupt.initCause(e);
            throw corrupt;
        }
    }
}
