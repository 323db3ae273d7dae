package io.spg99.client.transfer.dump;

import java.io.IOException;
import java.io.InputStream;

/** Turns CRLF into LF, which undoes what Windows does to the output of pg_dump. Other carriage returns stay. */
final class UnixLineEnds extends InputStream {

    private final ScriptInput input;

    UnixLineEnds(InputStream in) {
        this.input = new ScriptInput(in);
    }

    @Override
    public int read() throws IOException {
        if (input.isAt('\r', '\n')) {
            input.read();
        }
        return input.read();
    }

    /** The inherited method would hide an error after the first byte. */
    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        for (int count = 0; count < length; count++) {
            int next = read();
            if (next == ScriptInput.END) {
                return count == 0 ? -1 : count;
            }
            target[offset + count] = (byte) next;
        }
        return length;
    }
}
