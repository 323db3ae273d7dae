package io.spg99.pageserver.cache;

import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * A chunk on disk: pages of 8 kB, each followed by a CRC-32C. A read therefore verifies little more than it returns.
 *
 * <p>A checksum also covers the chunk's name, its length and the page's number. So a truncated, torn or misplaced file is
 * noticed like a wrong bit, and files need no fsync. The streams of {@code java.io} are used because an interrupt does
 * not make them fail.
 */
final class ChunkFile {

    private static final int PAGE = 8192;
    private static final int STORED_PAGE = PAGE + Integer.BYTES;

    private ChunkFile() {}

    /** The size of the file of a chunk with this length. */
    static long size(int length) {
        return length + (long) Math.ceilDiv(length, PAGE) * Integer.BYTES;
    }

    /** The length of the chunk in a file of this size, or 0 if no chunk has such a file. */
    static int length(long size) {
        long length = size - Math.ceilDiv(size, STORED_PAGE) * Integer.BYTES;
        return length > 0 && length <= CacheChunk.SIZE && size((int) length) == size ? (int) length : 0;
    }

    static void write(Path file, CacheChunk chunk, byte[] content) throws IOException {
        Checksums checksums = new Checksums(chunk, content.length);
        try (DataOutputStream out =
                new DataOutputStream(new BufferedOutputStream(new FileOutputStream(file.toFile()), 16 * STORED_PAGE))) {
            for (int at = 0; at < content.length; at += PAGE) {
                int length = Math.min(PAGE, content.length - at);
                out.write(content, at, length);
                out.writeInt(checksums.of(at / PAGE, content, at, length));
            }
        }
    }

    /**
     * Copies {@code count} bytes, from byte {@code from} of the chunk on, to {@code into} at {@code at}.
     *
     * @param length of the chunk
     * @throws IOException if the file is missing or damaged
     */
    static void read(Path file, CacheChunk chunk, int length, int from, int count, byte[] into, int at)
            throws IOException {
        int firstPage = from / PAGE;
        int end = from + count;
        int pagesEnd = Math.min(length, Math.ceilDiv(end, PAGE) * PAGE);
        byte[] stored = new byte[(int) size(pagesEnd - firstPage * PAGE)];
        try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
            in.seek((long) firstPage * STORED_PAGE);
            in.readFully(stored);
        }
        Checksums checksums = new Checksums(chunk, length);
        for (int page = firstPage; page * PAGE < end; page++) {
            int start = page * PAGE;
            int size = Math.min(PAGE, length - start);
            int offset = (page - firstPage) * STORED_PAGE;
            if (ByteBuffer.wrap(stored).getInt(offset + size) != checksums.of(page, stored, offset, size)) {
                throw new IOException("page " + page + " has a wrong checksum");
            }
            int first = Math.max(from, start);
            System.arraycopy(
                    stored, offset + first - start, into, at + first - from, Math.min(end, start + size) - first);
        }
    }

    private static final class Checksums {
        private final CRC32C crc = new CRC32C();
        private final ByteBuffer prefix;

        Checksums(CacheChunk chunk, int length) {
            byte[] key = chunk.key().getBytes(StandardCharsets.US_ASCII);
            prefix = ByteBuffer.allocate(2 * Integer.BYTES + Long.BYTES + key.length)
                    .putInt(0)
                    .putInt(length)
                    .putLong(chunk.number())
                    .put(key);
        }

        int of(int page, byte[] bytes, int offset, int length) {
            crc.reset();
            crc.update(prefix.putInt(0, page).array());
            crc.update(bytes, offset, length);
            return (int) crc.getValue();
        }
    }
}
