package io.spg99.snapshot.pages;

import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutput;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/**
 * The name of a snapshot, and copies of the objects and parts of objects that a start from it reads. A start that needs
 * anything else reads it as usual, so the copies never decide what a database contains.
 *
 * <pre>
 * header   magic u32 "SPGB", version u32, 1 for a start object u8, snapshot name,
 *          key of the prewarm list, number of copies u32
 * copy     key, offset i64 (-1 for a whole object), length u32, bytes
 * footer   CRC-32C of everything before it u32
 * </pre>
 *
 * Numbers are big-endian. A text is a u16 length and that many ASCII characters; an empty one means none.
 */
public final class Basebackup {

    /** The answer for a timeline that has no snapshot yet. */
    public static final Basebackup NO_SNAPSHOT = new Builder().build("");

    private static final int MAGIC = 0x53504742;
    private static final int VERSION = 1;
    private static final long WHOLE = -1;

    private final boolean startObject;
    private final String snapshot;
    private final String prewarmList;
    private final NavigableMap<String, byte[]> objects;

    /** The copied parts, by key and offset. The parts of one object neither overlap nor touch. */
    private final NavigableMap<String, NavigableMap<Long, byte[]>> parts;

    private Basebackup(boolean startObject, String snapshot, String prewarmList, Builder copies) {
        this.startObject = startObject;
        this.snapshot = snapshot;
        this.prewarmList = prewarmList;
        this.objects = copies.objects;
        this.parts = copies.parts;
    }

    /** The name of the snapshot's manifest. */
    public Optional<String> snapshot() {
        return Optional.of(snapshot).filter(name -> !name.isEmpty());
    }

    /** Whether this was recorded for a start. Otherwise it has at most the manifest. */
    public boolean isStartObject() {
        return startObject;
    }

    /** Returns the key of the prewarm list that was the newest when this start object was made, if there was one. */
    public Optional<String> prewarmList() {
        return Optional.of(prewarmList).filter(key -> !key.isEmpty());
    }

    /** Returns a whole object, which the caller must not change. */
    public Optional<byte[]> object(String key) {
        return Optional.ofNullable(objects.get(key));
    }

    /** Returns a part of an object, if all of it is here. */
    Optional<byte[]> part(ObjectRange range) {
        return copyWith(range)
                .map(copy -> Arrays.copyOfRange(
                        copy.getValue(), (int) (range.offset() - copy.getKey()), (int) (range.end() - copy.getKey())));
    }

    boolean has(ObjectRange range) {
        return copyWith(range).isPresent();
    }

    private Optional<Map.Entry<Long, byte[]>> copyWith(ObjectRange range) {
        return Optional.ofNullable(parts.get(range.key()))
                .map(copies -> copies.floorEntry(range.offset()))
                .filter(copy -> range.end() - copy.getKey() <= copy.getValue().length);
    }

    /** Returns a store that answers reads from these copies for some seconds, and passes all else to {@code next}. */
    public ObjectStore before(ObjectStore next) {
        return new BasebackupFirst(this, next);
    }

    public byte[] encode() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        out.writeInt(MAGIC);
        out.writeInt(VERSION);
        out.writeBoolean(startObject);
        out.writeUTF(snapshot);
        out.writeUTF(prewarmList);
        out.writeInt(
                objects.size() + parts.values().stream().mapToInt(Map::size).sum());
        for (Map.Entry<String, byte[]> object : objects.entrySet()) {
            write(out, object.getKey(), WHOLE, object.getValue());
        }
        for (Map.Entry<String, NavigableMap<Long, byte[]>> object : parts.entrySet()) {
            for (Map.Entry<Long, byte[]> part : object.getValue().entrySet()) {
                write(out, object.getKey(), part.getKey(), part.getValue());
            }
        }
        out.writeInt(0);
        byte[] encoded = bytes.toByteArray();
        int end = encoded.length - Integer.BYTES;
        return ByteBuffer.wrap(encoded).putInt(end, checksum(encoded, end)).array();
    }

    private static void write(DataOutput out, String key, long offset, byte[] bytes) throws IOException {
        out.writeUTF(key);
        out.writeLong(offset);
        out.writeInt(bytes.length);
        out.write(bytes);
    }

    /** @throws IOException if the bytes are damaged, or of a later version */
    public static Basebackup decode(byte[] encoded) throws IOException {
        int end = encoded.length - Integer.BYTES;
        if (end < 0 || ByteBuffer.wrap(encoded).getInt(end) != checksum(encoded, end)) {
            throw new IOException("the basebackup has a wrong checksum");
        }
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(encoded, 0, end));
        if (in.readInt() != MAGIC || in.readInt() != VERSION) {
            throw new IOException("the basebackup has an unknown format");
        }
        boolean startObject = in.readBoolean();
        String snapshot = in.readUTF();
        String prewarmList = in.readUTF();
        Builder copies = new Builder();
        for (int left = in.readInt(); left > 0; left--) {
            String key = in.readUTF();
            long offset = in.readLong();
            int length = in.readInt();
            if (length < 0 || length > in.available() || offset < WHOLE || offset > Long.MAX_VALUE - length) {
                throw new IOException("the basebackup has an impossible range: offset=" + offset + " length=" + length);
            }
            byte[] bytes = new byte[length];
            in.readFully(bytes);
            if (offset == WHOLE) {
                copies.addObject(key, bytes);
            } else {
                copies.addPart(key, offset, bytes);
            }
        }
        return new Basebackup(startObject, snapshot, prewarmList, copies);
    }

    private static int checksum(byte[] bytes, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, length);
        return (int) crc.getValue();
    }

    /** Collects copies, for one thread. It keeps the arrays that it is given. */
    public static final class Builder {
        private final NavigableMap<String, byte[]> objects = new TreeMap<>();
        private final NavigableMap<String, NavigableMap<Long, byte[]>> parts = new TreeMap<>();
        private long bytes;

        /** The size of all copies. */
        public long bytes() {
            return bytes;
        }

        public Builder addObject(String key, byte[] content) {
            if (objects.putIfAbsent(key, content) == null) {
                bytes += content.length;
            }
            return this;
        }

        /** Joins the part with those that it touches, so that a read across them is found too. */
        public Builder addPart(String key, long offset, byte[] content) {
            NavigableMap<Long, byte[]> copies = parts.computeIfAbsent(key, _ -> new TreeMap<>());
            Map.Entry<Long, byte[]> before = copies.floorEntry(offset);
            long start = before != null && endOf(before) >= offset ? before.getKey() : offset;
            NavigableMap<Long, byte[]> touched = copies.subMap(start, true, offset + content.length, true);
            byte[] joined = content;
            if (!touched.isEmpty()) {
                long end = Math.max(offset + content.length, endOf(touched.lastEntry()));
                joined = new byte[Math.toIntExact(end - start)];
                for (Map.Entry<Long, byte[]> copy : touched.entrySet()) {
                    System.arraycopy(copy.getValue(), 0, joined, (int) (copy.getKey() - start), copy.getValue().length);
                    bytes -= copy.getValue().length;
                }
                System.arraycopy(content, 0, joined, (int) (offset - start), content.length);
                touched.clear();
            }
            copies.put(start, joined);
            bytes += joined.length;
            return this;
        }

        private static long endOf(Map.Entry<Long, byte[]> copy) {
            return copy.getKey() + copy.getValue().length;
        }

        /** The builder must not be used afterwards. */
        public Basebackup build(String snapshot) {
            return new Basebackup(false, snapshot, "", this);
        }

        /** The builder must not be used afterwards. */
        public Basebackup buildStartObject(String snapshot, Optional<String> prewarmList) {
            return new Basebackup(true, snapshot, prewarmList.orElse(""), this);
        }
    }
}
