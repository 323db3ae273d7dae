package io.spg99.settings;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.channels.Pipe;
import java.nio.charset.Charset;
import java.util.Optional;

/** The standard output of a command. Unlike a plain {@link PrintStream}, it remembers why a write has failed. */
public final class CheckedOutput extends PrintStream {

    private final Recorder recorder;

    public CheckedOutput(OutputStream target, Charset charset) {
        this(new Recorder(target), charset);
    }

    private CheckedOutput(Recorder recorder, Charset charset) {
        super(recorder, true, charset);
        this.recorder = recorder;
    }

    /** Returns why some output is lost. A reader that has closed its pipe, as {@code head} does, has lost nothing. */
    public Optional<String> failure() {
        flush();
        return recorder.first
                .map(error -> String.valueOf(error.getMessage()))
                .filter(reason -> !isClosedPipe(reason))
                .map(reason -> "cannot write the output: " + reason);
    }

    /** Java gives no error number, but only the system's text in the user's language. So this provokes that text. */
    private static boolean isClosedPipe(String reason) {
        try {
            Pipe pipe = Pipe.open();
            try (Pipe.SinkChannel sink = pipe.sink()) {
                pipe.source().close();
                sink.write(ByteBuffer.allocate(1));
            }
            return false;
        } catch (IOException closed) {
            return reason.equals(closed.getMessage());
        }
    }

    /** This stream writes nothing after a failure, so that the output has no gap if the disk gets room again. */
    private static final class Recorder extends FilterOutputStream {

        private volatile Optional<IOException> first = Optional.empty();

        Recorder(OutputStream target) {
            super(target);
        }

        @Override
        public void write(int value) throws IOException {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            if (first.isPresent()) {
                throw first.get();
            }
            try {
                out.write(bytes, offset, length);
            } catch (IOException e) {
                first = Optional.of(e);
                throw e;
            }
        }
    }
}
