package io.spg99.client.each;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The command's standard input, of which each run gets a whole copy. It is read only as far as some run has taken it,
 * into a file without a name. So no run waits for input that it does not read, and an endless input fills nothing.
 */
public final class ProgramInput implements AutoCloseable {

    /** An open input that has had no data for this long counts as empty. */
    public static final Duration PATIENCE = Duration.ofSeconds(10);

    private static final int PART = 64 * 1024;

    private static final long POLL_MILLIS = 100;

    private final InputStream source;
    private final Path directory;
    private final Duration patience;

    private @Nullable RandomAccessFile file;
    private long size;

    /** The {@link System#nanoTime} at which the first run began; empty before that. */
    private Optional<Long> firstAsked = Optional.empty();

    private boolean needsMore;
    private boolean ended;
    private boolean givenUp;
    private Optional<String> failure = Optional.empty();

    /** @param directory for the temporary file */
    public ProgramInput(InputStream source, Path directory, Duration patience) {
        this.source = source;
        this.directory = directory;
        this.patience = patience;
    }

    /** Returns an input that ends at once. */
    public static ProgramInput none() {
        ProgramInput none = new ProgramInput(InputStream.nullInputStream(), Path.of(""), Duration.ZERO);
        none.close();
        return none;
    }

    /**
     * Writes the input to a run, and closes the stream at its end. After a {@link #failure} the stream stays open,
     * because a program would execute a script that was cut off.
     *
     * @param atEnd runs just before the stream is closed
     */
    void feed(OutputStream run, BooleanSupplier isRunning, Runnable atEnd) {
        byte[] part = new byte[PART];
        try {
            for (long done = 0; isRunning.getAsBoolean() && failure().isEmpty(); ) {
                int count = take(done, part);
                if (count < 0) {
                    atEnd.run();
                    run.close();
                    return;
                }
                run.write(part, 0, count);
                run.flush();
                done += count;
            }
        } catch (IOException e) {
            // The program has closed its input.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns the number of bytes, which is 0 after a short wait in vain, or -1 at the end. */
    private synchronized int take(long position, byte[] part) throws InterruptedException {
        if (position < size && file != null) {
            try {
                file.seek(position);
                return Math.max(0, file.read(part));
            } catch (IOException e) {
                fail(e);
                return 0;
            }
        }
        if (ended || givenUp) {
            return failure.isPresent() ? 0 : -1;
        }
        if (firstAsked.isEmpty()) {
            firstAsked = Optional.of(System.nanoTime());
            Thread.ofPlatform().daemon().start(this::copy);
        }
        // Otherwise the waiting runs would wake each other without a pause.
        if (!needsMore) {
            needsMore = true;
            notifyAll();
        }
        TimeUnit.MILLISECONDS.timedWait(this, POLL_MILLIS);
        givenUp |= size == 0 && !ended && System.nanoTime() - firstAsked.orElseThrow() > patience.toNanos();
        return 0;
    }

    private void copy() {
        byte[] part = new byte[PART];
        try {
            while (awaitNeed()) {
                keep(part, read(part));
            }
        } catch (IOException e) {
            fail(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized boolean awaitNeed() throws InterruptedException {
        while (!needsMore && !ended) {
            wait();
        }
        return !ended;
    }

    private int read(byte[] part) throws IOException {
        try {
            return source.read(part);
        } catch (IOException e) {
            // nohup leaves an input that cannot be read at all.
            if (isEmpty()) {
                return -1;
            }
            throw e;
        }
    }

    /** Whether no data has come so far. */
    public synchronized boolean isEmpty() {
        return size == 0;
    }

    private synchronized void keep(byte[] part, int count) throws IOException {
        if (count < 0 || ended) {
            ended = true;
        } else if (givenUp) {
            throw new IOException("its first data came after more than %d s: write it to a file first"
                    .formatted(patience.toSeconds()));
        } else {
            RandomAccessFile kept = file == null ? create() : file;
            file = kept;
            kept.seek(size);
            kept.write(part, 0, count);
            size += count;
        }
        needsMore = false;
        notifyAll();
    }

    private RandomAccessFile create() throws IOException {
        Path path = Files.createTempFile(directory, "spg99-input-", "");
        try {
            return new RandomAccessFile(path.toFile(), "rw");
        } finally {
            Files.delete(path);
        }
    }

    private synchronized void fail(IOException cause) {
        failure = Optional.of("cannot pass standard input on: " + cause.getMessage());
        ended = true;
        notifyAll();
    }

    /** Returns why runs cannot get the whole input. */
    public synchronized Optional<String> failure() {
        return failure;
    }

    /** Whether runs get an empty input, although more could come. */
    public synchronized boolean wasGivenUp() {
        return givenUp;
    }

    @Override
    public synchronized void close() {
        ended = true;
        size = 0;
        notifyAll();
        try {
            if (file != null) {
                file.close();
            }
        } catch (IOException e) {
            // The file has no name, and nothing reads it again.
        }
    }
}
