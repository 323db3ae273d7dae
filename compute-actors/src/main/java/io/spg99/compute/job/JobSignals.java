package io.spg99.compute.job;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.stream.StreamSupport;

/** The agent's side of {@code spg99_owner/jobs.c}: a session that has changed jobs waits until its file is gone. */
public final class JobSignals {

    private static final String CHANGED = "spg99_owner: jobs have changed";
    private static final String PREFIX = "spg99_jobs.";
    private static final String JOBS_OFF = "spg99_no_jobs";

    /** More files than this are left for the next poll. */
    public static final int MOST_FILES = 1000;

    private JobSignals() {}

    public static boolean saysThatJobsHaveChanged(String logLine) {
        return logLine.endsWith(CHANGED);
    }

    /** Blocks. */
    public static List<Path> waiting(Path pgdata) throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(pgdata, PREFIX + "*")) {
            return StreamSupport.stream(files.spliterator(), false)
                    .limit(MOST_FILES)
                    .toList();
        }
    }

    /** Whether one of these files is that of the session with this process ID. */
    public static boolean hasSession(List<Path> files, int pid) {
        return files.stream().anyMatch(file -> file.getFileName().toString().startsWith(PREFIX + pid + "."));
    }

    /** Lets the sessions continue, with a warning if jobs are off. Blocks. */
    public static void release(List<Path> files, boolean jobsAreOn) throws IOException {
        for (Path file : files) {
            Path off = file.resolveSibling(JOBS_OFF);
            if (jobsAreOn) {
                Files.deleteIfExists(off);
                Files.deleteIfExists(file);
            } else {
                try {
                    Files.move(file, off, StandardCopyOption.ATOMIC_MOVE);
                } catch (NoSuchFileException e) {
                    // An earlier answer has released this session.
                }
            }
        }
    }
}
