package io.spg99.storage.encryption;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The content of a whole object. It holds one segment, and a buffer of a few more. */
final class DecryptingStream extends InputStream {

    private static final int BUFFER = 8 * EncryptedSegments.STORED;

    private final InputStream stored;
    private final Decryption decryption;
    private byte[] plain = new byte[0];
    private int position;
    private long nextSegment;
    private boolean hasLastSegment;

    /** A read that has failed may have consumed a part of a segment, and the rest must not look like damage. */
    private @Nullable IOException failure;

    DecryptingStream(InputStream stored, Decryption decryption) {
        this.stored = new BufferedInputStream(stored, BUFFER);
        this.decryption = decryption;
    }

    @Override
    public int read() throws IOException {
        return fill() ? Byte.toUnsignedInt(plain[position++]) : -1;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, into.length);
        if (length == 0) {
            return 0;
        }
        int done = 0;
        while (done < length && fill()) {
            int count = Math.min(length - done, plain.length - position);
            System.arraycopy(plain, position, into, offset + done, count);
            position += count;
            done += count;
        }
        return done == 0 ? -1 : done;
    }

    /** Returns false at the end of the object. */
    private boolean fill() throws IOException {
        if (failure != null) {
            throw failure;
        }
        if (position == plain.length && !hasLastSegment) {
            try {
                byte[] segment = stored.readNBytes(EncryptedSegments.STORED);
                plain = decryption.segment(nextSegment++, segment);
                position = 0;
                hasLastSegment = segment.length < EncryptedSegments.STORED;
            } catch (IOException e) {
                failure = e;
                throw e;
            }
        }
        return position < plain.length;
    }

    @Override
    public void close() throws IOException {
        stored.close();
    }
}
