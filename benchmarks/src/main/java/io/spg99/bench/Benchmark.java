package io.spg99.bench;

import java.io.IOException;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** A benchmark in a directory of its own, which is gone afterwards. It needs a JVM of its own; see {@link Workspace}. */
@Command(mixinStandardHelpOptions = true)
abstract class Benchmark implements Runnable {

    @Spec
    CommandSpec spec;

    @Override
    public final void run() {
        checkOptions();
        try (Workspace workspace = Workspace.open(this::removeLeftovers)) {
            measure(workspace.directory());
        } catch (Exception e) {
            throw new IllegalStateException("the benchmark failed: " + e, e);
        }
    }

    /** Refuses the values of options that cannot be measured. */
    void checkOptions() {}

    final void refuseIf(boolean wrong, String message) {
        if (wrong) {
            throw new ParameterException(spec.commandLine(), message);
        }
    }

    /** Removes what was made outside the directory. It is called when all processes have ended, also after a signal. */
    void removeLeftovers() throws IOException {}

    /** Everything that is written lies in {@code directory}; what was started has ended. */
    abstract void measure(Path directory) throws Exception;
}
