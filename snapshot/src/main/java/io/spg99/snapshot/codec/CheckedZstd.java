package io.spg99.snapshot.codec;

import com.github.luben.zstd.ZstdInputStream;
import com.github.luben.zstd.ZstdOutputStream;
import java.io.BufferedInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * Writes and reads objects that are one zstd frame with a checksum of its content (the low 32 bits of XXH64). Objects
 * of format 1 have no checksum. They can still be read, and the reader can tell that they lack one.
 */
public final class CheckedZstd {

    /**
     * The offset of the descriptor in a frame's header, after the magic number. It says whether there is a checksum.
     */
    private static final int DESCRIPTOR = 4;

    private static final int HAS_CHECKSUM = 1 << 2;

    private CheckedZstd() {}

    public static OutputStream compress(OutputStream to) throws IOException {
        return new ZstdOutputStream(to).setChecksum(true);
    }

    /** The content of one object. The bytes that were read may be used only after {@link #finish} has returned. */
    public static final class Content extends FilterInputStream {

        private final boolean checked;

        private Content(InputStream content, boolean checked) {
            super(content);
            this.checked = checked;
        }

        /** Whether the object has a checksum. */
        public boolean isChecked() {
            return checked;
        }

        /**
         * Reads the rest of the object, because the checksum comes last. @throws IOException if the content is not what
         * was written
         */
        public void finish() throws IOException {
            in.transferTo(OutputStream.nullOutputStream());
        }
    }

    public static Content open(InputStream object) throws IOException {
        BufferedInputStream buffered = new BufferedInputStream(object);
        buffered.mark(DESCRIPTOR + 1);
        byte[] head = buffered.readNBytes(DESCRIPTOR + 1);
        buffered.reset();
        boolean checked = head.length > DESCRIPTOR && (head[DESCRIPTOR] & HAS_CHECKSUM) != 0;
        return new Content(new ZstdInputStream(buffered), checked);
    }
}
