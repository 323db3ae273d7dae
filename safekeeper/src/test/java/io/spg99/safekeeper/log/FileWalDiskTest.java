package io.spg99.safekeeper.log;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
}
