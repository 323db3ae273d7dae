package io.spg99.client.each;

import io.spg99.client.postgres.TransferFailure;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/** Keeps a result until its turn. Its file loses its name at once, so even a killed command leaves no rows behind. */
final class ResultSpool implements AutoCloseable {

    private static final int MOST_IN_MEMORY = 256 << 10;

    /** The bytes that follow those of the file. */
    private final ByteArrayOutputStream newest = new ByteArrayOutputStream();

    private @Nullable FileChannel file;

    /** @throws TransferFailure if the directory cannot take the bytes */
    void add(byte[] bytes, int length, Path directory) {
        newest.write(bytes, 0, length);
        if (newest.size() < MOST_IN_MEMORY) {
            return;
        }
        try {
            if (file == null) {
                file = FileChannel.open(
                        Files.createTempFile(directory, "spg99-rows-", ""),
                        StandardOpenOption.READ,
                        StandardOpenOption.WRITE,
                        StandardOpenOption.DELETE_ON_CLOSE);
            }
            newest.writeTo(Channels.newOutputStream(file));
            newest.reset();
        } catch (IOException e) {
            throw new TransferFailure(
                    ("cannot keep its rows in %s until its turn (%s): name another directory in TMPDIR,"
                                    + " or use --parallel 1")
                            .formatted(directory, file == null ? "no file can be created there" : e.getMessage()));
        }
    }

    /** Returns all that was added. */
    InputStream read() throws IOException {
        InputStream end = new ByteArrayInputStream(newest.toByteArray());
        return file == null
                ? end
                : new BufferedInputStream(new SequenceInputStream(Channels.newInputStream(file.position(0)), end));
    }

    @Override
    public void close() {
        try {
            if (file != null) {
                file.close();
            }
        } catch (IOException e) {
            // Nothing reads the file any more.
        }
    }
}
