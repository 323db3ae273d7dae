package io.spg99.compute.image;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.pages.HotBlocks;
import io.spg99.snapshot.readthrough.BlockRange;
import io.spg99.snapshot.readthrough.RelationFile;
import io.spg99.storage.object.LocalObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Objects as each format had them, written by the program that had it: docs/internals/formats.md. They must open for ever. */
class GoldenObjectsTest {

    private static final TimelineId TIMELINE = new TimelineId("0123456789abcdef0123456789abcdef");
    private static final Lsn END = new Lsn(0x2000000);

    @TempDir
    Path directory;

    private static byte[] golden(String name) throws IOException {
        try (InputStream in =
                Objects.requireNonNull(GoldenObjectsTest.class.getResourceAsStream("/golden/" + name), name)) {
            return in.readAllBytes();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void givenAnEstate_whenRead_thenItIsWhatWasLeft(int format) throws IOException {
        LocalObjectStore objects = new LocalObjectStore(directory);
        objects.putIfAbsent(
                "timelines/" + TIMELINE + "/estate/0000000002000000-00000003", golden("estate-" + format + ".tar.zst"));

        Estate estate = new ShutdownStateStore(objects, TIMELINE).read(3, END);

        Map<String, String> files = new TreeMap<>();
        estate.files().forEach((name, content) -> files.put(name, new String(content, StandardCharsets.UTF_8)));
        Map<String, String> expected =
                new TreeMap<>(Map.of("pg_stat/pgstat.stat", "statistics", "base/5/16384_fsm", "free space map"));
        if (format > 1) {
            expected.put("base/5/pg_internal.init", "relation cache");
        }
        assertEquals(expected, files);
        // What has no checksum is not trusted with what must be right.
        assertEquals(format > 1 ? "the end" : "", new String(estate.wal(), StandardCharsets.UTF_8));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void givenWhatWasHot_whenRead_thenItIsWhatWasRemembered(int format) throws IOException {
        LocalObjectStore objects = new LocalObjectStore(directory);
        objects.putIfAbsent("timelines/" + TIMELINE + "/hot/00000003-00000001", golden("hot-" + format + ".zst"));
        RelationFile file = RelationFile.parse("base/5/16384").orElseThrow();

        assertEquals(
                new HotBlocks.Remembered(List.of(new BlockRange(file, 0, 4)), List.of(new BlockRange(file, 8, 2))),
                new HotBlocks(objects, TIMELINE).newest());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void givenAnImage_whenUnpacked_thenItIsWhatWasPacked(int format) throws IOException {
        Path archive = Files.write(directory.resolve("archive"), golden("image-" + format + ".tar.zst"));
        assertEquals(format > 1, ImageArchive.verify(archive));

        Path pgdata = directory.resolve("pgdata");
        ImageInfo info = ImageArchive.unpack(Files.newInputStream(archive), pgdata);

        assertEquals("pg17", info.key());
        assertEquals(END, info.start());
        assertArrayEquals(new byte[] {1, 2, 3}, info.firstWal());
        assertEquals("17\n", Files.readString(pgdata.resolve("PG_VERSION")));
    }
}
