package io.spg99.snapshot;

import com.github.luben.zstd.Zstd;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.codec.BodyReader;
import io.spg99.snapshot.codec.BodyWriter;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.codec.SnapshotBytes;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * A manifest as bytes. Numbers are LEB128, positions in the WAL and identifiers 8 bytes little endian. The parts in
 * brackets exist from version 2 on. Version 3 only says that there are {@link PatchFiles}.
 * A manifest gets the oldest version that can express it.
 *
 * <pre>
 * magic u32 "SPGM", version u32, length of the body u32, CRC-32C u32 of the compressed body
 * (from version 3 on, of the three numbers before it and the compressed body),
 * then the body as a zstd frame:
 *
 * timeline text, system identifier, segment size, image text, generation, redo, end, made at
 * [owners        count, then each: timeline text]
 * layers         count, then each: name text, blocks, bytes [, owner, blocks that run tables refer to]
 * [table objects count, then each: name text, bytes, owner]
 * directories    count, then each: path
 * files          count, then each: path, size, [0 or 1 + the number of its table object,] number of runs, then
 *                without a run table, each run: count, layer + 2, position
 *                [with one: offset, length, CRC-32C, blocks in layers, its {@link LayerSet} as length and bytes]
 * owner          0 for this timeline, or 1 + the number in owners
 * path           how many characters it shares with the path before, the rest as text
 * text           length, ASCII
 * </pre>
 */
public final class ManifestCodec {

    private static final int MAGIC = 0x4D475053;
    private static final int CHECKSUM_AT = 12;
    private static final int HEADER = 16;
    private static final int LEVEL = 3;

    /** A run takes ten bytes, so this is enough for a database of a terabyte in single blocks. */
    private static final int LONGEST_BODY = 1 << 30;

    /**
     * The beginning of a manifest, which names all its objects.
     *
     * @param manifest without directories and files
     */
    public record Head(Manifest manifest, List<TableObject> tableObjects) {}

    private ManifestCodec() {}

    public static byte[] encode(Manifest manifest) {
        int version = manifest.version();
        BodyWriter out = new BodyWriter();
        List<TableObject> tableObjects = manifest.tableObjects();
        writeHead(out, manifest, tableObjects, version);
        out.number(manifest.directories().size());
        manifest.directories().forEach(out::path);
        Map<TableObject, Integer> numbers = new HashMap<>();
        tableObjects.forEach(object -> numbers.put(object, numbers.size() + 1));
        out.number(manifest.files().size());
        for (SnapshotFile file : manifest.files()) {
            out.path(file.path());
            out.number(file.size());
            if (version > 1) {
                out.number(
                        file.table().map(table -> numbers.get(table.object())).orElse(0));
            }
            writeRuns(out, file);
        }
        byte[] body = out.toByteArray();
        if (body.length > LONGEST_BODY) {
            throw new IllegalArgumentException(
                    "manifest is too long to be read again: version=" + version + " bytes=" + body.length);
        }
        byte[] compressed = Zstd.compress(body, LEVEL);
        byte[] stored = SnapshotBytes.buffer(HEADER + compressed.length)
                .putInt(MAGIC)
                .putInt(version)
                .putInt(body.length)
                .putInt(0)
                .put(compressed)
                .array();
        ByteBuffer.wrap(stored).order(ByteOrder.LITTLE_ENDIAN).putInt(CHECKSUM_AT, checksum(stored, version));
        return stored;
    }

    /** The bodies of versions 2 and 3 look alike, so a wrong bit in the header must not turn one into the other. */
    private static int checksum(byte[] stored, int version) {
        CRC32C crc = new CRC32C();
        crc.update(stored, 0, version < 3 ? 0 : CHECKSUM_AT);
        crc.update(stored, HEADER, stored.length - HEADER);
        return (int) crc.getValue();
    }

    private static void writeHead(BodyWriter out, Manifest manifest, List<TableObject> tableObjects, int version) {
        out.text(manifest.timeline().value());
        out.fixed(manifest.systemIdentifier());
        out.number(manifest.segmentSize());
        out.text(manifest.image());
        out.number(manifest.generation());
        out.fixed(manifest.redo().value());
        out.fixed(manifest.end().value());
        out.fixed(manifest.madeAtMillis());
        List<TimelineId> owners = Stream.concat(
                        manifest.layers().stream().map(Layer::owner),
                        tableObjects.stream().map(TableObject::owner))
                .flatMap(Optional::stream)
                .distinct()
                .toList();
        if (version > 1) {
            out.number(owners.size());
            owners.forEach(owner -> out.text(owner.value()));
        }
        out.number(manifest.layers().size());
        for (Layer layer : manifest.layers()) {
            out.text(layer.name());
            out.number(layer.blocks());
            out.number(layer.bytes());
            if (version > 1) {
                out.number(layer.owner().map(owners::indexOf).orElse(-1) + 1L);
                out.number(layer.blocksInTables());
            }
        }
        if (version > 1) {
            out.number(tableObjects.size());
            for (TableObject object : tableObjects) {
                out.text(object.name());
                out.number(object.bytes());
                out.number(object.owner().map(owners::indexOf).orElse(-1) + 1L);
            }
        }
    }

    private static void writeRuns(BodyWriter out, SnapshotFile file) {
        out.number(file.runCount());
        for (SnapshotFile.Run run : file.inlineRuns()) {
            out.number(run.count());
            out.number(run.layer() - (long) SnapshotFile.ZEROS);
            out.number(run.position());
        }
        file.table().ifPresent(table -> {
            out.number(table.offset());
            out.number(table.length());
            out.signed(table.checksum());
            out.number(table.storedBlocks());
            table.layers().writeTo(out);
        });
    }

    /**
     * @param object the name to report if the bytes are not an intact manifest
     */
    public static Manifest decode(String object, byte[] bytes) throws CorruptSnapshotException {
        int version = verify(object, bytes);
        return parse(object, bytes, in -> readRest(in, readHead(in, version), version));
    }

    /** Like {@link #decode}, but it does not decode the files. */
    public static Head decodeHead(String object, byte[] bytes) throws CorruptSnapshotException {
        int version = verify(object, bytes);
        return parse(object, bytes, in -> readHead(in, version));
    }

    /** Returns the version. */
    private static int verify(String object, byte[] bytes) throws CorruptSnapshotException {
        if (bytes.length <= HEADER) {
            throw new CorruptSnapshotException(object, "it is too short: bytes=" + bytes.length);
        }
        ByteBuffer in = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        int magic = in.getInt();
        int version = in.getInt();
        int length = in.getInt();
        int checksum = in.getInt();
        if (magic != MAGIC || version < 1 || version > 3) {
            throw new CorruptSnapshotException(
                    object, "not a manifest of version 1 to 3: magic=%x version=%d".formatted(magic, version));
        }
        int compressed = bytes.length - HEADER;
        if (checksum(bytes, version) != checksum) {
            throw new CorruptSnapshotException(object, "its checksum is wrong");
        }
        // Before version 3, the length is not under the checksum. The frame knows its own.
        if (Zstd.getFrameContentSize(bytes, HEADER, compressed) != length) {
            throw new CorruptSnapshotException(object, "its length is wrong");
        }
        return version;
    }

    private static <T> T parse(String object, byte[] bytes, Function<BodyReader, T> parser)
            throws CorruptSnapshotException {
        return BodyReader.parse(object, bytes, HEADER, LONGEST_BODY, parser);
    }

    private static Head readHead(BodyReader in, int version) {
        TimelineId timeline = new TimelineId(in.text());
        long systemIdentifier = in.fixed();
        int segmentSize = in.integer();
        String image = in.text();
        int generation = in.integer();
        Lsn redo = new Lsn(in.fixed());
        Lsn end = new Lsn(in.fixed());
        long madeAtMillis = in.fixed();
        List<Optional<TimelineId>> owners = new ArrayList<>();
        owners.add(Optional.empty());
        for (int count = version > 1 ? in.count() : 0; count > 0; count--) {
            owners.add(Optional.of(new TimelineId(in.text())));
        }
        List<Layer> layers = new ArrayList<>();
        for (int count = in.count(); count > 0; count--) {
            String name = in.text();
            int blocks = in.integer();
            long bytes = in.number();
            layers.add(
                    version > 1
                            ? new Layer(name, blocks, bytes, owners.get(in.upTo(owners.size() - 1)), in.integer())
                            : new Layer(name, blocks, bytes));
        }
        List<TableObject> tableObjects = new ArrayList<>();
        for (int count = version > 1 ? in.count() : 0; count > 0; count--) {
            tableObjects.add(new TableObject(in.text(), in.integer(), owners.get(in.upTo(owners.size() - 1))));
        }
        Manifest manifest = new Manifest(
                timeline,
                systemIdentifier,
                segmentSize,
                image,
                generation,
                redo,
                end,
                madeAtMillis,
                layers,
                List.of(),
                List.of());
        return new Head(manifest, tableObjects);
    }

    private static Manifest readRest(BodyReader in, Head head, int version) {
        List<String> directories = new ArrayList<>();
        for (int count = in.count(); count > 0; count--) {
            directories.add(in.path());
            // The path is checked at once, because two bytes are enough to repeat the whole path before it.
            SnapshotFile.requirePath(directories.getLast());
        }
        List<SnapshotFile> files = new ArrayList<>();
        for (int count = in.count(); count > 0; count--) {
            String path = in.path();
            long size = in.number();
            int object = version > 1 ? in.upTo(head.tableObjects().size()) : 0;
            files.add(
                    object == 0
                            ? new SnapshotFile(path, size, readRuns(in))
                            : new SnapshotFile(
                                    path,
                                    size,
                                    readTable(in, head.tableObjects().get(object - 1))));
        }
        in.requireEnd();
        return head.manifest().withContent(directories, files);
    }

    private static StoredTable readTable(BodyReader in, TableObject object) {
        int runs = in.integer();
        return new StoredTable(
                object,
                in.integer(),
                in.integer(),
                Math.toIntExact(in.signed()),
                runs,
                in.integer(),
                new LayerSet(in.bytes()));
    }

    private static List<SnapshotFile.Run> readRuns(BodyReader in) {
        int count = in.count();
        List<SnapshotFile.Run> runs = new ArrayList<>(count);
        int first = 0;
        for (int i = 0; i < count; i++) {
            int blocks = in.integer();
            int layer = in.integer() + SnapshotFile.ZEROS;
            runs.add(new SnapshotFile.Run(first, blocks, layer, in.integer()));
            first = Math.addExact(first, blocks);
        }
        return runs;
    }
}
