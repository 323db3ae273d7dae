package io.spg99.simulation;

import io.spg99.simulation.world.Coverage;
import io.spg99.simulation.world.Trace;
import io.spg99.simulation.world.Violation;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Runs a simulation. The exit code is 0 if every seed kept the rules, and 1 with the first that did not. */
abstract class VerifySeeds implements Callable<Integer> {

    private static final long REPORT_NANOS = 2_000_000_000L;

    @Option(
            names = "--seeds",
            paramLabel = "N",
            defaultValue = "10000",
            description = "How many seeds (default: ${DEFAULT-VALUE}).")
    private long seeds;

    @Option(
            names = "--from",
            paramLabel = "K",
            defaultValue = "1",
            description = "The first of them (default: ${DEFAULT-VALUE}).")
    private long from;

    @Option(
            names = "--trace",
            description = "Tell what happens; of one seed everything, else of a failing one the end.")
    private boolean trace;

    @Spec
    private CommandSpec spec;

    private final Seeds simulation;

    VerifySeeds(Seeds simulation) {
        this.simulation = simulation;
    }

    @Override
    public Integer call() {
        PrintWriter out = spec.commandLine().getOut();
        simulation.quietLogs();
        if (trace && seeds == 1) {
            return traceOne(out);
        }
        long began = System.nanoTime();
        long[] reported = {began};
        Seeds.Result result = simulation.run(from, seeds, done -> {
            long now = System.nanoTime();
            if (now - reported[0] > REPORT_NANOS) {
                reported[0] = now;
                out.printf("%,d of %,d seeds, %,.0f per second%n", done, seeds, done / ((now - began) / 1e9));
                out.flush();
            }
        });
        double seconds = (System.nanoTime() - began) / 1e9;
        out.printf(
                "%,d seeds from %d in %.1f s, %,.0f per second%n%nvisited%n%s",
                result.done(), from, seconds, result.done() / seconds, result.coverage());
        out.flush();
        if (result.failed().isEmpty()) {
            return 0;
        }
        long seed = result.failed().getAsLong();
        out.println();
        out.println(simulation.explain(seed));
        out.printf("replay: ./spg99 verify %s --from %d --seeds 1 --trace%n", spec.name(), seed);
        out.flush();
        return 1;
    }

    private int traceOne(PrintWriter out) {
        Trace all = Trace.last(Integer.MAX_VALUE);
        try {
            Coverage coverage = simulation.run(from, all);
            all.lines().forEach(out::println);
            out.printf("seed %d keeps the rules%n%nvisited%n%s", from, coverage);
            return 0;
        } catch (Violation violation) {
            all.lines().forEach(out::println);
            out.printf("seed %d: %s%n", from, violation.getMessage());
            return 1;
        } finally {
            out.flush();
        }
    }
}
