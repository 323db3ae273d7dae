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
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Appends a program's output to a file, without passwords, and finds the line that says why the program has failed.
 * The texts here have one character for each byte, so output in any encoding stays as it is.
 */
final class ProgramOutput implements Closeable {

    private static final String HIDDEN = "***";

    /** A longer line is written in parts. */
    private static final int MAX_LINE = 64 * 1024;

    private static final int MAX_ERROR = 300;

    /** Flyway, Rails and psql put their own words before PostgreSQL's. */
    private static final Pattern OF_POSTGRES = Pattern.compile("\\b(?:ERROR|FATAL|PANIC): +\\S.*");

    private static final Pattern OF_PSQL = Pattern.compile("(?:psql:.*?:\\d+: )?(?:ERROR|FATAL|PANIC):  ");

    private static final Pattern OF_PROGRAM = Pattern.compile("(?i)(?:error|exception)\\)?:");

    /**
     * How the platform, libpq, PgJDBC, node-postgres and pgx report the loss of an open connection. A tool's exit code
     * does not tell that. The excluded words begin libpq's message about a connection that it could not open.
     */
    private static final Pattern LOST = Pattern.compile("^(?!.*connection to server at ).*(?:"
            + "transaction resolution unknown|did not report the outcome|the writer was lost|terminating connection due to"
            + "|server closed the connection|connection to server was lost|could not receive data from server"
            + "|SSL SYSCALL error|SSL connection has been closed|I/O error occurred while sending to the backend"
            + "|Connection terminated unexpectedly|unexpected EOF$)");

    private final OutputStream file;
    private final List<String> secrets;
    private final StringBuilder pending = new StringBuilder();

    // The last line of each kind; empty if there is none.
    private String postgresError = "";
    private String programError = "";
    private String lastLine = "";

    private boolean lostConnection;
    private boolean psqlError;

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
        new String(bytes, StandardCharsets.UTF_8)
                .lines()
                .filter(line -> !line.isBlank())
                .forEach(this::note);
        try {
            file.write(bytes);
        } catch (IOException e) {
            // A full disk must neither stop a migration half-way nor change its outcome.
        }
    }

    private void note(String line) {
        Matcher postgres = OF_POSTGRES.matcher(line);
        if (postgres.find()) {
            postgresError = postgres.group().replaceFirst(": +", ": ");
        } else if (OF_PROGRAM.matcher(line).find()) {
            programError = line;
        }
        lastLine = line;
        lostConnection |= LOST.matcher(line).lookingAt();
        psqlError |= OF_PSQL.matcher(line).lookingAt();
    }

    synchronized boolean hasLostConnection() {
        return lostConnection;
    }

    /** A row or a notice that only quotes an error does not count. */
    synchronized boolean hasPsqlError() {
        return psqlError;
    }

    /** Returns the empty text if there was no output. */
    synchronized String error() {
        String ofProgram = programError.isEmpty() ? lastLine : programError;
        String line = (postgresError.isEmpty() ? ofProgram : postgresError).strip();
        return line.length() > MAX_ERROR ? line.substring(0, MAX_ERROR) + "…" : line;
    }

    @Override
    public synchronized void close() {
        write(pending.length());
        try {
            file.close();
        } catch (IOException e) {
            // Some file systems report a full disk only now.
        }
    }
}
