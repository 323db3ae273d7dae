package io.spg99.tests.faults.support;

import io.spg99.testrules.WaitLimits;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;

/**
 * Follows the states of a database's handoffs in the platform's log. Some states last only for milliseconds, so a
 * request to the API would miss them.
 */
public final class ScaleStateLog implements AutoCloseable {

    private final File file;
    private final Pattern step;
    private RandomAccessFile log;
    private String state = "STEADY";
    private String rest = "";

    public ScaleStateLog(Path data, String databaseId) throws IOException {
        file = data.resolve("logs").resolve("spg99.log").toFile();
        log = new RandomAccessFile(file, "r");
        log.seek(log.length());
        step = Pattern.compile("database=" + databaseId + " [A-Z_]+ -> ([A-Z_]+), .*");
    }

    /** Reads on until the database has come to {@code wanted}. */
    public void await(String wanted) {
        Awaitility.await("scale_state " + wanted)
                .atMost(WaitLimits.HANG)
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(1))
                .until(() -> reads(wanted));
    }

    /** What was said last. */
    public String latest() {
        boolean more = true;
        while (more) {
            more = next();
        }
        return state;
    }

    private boolean reads(String wanted) {
        while (next()) {
            if (state.equals(wanted)) {
                return true;
            }
        }
        return false;
    }

    /** Reads up to the next state, if there is one. */
    private boolean next() {
        try {
            fill();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        int end = rest.indexOf('\n');
        while (end >= 0) {
            Matcher found = step.matcher(rest.substring(0, end));
            rest = rest.substring(end + 1);
            if (found.find()) {
                state = found.group(1);
                return true;
            }
            end = rest.indexOf('\n');
        }
        return false;
    }

    private void fill() throws IOException {
        // A shorter file has replaced the open one if the log was rotated, at midnight or for its size.
        long length = file.length();
        boolean rotated = length > 0 && length < log.getFilePointer();
        long more = log.length() - log.getFilePointer();
        if (more > 0) {
            byte[] bytes = new byte[(int) more];
            log.readFully(bytes);
            rest += new String(bytes, StandardCharsets.UTF_8);
        }
        if (rotated) {
            log.close();
            log = new RandomAccessFile(file, "r");
        }
    }

    @Override
    public void close() throws IOException {
        log.close();
    }
}
