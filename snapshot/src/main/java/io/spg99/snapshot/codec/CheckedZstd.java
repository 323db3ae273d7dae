package io.spg99.snapshot.codec;

import com.github.luben.zstd.ZstdInputStream;
import com.github.luben.zstd.ZstdOutputStream;
import java.io.BufferedInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * Objects that are one zstd frame with a checksum of its content (XXH64, of which 32 bits are stored). Those that were written by
 * commit 5a1d9dc have none: they open, and whoever reads one can tell.
 */
public final class CheckedZstd {

    /** Of a frame's header: a magic number of four bytes, and the descriptor that says whether there is a checksum. */
    private static final int DESCRIPTOR = 4;

    private static final int HAS_CHECKSUM = 1 << 2;

    private CheckedZstd() {}

    public static OutputStream compress(OutputStream to) throws IOException {
        return new ZstdOutputStream(to).setChecksum(true);
    }

    /** The content of one object. What was read of it may be used once {@link #finish} has returned. */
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

        /** Reads what is left: the checksum comes last. @throws IOException if the content is not what was written */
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
