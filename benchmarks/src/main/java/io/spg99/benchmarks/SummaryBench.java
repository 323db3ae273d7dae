package io.spg99.benchmarks;

import io.spg99.base.input.UserError;
import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.harness.JavaProcess;
import io.spg99.harness.MeasuredBuild;
import io.spg99.harness.process.LimitedRun;
import io.spg99.server.settings.BuildVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Runs other benchmarks, each in a JVM of its own, and prints the README's table. Their own output goes to standard
 * error.
 */
@Command(
        name = "summary",
        footer = {"spg99 bench summary", "spg99 bench summary --rows wake,tpcb"},
        description = "The headline figures as a Markdown table, in up to 30 minutes. Needs an added PostgreSQL build.")
final class SummaryBench extends Benchmark {

    /** These limits only end a benchmark that hangs. */
    private static final LimitedRun ROW = new LimitedRun(Duration.ofMinutes(15), Duration.ofMinutes(1));

    private static final String FAILURE = "spg99: failed: the benchmark failed: ";

    @Option(
            names = "--rows",
            split = ",",
            paramLabel = "ROW",
            description = "What to measure: wake, woken, cycle, tpcb, writes, branch, crash, failover (default: all)."
                    + " The last needs root.")
    private Set<SummaryRow> rows = EnumSet.allOf(SummaryRow.class);

    @Option(names = "--trial", description = "Use tiny sizes, to see that each row runs. The figures mean nothing.")
    private boolean trial;

    @Override
    public void useBuild(MeasuredBuild build) throws IOException {
        if (!build.binaries().isInstalled()) {
            throw new UserError("the summary needs an optimized PostgreSQL, and the bundled one is not:"
                    + " run 'spg99 postgres add', or 'spg99 postgres add /usr' for Debian's packages");
        }
        System.out.printf(
                "%sSPG99 %s on %d CPUs (%s) with %.0f GiB of memory. Both sides run %s.%n",
                trial ? "**A trial with tiny sizes, whose figures mean nothing.** " : "",
                BuildVersion.read().orElse("(not packaged)"),
                Runtime.getRuntime().availableProcessors(),
                field("/proc/cpuinfo", "model name", System.getProperty("os.arch")),
                Double.parseDouble(field("/proc/meminfo", "MemTotal", "0").replace("kB", "")) / (1 << 20),
                build.describe());
    }

    private static String field(String file, String name, String otherwise) throws IOException {
        return Files.readAllLines(Path.of(file)).stream()
                .filter(line -> line.startsWith(name))
                .map(line -> line.substring(line.indexOf(':') + 1).strip())
                .findFirst()
                .orElse(otherwise);
    }

    @Override
    public void measure(Path directory) throws InterruptedException {
        StringBuilder table = new StringBuilder("\n| measurement | SPG99 | stock PostgreSQL |\n|---|---|---|\n");
        List<String> failed = new ArrayList<>();
        for (SummaryRow row : EnumSet.copyOf(rows)) {
            try {
                String output = outputOf(row.command(trial));
                for (String kind : row.kinds()) {
                    table.append("| %s | %s |\n".formatted(row.label.formatted(kind), row.cells(output, kind)));
                }
            } catch (IOException | IllegalStateException e) {
                failed.add(row.name().toLowerCase(Locale.ROOT));
                String cause = String.valueOf(e.getMessage());
                System.err.println("# " + cause);
                String cells = "**not measured:** "
                        + cause.lines().findFirst().orElse("").replace("|", "\\|") + " |";
                table.append("| %s | %s |\n".formatted(row.label.formatted(String.join(" or ", row.kinds())), cells));
            }
        }
        System.out.print(table);
        if (!failed.isEmpty()) {
            throw new UserError("some rows were not measured; repeat them with --rows " + String.join(",", failed));
        }
    }

    private static String outputOf(List<String> command) throws IOException, InterruptedException {
        System.err.println("# spg99 " + String.join(" ", command));
        long began = System.nanoTime();
        // The figures are read with a decimal point.
        Process process = JavaProcess.start(
                List.of("-Duser.language=en", "-Djava.io.tmpdir=" + System.getProperty("java.io.tmpdir")), command);
        Optional<LimitedRun.Ended> ended = ROW.await(process, System.err::println);
        System.err.printf("# it took %.0f s%n", (System.nanoTime() - began) / 1e9);
        if (ended.isEmpty()) {
            throw new IOException(
                    "the benchmark did not end within " + ROW.limit().toMinutes() + " minutes");
        }
        int status = ended.get().status();
        String output = ended.get().output();
        if (status != 0) {
            throw new IOException(output.lines()
                    .filter(line -> line.startsWith("spg99: "))
                    .map(line -> line.replace(FAILURE, "").replace("spg99: ", ""))
                    .findFirst()
                    .orElse("the benchmark ended with code " + status));
        }
        return output;
    }
}
