package io.spg99.compute.image;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.github.luben.zstd.Zstd;
import io.spg99.base.file.FileTree;
import io.spg99.compute.testing.TestPlatform;
import io.spg99.postgres.PgControl;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresProcess;
import io.spg99.postgres.Programs;
import io.spg99.postgres.WalFiles;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.codec.CheckedZstd;
import io.spg99.snapshot.readthrough.RelationFile;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

@Slow.Control
class BaseImagesTest {

    private static final TimelineId TIMELINE = new TimelineId("0".repeat(32));

    private final TestPlatform platform = TestPlatform.shared();

    @Test
    void givenImage_whenTimelinesBegin_thenEachHasAnIdentityOfItsOwn() throws Exception {
        platform.images().ensure();

        TimelineBase one = platform.images().newBase(TIMELINE);
        TimelineBase two = platform.images().newBase(TIMELINE);

        assertNotEquals(one.systemIdentifier(), two.systemIdentifier());
        WalFiles.SegmentHeader header = WalFiles.SegmentHeader.read(one.firstWal());
        assertEquals(
                new WalFiles.SegmentHeader(
                        platform.binaries().major().walMagic(),
                        1,
                        one.start(),
                        one.systemIdentifier(),
                        one.segmentSize()),
                header);
        assertEquals(0, one.start().offset(one.segmentSize()));
        assertEquals(160, one.firstWal().length);
        // The record is a shutdown checkpoint: info 0, resource manager 0.
        assertEquals(0, one.firstWal()[WalFiles.LONG_HEADER + 16]);
        assertEquals(0, one.firstWal()[WalFiles.LONG_HEADER + 17]);
        // But for the system identifier the bytes are those that initdb wrote.
        assertArrayEquals(Arrays.copyOfRange(one.firstWal(), 32, 160), Arrays.copyOfRange(two.firstWal(), 32, 160));
    }

    @Test
    void givenImage_whenMaterialized_thenFilesHaveTheTimelinesIdentityAndASecretOfTheirOwn() throws Exception {
        String key = platform.images().ensure();
        TimelineBase base = platform.images().newBase(TIMELINE);
        Path directory = platform.directory("materialize");

        for (String name : new String[] {"a", "b"}) {
            platform.images().layOut(key, directory.resolve(name));
            platform.images().materialize(key, base, directory.resolve(name));
        }

        PgControl control = PgControl.read(directory.resolve("a"));
        assertEquals(base.systemIdentifier(), control.systemIdentifier());
        assertTrue(control.isShutDown());
        assertEquals(base.start().plus(WalFiles.LONG_HEADER), control.checkpoint());
        byte[] a = Files.readAllBytes(directory.resolve("a/global/pg_control"));
        byte[] b = Files.readAllBytes(directory.resolve("b/global/pg_control"));
        assertFalse(Arrays.equals(a, b), "nonces differ");
        assertEquals(
                "rwx------",
                java.nio.file.attribute.PosixFilePermissions.toString(
                        Files.getPosixFilePermissions(directory.resolve("b"))));
        assertEquals(platform.user().uid(), Files.getAttribute(directory.resolve("b/PG_VERSION"), "unix:uid"));
        try (Stream<Path> wal = Files.walk(directory.resolve("a/pg_wal"))) {
            assertTrue(wal.noneMatch(Files::isRegularFile), "no WAL in the image");
        }
    }

    @Test
    void givenImageInObjectStorage_whenAnotherNodeNeedsIt_thenItComesFromThereWithoutInitdb() throws Exception {
        String key = platform.images().ensure();
        PostgresBinaries broken = withoutPrograms(platform.binaries());
        BaseImages other = new BaseImages(
                broken,
                platform.user(),
                platform.objects(),
                platform.directory("other").resolve("images"));
        assertEquals(key, other.ensure());
        assertEquals(
                platform.images().newBase(TIMELINE).start(),
                other.newBase(TIMELINE).start());
        assertTrue(platform.objects().exists("images/" + key + ".json"));
    }

    @Test
    void givenTwoNodesWithoutImage_whenBothMakeIt_thenTheyAgree() throws Exception {
        var objects = new io.spg99.storage.object.LocalObjectStore(platform.directory("objects"));
        BaseImages one = new BaseImages(
                platform.binaries(),
                platform.user(),
                objects,
                platform.directory("n1").resolve("images"));
        BaseImages two = new BaseImages(
                platform.binaries(),
                platform.user(),
                objects,
                platform.directory("n2").resolve("images"));
        CompletableFuture<byte[]> first = CompletableFuture.supplyAsync(() -> firstWal(one));
        CompletableFuture<byte[]> second = CompletableFuture.supplyAsync(() -> firstWal(two));
        assertArrayEquals(first.get(), second.get());
    }

    @Test
    void givenAnImageThatWasPrepared_whenAnotherPlatformNeedsIt_thenItIsNotMadeAgain() throws Exception {
        Path directory = platform.directory("prepared");
        String before = System.getProperty(PREPARED);
        System.setProperty(PREPARED, directory.toString());
        try {
            byte[] made = ensure(platform.binaries());
            byte[] again = ensure(withoutPrograms(platform.binaries()));
            assertArrayEquals(made, again);
            try (Stream<Path> files = Files.list(directory.resolve("images"))) {
                assertEquals(1, files.count());
            }
        } finally {
            if (before == null) {
                System.clearProperty(PREPARED);
            } else {
                System.setProperty(PREPARED, before);
            }
        }
    }

    @Test
    void whenAnImageIsMade_thenInitdbAndSingleUserModeAskForNoHugePages() throws Exception {
        Path pgdata = platform.user()
                .createPrivateDirectory(platform.directory("huge").resolve("own"))
                .resolve("data");

        new ImageBuilder(platform.binaries(), platform.user()).initdb(pgdata);

        String postgres = platform.binaries().program("postgres").toString();
        List<String> show = List.of(postgres, "-D", pgdata.toString(), "-C", "huge_pages");
        assertEquals(
                "off",
                Programs.run(platform.user(), show, PostgresProcess.environment(), "", WaitLimits.HANG)
                        .strip());
    }

    private static final String PREPARED = "spg99.prepared";

    private byte[] ensure(PostgresBinaries binaries) throws IOException {
        Path directory = platform.directory("platform");
        var objects = new io.spg99.storage.object.LocalObjectStore(directory.resolve("objects"));
        BaseImages images = new BaseImages(binaries, platform.user(), objects, directory.resolve("images"));
        return firstWal(images);
    }

    @Test
    void givenADamagedImage_whenAnotherNodeNeedsIt_thenItIsRestoredFromTheCopyAndNeverUsed() throws Exception {
        Path directory = platform.directory("damaged-image");
        var objects = new io.spg99.storage.object.LocalObjectStore(directory.resolve("objects"));
        Path archive = directory.resolve("sound");
        BaseImages first = new BaseImages(platform.binaries(), platform.user(), objects, directory.resolve("first"));
        String key = first.ensure();
        String name = "images/" + key + ".tar.zst";
        Files.write(archive, objects.open(name).readAllBytes());
        byte[] damaged = Files.readAllBytes(archive);
        damaged[damaged.length / 2] ^= 1;
        objects.delete(name);
        objects.putIfAbsent(name, damaged);

        BaseImages second = new BaseImages(platform.binaries(), platform.user(), objects, directory.resolve("second"));
        assertEquals(content(directory.resolve("first").resolve(key).resolve("files")), content(second.files(key)));
        assertArrayEquals(
                Files.readAllBytes(archive), objects.open(name).readAllBytes(), "it is as it was written again");

        for (String both : new String[] {name, name + ".copy"}) {
            objects.delete(both);
            objects.putIfAbsent(both, damaged);
        }
        BaseImages third = new BaseImages(platform.binaries(), platform.user(), objects, directory.resolve("third"));
        IOException e = assertThrows(IOException.class, third::ensure);
        assertTrue(String.valueOf(e.getMessage()).contains(name), e.getMessage());
    }

    /** As format 1 has it. */
    @Test
    void givenAnImageWithoutAChecksum_whenRead_thenItHasACopyWithOne() throws Exception {
        Path directory = platform.directory("unchecked-image");
        var objects = new io.spg99.storage.object.LocalObjectStore(directory.resolve("objects"));
        String key = platform.images().ensure();
        String name = "images/" + key + ".tar.zst";
        byte[] content;
        try (CheckedZstd.Content in = CheckedZstd.open(platform.objects().open(name))) {
            content = in.readAllBytes();
        }
        objects.putIfAbsent(name, Zstd.compress(content));

        for (String node : new String[] {"first", "second"}) {
            BaseImages images = new BaseImages(platform.binaries(), platform.user(), objects, directory.resolve(node));
            assertEquals(content(platform.images().files(key)), content(images.files(key)));
        }
        try (CheckedZstd.Content copy = CheckedZstd.open(objects.open(name + ".copy"))) {
            assertTrue(copy.isChecked());
            assertArrayEquals(content, copy.readAllBytes());
        }
    }

    @Test
    void givenACacheOfAnEarlierBoot_whenUsed_thenItComesFromObjectStorageAgain() throws Exception {
        String key = platform.images().ensure();
        Path cache = platform.directory("boot");
        BaseImages first =
                new BaseImages(platform.binaries(), platform.user(), platform.objects(), cache.resolve("images"));
        first.ensure();
        Path files = cache.resolve("images").resolve(key);
        Files.writeString(files.resolve("boot"), "another");
        Files.delete(files.resolve("files/PG_VERSION"));
        BaseImages second =
                new BaseImages(platform.binaries(), platform.user(), platform.objects(), cache.resolve("images"));
        assertTrue(Files.exists(second.files(second.ensure()).resolve("PG_VERSION")));
    }

    private static byte[] firstWal(BaseImages images) {
        try {
            byte[] wal = images.newBase(TIMELINE).firstWal();
            return Arrays.copyOfRange(
                    wal, 32, wal.length); // behind the system identifier; the checkpoint's time differs
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Every path below the directory, with what it holds. */
    private static Map<Path, String> content(Path directory) throws IOException {
        Map<Path, String> content = new TreeMap<>();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.toList()) {
                content.put(
                        directory.relativize(file),
                        Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)
                                ? HexFormat.of().formatHex(Files.readAllBytes(file))
                                : "directory");
            }
        }
        return content;
    }

    @Test
    void givenImage_whenLaidOut_thenACopyHasAllFiles_andAThinDirectoryAllButTheRelations() throws Exception {
        String key = platform.images().ensure();
        Path directory = platform.directory("lay-out");
        Map<Path, String> expected = content(platform.images().files(key));

        platform.images().layOut(key, directory.resolve("whole"));
        platform.images().layOutThin(key, directory.resolve("thin"));

        assertEquals(expected, content(directory.resolve("whole")));
        assertTrue(expected.keySet()
                .removeIf(path -> RelationFile.parse(path.toString()).isPresent()));
        assertEquals(expected, content(directory.resolve("thin")));
    }

    @Test
    void givenWarmFiles_whenADirectoryIsLaidOutForThem_thenNothingIsWrittenInVain_andTheyCompleteIt() throws Exception {
        String key = platform.images().ensure();
        Path directory = platform.directory("lay-out-warm");
        Path ended = directory.resolve("ended");
        Path kept = Files.createDirectories(directory.resolve("kept"));
        Path next = directory.resolve("next");
        platform.images().layOutThin(key, ended);
        Map<Path, String> expected = content(ended);
        WarmFiles.moveOut(ended, kept);

        platform.images().layOutThinWithout(WarmFiles::replaces, key, next);
        new WarmFiles(kept, 1, Lsn.ZERO, Estate.NONE, Lsn.ZERO, FileTime.fromMillis(0), 0).moveInto(next);

        assertEquals(expected, content(next));
        assertEquals(List.of(), FileTree.children(kept));
    }

    @Test
    void givenUnknownImage_whenLaidOut_thenErrorNamesIt() throws Exception {
        Path pgdata = platform.directory("unknown").resolve("pgdata");

        IOException e = assertThrows(IOException.class, () -> platform.images().layOut("pg1", pgdata));

        assertTrue(e.toString().contains("images/pg1"), e.getMessage());
    }

    @Test
    void givenDamagedControlFile_whenRead_thenItIsRefused() throws Exception {
        String key = platform.images().ensure();
        TimelineBase base = platform.images().newBase(TIMELINE);
        Path pgdata = platform.directory("damaged").resolve("pgdata");
        platform.images().layOut(key, pgdata);
        platform.images().materialize(key, base, pgdata);
        Path file = pgdata.resolve("global/pg_control");
        byte[] bytes = Files.readAllBytes(file);

        bytes[40] ^= 1;
        Files.write(file, bytes);
        assertTrue(assertThrows(IOException.class, () -> PgControl.read(pgdata))
                .toString()
                .contains("checksum"));
        bytes[8] ^= 1;
        Files.write(file, bytes);
        assertTrue(assertThrows(IOException.class, () -> PgControl.read(pgdata))
                .toString()
                .contains("version"));
    }

    private static PostgresBinaries withoutPrograms(PostgresBinaries real) {
        return new PostgresBinaries(Path.of("/nonexistent"), real.version(), real.layout(), real.build());
    }
}
