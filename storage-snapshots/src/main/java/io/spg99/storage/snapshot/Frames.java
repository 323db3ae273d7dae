package io.spg99.storage.snapshot;

import com.github.luben.zstd.Zstd;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.function.Function;

/** The envelope of small objects: magic u32, version u32, CRC-32C of the rest u32, then the body as a zstd frame. */
final class Frames {

    private static final int VERSION = 1;
    private static final int HEADER = 12;
    private static final int LEVEL = 3;

    private Frames() {}

    static byte[] frame(int magic, BodyWriter out) {
        byte[] compressed = Zstd.compress(out.toByteArray(), LEVEL);
        return LayerFormat.buffer(HEADER + compressed.length)
                .putInt(magic)
                .putInt(VERSION)
                .putInt(LayerFormat.crc(compressed, 0, compressed.length))
                .put(compressed)
                .array();
    }

    /** @param longest the most bytes of the body */
    static <T> T parse(String key, byte[] stored, int magic, int longest, Function<BodyReader, T> parser)
            throws CorruptSnapshotException {
        ByteBuffer header = ByteBuffer.wrap(stored).order(ByteOrder.LITTLE_ENDIAN);
        if (stored.length < HEADER || header.getInt() != magic || header.getInt() != VERSION) {
            throw new CorruptSnapshotException(key, "its kind or its version is unknown");
        }
        if (header.getInt() != LayerFormat.crc(stored, HEADER, stored.length - HEADER)) {
            throw new CorruptSnapshotException(key, "its checksum is wrong");
        }
        return BodyReader.parse(key, stored, HEADER, longest, in -> {
            T value = parser.apply(in);
            in.requireEnd();
            return value;
        });
    }
}
