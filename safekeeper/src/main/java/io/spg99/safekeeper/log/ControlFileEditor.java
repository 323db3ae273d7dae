package io.spg99.safekeeper.log;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Gives a timeline generations that never ran, to measure what its age costs. Only for benchmarks and tests. The
 * Safekeeper must be stopped for a change.
 *
 * @param file the timeline's control file
 */
public record ControlFileEditor(Path file) {

    public TimelineBase base() throws IOException {
        return read().base();
    }

    public WalHistory lineage() throws IOException {
        return read().history();
    }

    public Lsn horizon() throws IOException {
        return read().horizon();
    }

    /** Makes the next writer leave out so many generation numbers. */
    public void skipGenerations(int count) throws IOException {
        ControlState state = read();
        Files.write(file, state.withPromised(state.promised() + count, 0).encode());
    }

    /** @param lineage may differ from the present one only before the horizon */
    public void replaceLineage(WalHistory lineage) throws IOException {
        Files.write(file, read().withHistory(lineage).encode());
    }

    private ControlState read() throws IOException {
        return ControlState.decode(Files.readAllBytes(file));
    }
}
