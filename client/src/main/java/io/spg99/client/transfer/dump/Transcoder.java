package io.spg99.client.transfer.dump;

import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.CharsetEncoder;
import java.nio.charset.StandardCharsets;

/** Converts text to UTF-8. It fails on an invalid byte instead of replacing it. */
final class Transcoder extends InputStream {

    private static final int CHARS = 1 << 13;

    private final Charset charset;
    private final Reader reader;
    private final CharsetEncoder encoder = StandardCharsets.UTF_8.newEncoder();
    private final CharBuffer decoded = CharBuffer.allocate(CHARS);
    private final ByteBuffer encoded = ByteBuffer.allocate(3 * CHARS).flip();

    Transcoder(InputStream in, Charset charset) {
        this.charset = charset;
        this.reader = new InputStreamReader(in, charset.newDecoder());
    }

    @Override
    public int read() throws IOException {
        return fill() ? encoded.get() & 0xFF : -1;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (!fill()) {
            return -1;
        }
        int count = Math.min(length, encoded.remaining());
        encoded.get(target, offset, count);
        return count;
    }

    private boolean fill() throws IOException {
        try {
            while (!encoded.hasRemaining()) {
                if (reader.read(decoded) < 0) {
                    return false;
                }
                // The first half of a surrogate pair stays in the buffer until the second arrives.
                encoder.encode(decoded.flip(), encoded.clear(), false);
                decoded.compact();
                encoded.flip();
            }
            return true;
        } catch (CharacterCodingException e) {
            throw new BadDump("the file has bytes that are not valid in its encoding, " + charset);
        }
    }
}
