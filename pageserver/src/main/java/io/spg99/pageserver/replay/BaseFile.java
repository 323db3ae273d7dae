package io.spg99.pageserver.replay;

import io.spg99.snapshot.patch.BlockPatch;
import io.spg99.snapshot.readthrough.RelationFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.BitSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A sparse file with the bases of some blocks of one relation's file. It is never synced, so a base is used only if it
 * still has its checksum. A failure of the disk only makes bases unknown. Methods block.
 */
final class BaseFile {

    private static final Logger LOG = LoggerFactory.getLogger(BaseFile.class);

    /** Marks an unknown base. A base that has this checksum by chance is merely fetched again. */
    private static final int UNKNOWN = 0;

    private final Path path;

    /** Guarded by this. */
    private int[] checksums;

    BaseFile(Path path, int blocks) {
        this.path = path;
        this.checksums = new int[blocks];
    }

    synchronized long bytes() {
        return (long) checksums.length * RelationFile.BLOCK;
    }

    void delete() throws IOException {
        Files.deleteIfExists(path);
    }

    /** @param writes false if the replay makes no patches, and so only outdates bases */
    Use open(boolean writes) throws IOException {
        return new Use(
                FileChannel.open(
                        path,
                        StandardOpenOption.CREATE,
                        StandardOpenOption.READ,
                        StandardOpenOption.WRITE,
                        LinkOption.NOFOLLOW_LINKS),
                writes);
    }

    /** One replay's use of the file, with the methods of {@link io.spg99.snapshot.BaseCache}. Thread-safe. */
    final class Use {

        private final FileChannel channel;

        /** These are guarded by the enclosing object. */
        private boolean writes;

        /** A fetch can end late, when its base has been replaced already. */
        private boolean takesOffers = true;

        /** Blocks beyond the previous end get no base here, because most of them never change again. */
        private int oldBlocks = Math.toIntExact(bytes() / RelationFile.BLOCK);

        private Use(FileChannel channel, boolean writes) {
            this.channel = channel;
            this.writes = writes;
        }

        boolean read(int block, byte[] into) {
            int expected;
            synchronized (BaseFile.this) {
                expected = block < oldBlocks ? checksums[block] : UNKNOWN;
            }
            if (expected == UNKNOWN) {
                return false;
            }
            if (readWhole(block, into) && BlockPatch.checksum(into, 0) == expected) {
                return true;
            }
            synchronized (BaseFile.this) {
                checksums[block] = UNKNOWN;
            }
            return false;
        }

        private boolean readWhole(int block, byte[] into) {
            try {
                return channel.read(ByteBuffer.wrap(into, 0, RelationFile.BLOCK), position(block))
                        == RelationFile.BLOCK;
            } catch (IOException e) {
                LOG.debug("a kept base cannot be read: file={}", path, e);
                return false;
            }
        }

        void offer(int block, byte[] bytes, int offset) {
            synchronized (BaseFile.this) {
                if (takesOffers && block < oldBlocks && checksums[block] == UNKNOWN) {
                    replace(block, bytes, offset);
                }
            }
        }

        void invalidate(int blocks, BitSet whole) {
            synchronized (BaseFile.this) {
                takesOffers = false;
                oldBlocks = Math.min(oldBlocks, blocks);
                checksums = blocks == checksums.length ? checksums : Arrays.copyOf(checksums, blocks);
                whole.get(0, blocks).stream().forEach(block -> checksums[block] = UNKNOWN);
            }
        }

        void replace(int block, byte[] bytes, int offset) {
            synchronized (BaseFile.this) {
                if (!writes || block >= oldBlocks) {
                    return;
                }
                try {
                    // A short write leaves another checksum on the disk, which a read notices.
                    channel.write(ByteBuffer.wrap(bytes, offset, RelationFile.BLOCK), position(block));
                    checksums[block] = BlockPatch.checksum(bytes, offset);
                } catch (IOException e) {
                    writes = false;
                    LOG.debug("a base cannot be kept: file={}", path, e);
                }
            }
        }

        void close() throws IOException {
            synchronized (BaseFile.this) {
                writes = false;
                channel.close();
            }
        }

        private static long position(int block) {
            return (long) block * RelationFile.BLOCK;
        }
    }
}
