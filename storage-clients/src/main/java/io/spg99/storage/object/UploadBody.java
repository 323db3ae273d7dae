package io.spg99.storage.object;

import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.ContentStreamProvider;

/**
 * The body of one put, which each attempt reads again.
 *
 * @param md5 in Base64, as the header {@code Content-MD5} has it
 */
record UploadBody(RequestBody body, long length, String md5) {

    static UploadBody of(byte[] content) throws IOException {
        return of(() -> new ByteArrayInputStream(content), content.length);
    }

    /**
     * A part of a file, which is never held in memory. A {@code FileChannel} would not do: the SDK ends a slow attempt
     * with an interrupt, which would close the channel before the next attempt.
     */
    static UploadBody of(RandomAccessFile file, long offset, long length) throws IOException {
        return of(() -> new FilePart(file, offset, offset + length), length);
    }

    private static UploadBody of(ContentStreamProvider content, long length) throws IOException {
        try (DigestInputStream in = new DigestInputStream(content.newStream(), MessageDigest.getInstance("MD5"))) {
            in.transferTo(OutputStream.nullOutputStream());
            return new UploadBody(
                    RequestBody.fromContentProvider(content, length, "application/octet-stream"),
                    length,
                    Base64.getEncoder().encodeToString(in.getMessageDigest().digest()));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has MD5", e);
        }
    }

    /** Several threads may each read their own part of the same file. */
    private static final class FilePart extends InputStream {
        private final RandomAccessFile file;
        private final long end;
        private long position;

        FilePart(RandomAccessFile file, long position, long end) {
            this.file = file;
            this.position = position;
            this.end = end;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int read(byte[] into, int offset, int length) throws IOException {
            if (position == end) {
                return length == 0 ? 0 : -1;
            }
            int count;
            synchronized (file) {
                file.seek(position);
                count = file.read(into, offset, (int) Math.min(length, end - position));
            }
            if (count < 0) {
                throw new EOFException("file became shorter while it was sent: expectedBytes=" + end);
            }
            position += count;
            return count;
        }
    }
}
