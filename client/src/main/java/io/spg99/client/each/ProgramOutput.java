package io.spg99.client.each;

import java.io.Closeable;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;

/**
 * Appends a program's output to a file, without passwords, and passes its lines to {@link ErrorLines}.
 * The texts here have one character for each byte, so output in any encoding stays as it is.
 */
final class ProgramOutput implements Closeable {

    private static final String HIDDEN = "***";

    /** A longer line is written in parts. */
    private static final int MAX_LINE = 64 * 1024;

    private final OutputStream file;
    private final List<String> secrets;
    private final StringBuilder pending = new StringBuilder();

    private final ErrorLines lines = new ErrorLines();

    private boolean closed;

    ProgramOutput(Path log, Collection<String> secrets) throws IOException {
        this.file = new FileOutputStream(log.toFile(), true);
        this.secrets = secrets.stream()
                .filter(secret -> !secret.isEmpty())
                .map(secret -> new String(secret.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1))
                .toList();
    }

    /** Reads until the end of the stream. */
    void copy(InputStream output) throws IOException {
        byte[] bytes = new byte[8192];
        for (int count = output.read(bytes); count >= 0; count = output.read(bytes)) {
            add(new String(bytes, 0, count, StandardCharsets.ISO_8859_1));
        }
    }

    /** Holds an unfinished line back, because it may end with the first part of a password. */
    private synchronized void add(String text) {
        if (closed) {
            return;
        }
        pending.append(text);
        for (String secret : secrets) {
            for (int at = pending.indexOf(secret); at >= 0; at = pending.indexOf(secret, at + HIDDEN.length())) {
                pending.replace(at, at + secret.length(), HIDDEN);
            }
        }
        write(pending.lastIndexOf("\n") + 1);
        if (pending.length() > MAX_LINE) {
            write(MAX_LINE / 2);
        }
    }

    private void write(int length) {
        byte[] bytes = pending.substring(0, length).getBytes(StandardCharsets.ISO_8859_1);
        pending.delete(0, length);
        new String(bytes, StandardCharsets.UTF_8).lines().forEach(lines::add);
        try {
            file.write(bytes);
        } catch (IOException e) {
            // A full disk must neither stop a migration half-way nor change its outcome.
        }
    }

    /** Returns the lines, which do not change after {@link #close}. */
    ErrorLines lines() {
        return lines;
    }

    @Override
    public synchronized void close() {
        closed = true;
        write(pending.length());
        try {
            file.close();
        } catch (IOException e) {
            // Some file systems report a full disk only now.
        }
    }
}
