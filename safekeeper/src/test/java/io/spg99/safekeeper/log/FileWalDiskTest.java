package io.spg99.safekeeper.log;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.file.FileTree;
import io.spg99.storage.safekeeper.WalSegmentName;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileWalDiskTest {

    private static final int SEGMENT = 1 << 20;
    private static final int COMMIT = 100;

    private static final SegmentId FIRST = new SegmentId(2, 1);

    /** Where the generation begins in its first segment. */
    private static final int BEGIN = SEGMENT / 2 + 40;

    @Test
    void givenWalInBulk_whenSmallCommitsFollow_thenTheSegmentLosesItsHoleAndKeepsItsWal(@TempDir Path directory)
            throws IOException {
        byte[] wal = new byte[SEGMENT];
        new Random(1).nextBytes(wal);
        Path timeline = directory.resolve("timeline");
        try (SpareSegments spares = new SpareSegments(directory.resolve("spare"));
                FileWalDisk disk = FileWalDisk.of(timeline, SEGMENT, spares)) {
            disk.writeControl(new byte[1]);
            disk.write(new SegmentId(2, 1), 0, ByteBuffer.wrap(wal));
            disk.sync();
            Files.write(directory.resolve("spare").resolve(SEGMENT + "-ready"), new byte[SEGMENT]);
            Path file = timeline.resolve(WalSegmentName.of(2, 2, SEGMENT));
            int end = 0;
            for (int syncs = 0; syncs < 2 * SEGMENT / FileWalDisk.BULK_BYTES; syncs++) {
                disk.write(new SegmentId(2, 2), end, ByteBuffer.wrap(wal, end, COMMIT));
                disk.sync();
                end += COMMIT;
                if (syncs == 0) {
                    assertTrue(TimelineLogTest.kilobytes(file) < SEGMENT / 2048, "no spare was taken");
                }
            }

            assertTrue(TimelineLogTest.kilobytes(file) >= SEGMENT / 1024);
            assertArrayEquals(Arrays.copyOf(Arrays.copyOf(wal, end), SEGMENT), Files.readAllBytes(file));
        }
    }

    @Test
    void givenAGenerationThatWritesLittle_whenItEnds_thenItHasUsedNoSpareAndNoCopy(@TempDir Path directory)
            throws IOException {
        try (Generation generation = new Generation(directory)) {
            Path spare = generation.addSpare();
            generation.commit(1);
            Object inode = Files.getAttribute(generation.file, "unix:ino");
            long allocated = TimelineLogTest.kilobytes(generation.file);

            generation.commit(500);
            assertEquals(allocated, TimelineLogTest.kilobytes(generation.file), "no commit has needed a new block");
            generation.disk.keepOnly(FIRST, BEGIN, generation.end);

            assertTrue(Files.exists(spare));
            assertEquals(inode, Files.getAttribute(generation.file, "unix:ino"));
            assertTrue(TimelineLogTest.kilobytes(generation.file) <= 500 * COMMIT / 1024 + 12);
            generation.assertHasItsWal();

            // A writer that was only cut off goes on in the truncated file.
            generation.commit(FileWalDisk.SHORT_BYTES / COMMIT);
            generation.assertHasItsWal();
        }
    }

    @Test
    void givenABusyGeneration_whenItOutgrowsItsFile_thenItGoesOnInASpare(@TempDir Path directory) throws IOException {
        try (Generation generation = new Generation(directory)) {
            generation.addSpare();
            generation.commit(1);
            generation.disk.rest();
            // These bytes are not synced when the next ones need the spare.
            generation.write(FileWalDisk.SHORT_BYTES / 2);
            generation.write(FileWalDisk.SHORT_BYTES);
            generation.commit(1);

            assertTrue(TimelineLogTest.kilobytes(generation.file) >= SEGMENT / 1024);
            generation.assertHasItsWal();

            generation.disk.keepOnly(FIRST, BEGIN, generation.end);
            assertTrue(TimelineLogTest.kilobytes(generation.file) <= (generation.end - BEGIN) / 1024 + 12);
            generation.assertHasItsWal();
        }
    }

    @Test
    void givenNoSpare_whenAGenerationOutgrowsItsFile_thenSmallCommitsFillTheRest(@TempDir Path directory)
            throws IOException {
        try (Generation generation = new Generation(directory)) {
            generation.spares.close();
            generation.write(2 * FileWalDisk.SHORT_BYTES);
            generation.commit(2 * SEGMENT / FileWalDisk.BULK_BYTES);

            assertTrue(TimelineLogTest.kilobytes(generation.file) >= (SEGMENT - BEGIN) / 1024);
            generation.assertHasItsWal();
        }
    }

    @Test
    void givenASpareThatCannotBeWritten_whenAGenerationMovesIntoIt_thenTheWriteFailsAndTheSyncedWalStays(
            @TempDir Path directory) throws IOException {
        try (Generation generation = new Generation(directory)) {
            generation.spares.close();
            Path spare = Files.createDirectory(directory.resolve("spare").resolve(SEGMENT + "-broken"));
            generation.commit(10);

            assertThrows(IOException.class, () -> generation.write(FileWalDisk.SHORT_BYTES));

            assertFalse(Files.exists(spare));
            generation.assertHasItsWal();
            generation.disk.keepOnly(FIRST, BEGIN, generation.end);
            assertEquals(2, FileTree.children(directory.resolve("timeline")).size(), "the draft is removed");
        }
    }

    /** A generation that writes into its first segment. */
    private static final class Generation implements AutoCloseable {
        private final byte[] wal = new byte[SEGMENT];
        private final Path directory;
        private final Path file;
        private final SpareSegments spares;
        private final FileWalDisk disk;
        private int end = BEGIN;

        Generation(Path directory) throws IOException {
            new Random(1).nextBytes(wal);
            this.directory = directory;
            this.file = directory.resolve("timeline").resolve(WalSegmentName.of(2, 1, SEGMENT));
            this.spares = new SpareSegments(directory.resolve("spare"));
            this.disk = FileWalDisk.of(directory.resolve("timeline"), SEGMENT, spares);
            disk.writeControl(new byte[1]);
        }

        Path addSpare() throws IOException {
            return Files.write(directory.resolve("spare").resolve(SEGMENT + "-ready"), new byte[SEGMENT]);
        }

        void write(int bytes) throws IOException {
            disk.write(FIRST, end, ByteBuffer.wrap(wal, end, bytes));
            end += bytes;
        }

        void commit(int times) throws IOException {
            for (int i = 0; i < times; i++) {
                write(COMMIT);
                disk.sync();
            }
        }

        void assertHasItsWal() throws IOException {
            ByteBuffer read = ByteBuffer.allocate(end - BEGIN);
            disk.read(FIRST, BEGIN, read);
            assertArrayEquals(Arrays.copyOfRange(wal, BEGIN, end), read.array());
        }

        @Override
        public void close() throws IOException {
            spares.close();
            disk.close();
        }
    }
}
