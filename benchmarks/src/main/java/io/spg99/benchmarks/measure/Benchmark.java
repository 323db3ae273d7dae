package io.spg99.benchmarks.measure;

import io.spg99.base.input.UserError;
import io.spg99.harness.MeasuredBuild;
import java.io.IOException;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * A benchmark in a directory of its own, which is gone afterwards. It needs a JVM of its own; see {@link
 * BenchDirectory}.
 */
@Command(mixinStandardHelpOptions = true)
public abstract class Benchmark implements Runnable {

    @Spec
    public CommandSpec spec;

    @Override
    public final void run() {
        checkOptions();
        try (BenchDirectory workspace = BenchDirectory.open(this::removeLeftovers)) {
            useBuild(MeasuredBuild.find(workspace.directory().resolve("build")));
            measure(workspace.directory());
        } catch (UserError e) {
            throw e;
        } catch (Exception e) {
            throw new IllegalStateException("the benchmark failed: " + e, e);
        }
    }

    /** Refuses the values of options that cannot be measured. */
    public void checkOptions() {}

    /** Says which PostgreSQL is measured. */
    public void useBuild(MeasuredBuild build) throws IOException {
        System.out.println("all servers run " + build.describe()
                + (build.binaries().isInstalled() ? "" : "; 'spg99 postgres add' installs a faster build"));
    }

    public final void refuseIf(boolean wrong, String message) {
        if (wrong) {
            throw new ParameterException(spec.commandLine(), message);
        }
    }

    /** Removes what was made outside the directory. It is called when all processes have ended, also after a signal. */
    public void removeLeftovers() throws IOException {}

    /** Runs the benchmark. It must write only below {@code directory}, and end all that it starts. */
    public abstract void measure(Path directory) throws Exception;
}
