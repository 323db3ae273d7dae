package io.spg99.snapshot.codec;

import com.github.luben.zstd.Zstd;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.function.Function;

/** The envelope of small objects: magic u32, version u32, CRC-32C of the rest u32, then the body as a zstd frame. */
public final class ObjectFrames {

    private static final int VERSION = 1;
    public static final int HEADER = 12;
    private static final int LEVEL = 3;

    private ObjectFrames() {}

    public static byte[] frame(int magic, BodyWriter out) {
        return withHeader(magic, VERSION, Zstd.compress(out.toByteArray(), LEVEL));
    }

    public static byte[] withHeader(int magic, int version, byte[] body) {
        return SnapshotBytes.buffer(HEADER + body.length)
                .putInt(magic)
                .putInt(version)
                .putInt(SnapshotBytes.crc(body, 0, body.length))
                .put(body)
                .array();
    }

    /** @param unknown what to report if the object has another kind or version */
    public static void checkHeader(String key, byte[] stored, int magic, int version, String unknown)
            throws CorruptSnapshotException {
        ByteBuffer header = ByteBuffer.wrap(stored).order(ByteOrder.LITTLE_ENDIAN);
        if (stored.length < HEADER || header.getInt() != magic || header.getInt() != version) {
            throw new CorruptSnapshotException(key, unknown);
        }
        if (header.getInt() != SnapshotBytes.crc(stored, HEADER, stored.length - HEADER)) {
            throw new CorruptSnapshotException(key, "its checksum is wrong");
        }
    }

    /** @param longest the most bytes of the body */
    public static <T> T parse(String key, byte[] stored, int magic, int longest, Function<BodyReader, T> parser)
            throws CorruptSnapshotException {
        checkHeader(key, stored, magic, VERSION, "its kind or its version is unknown");
        return BodyReader.parse(key, stored, HEADER, longest, in -> {
            T value = parser.apply(in);
            in.requireEnd();
            return value;
        });
    }
}
