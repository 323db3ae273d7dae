package io.spg99.bench;

import java.io.IOException;
import java.nio.file.Path;

/** A benchmark in a directory of its own, which is gone afterwards. It needs a JVM of its own; see {@link Workspace}. */
abstract class Benchmark implements Runnable {

    @Override
    public final void run() {
        checkOptions();
        try (Workspace workspace = Workspace.open(this::removeLeftovers)) {
            measure(workspace.directory());
        } catch (Exception e) {
            throw new IllegalStateException("the benchmark failed: " + e, e);
        }
    }

    /** Throws picocli's {@code ParameterException} if an option has a value that cannot be measured. */
    void checkOptions() {}

    /** Removes what was made outside the directory. It is called when all processes have ended, also after a signal. */
    void removeLeftovers() throws IOException {}

    /** Everything that is written lies in {@code directory}; what was started has ended. */
    abstract void measure(Path directory) throws Exception;
}
