package io.spg99.benchmarks;

import io.spg99.benchmarks.measure.Measurements;
import io.spg99.harness.client.WakeKind;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The rows of {@link SummaryBench}: the arguments of a benchmark, and the figures that are read from its output. The
 * sizes are chosen so that all rows together take less than 30 minutes on two slow cores.
 */
@SuppressWarnings("ImmutableEnumChecker") // The checker does not know that records and List.of are immutable.
enum SummaryRow {
    WAKE(
            "connect to a sleeping database, until its first row: a %s wake",
            "cold-start --warm --sizes 10 --rounds 15 --warm-up 20",
            "cold-start --warm --sizes 1 --rounds 1 --warm-up 0 --pause 0",
            new Figure("spg99, %s wake, \\d+ MB +#", "%,.0f ms"),
            new Figure("PostgreSQL, local directory +#", "%,.0f ms to start it and query it")),
    WOKEN(
            "random reads of 1 GB in the first ten seconds after a %s wake",
            "big --rows woken --size 1GB --half-compressible --seconds 10 --rounds 3",
            "big --rows woken --size 1MB --half-compressible --seconds 0 --clients 1 --no-wait",
            new Figure("select-only after a %s wake .* SPG99 +#", "%,.0f tps"),
            new Figure("select-only after a %s wake +stock +#", "%,.0f tps with a warm cache")),
    CYCLE(
            "CPU time of a wake, a write and a sleep, with the snapshots",
            "cycle --data empty --rows connection --statements write --rounds 33",
            "cycle --data empty --rows connection --statements write --rounds 1 --databases 1 --warm-up 0",
            new Figure("empty, connection, write +\\d+ +#", "%,.0f ms"),
            new Figure("empty, connection, write +\\d+ +\\S+ +#", "%,.0f ms for a start, a write and a stop")),
    TPCB(
            "pgbench TPC-B, 16 clients, over TLS",
            "commit --clients 16 --rounds 3 --seconds 4 --warm-up 25",
            "commit --clients 1 --scale 1 --rounds 1 --seconds 0 --warm-up 0",
            new Figure("spg99, through the Gateway +#", "%,.0f tps"),
            new Figure("the same, TCP with TLS +#", "%,.0f tps with three standbys"),
            new Figure("stock, alone +#", "%,.0f alone, without TLS")),
    WRITES(
            "inserts with a random key and three indexes, for 40 s",
            "writes --only events --seconds 40",
            "writes --only events --seconds 0 --clients 1",
            new Figure("SPG99 +#", "%,.0f rows/s"),
            new Figure("stock, 3 standbys +#", "%,.0f rows/s with three standbys"),
            new Figure("stock +#", "%,.0f alone")),
    BRANCH(
            "branch a busy database of 500 MB, until its first row",
            "branch --rows busy --stores directory --size 500MB --small-size 500MB --seconds 2",
            "branch --rows busy --stores directory --size 1MB --small-size 1MB --rounds 1 --clients 1 --warm-up 0",
            new Figure(" +directory +median +#", "%,.0f ms"),
            new Figure(" +pg_basebackup +median +#", "%,.0f ms for `pg_basebackup` and a start")),
    CRASH(
            "crash of PostgreSQL under scattered updates of 500 MB, until the next row",
            "replay --only crash --size 500MB --seconds 8 --rounds 3",
            "replay --only crash --size 1MB --seconds 0 --think-time 100",
            new Figure("crash under load: SPG99 #", "%,.0f ms"),
            new Figure("crash under load: stock #", "%,.0f ms")),
    FAILOVER(
            "loss of the writer's machine with one client, until the next commit",
            "failover --faults killed --rounds 3",
            // With the shipped failure detector, a busy machine would also remove nodes that are only late.
            "failover --faults killed --rounds 1 --set pekko.cluster.failure-detector.heartbeat-interval=1s"
                    + " --set pekko.cluster.failure-detector.acceptable-heartbeat-pause=6s",
            new Figure("its power fails +#", "%,.0f ms"),
            new Figure("stock, by hand +#", "%,.0f ms to promote a standby, without detecting the loss"));

    /** @param line matches the beginning of lines; {@code #} stands for the figure, and {@code %s} for a kind of wake */
    private record Figure(String line, String format) {

        /** A benchmark that prints a line for each round gives their median. */
        String in(String output, String kind) {
            List<Double> values = Pattern.compile("(?m)^" + line.formatted(kind).replace("#", "(-?\\d+(?:\\.\\d+)?)"))
                    .matcher(output)
                    .results()
                    .map(found -> Double.valueOf(found.group(1)))
                    .toList();
            if (values.isEmpty()) {
                throw new IllegalStateException("the benchmark has printed no such line: " + line);
            }
            return format.formatted(Measurements.median(values));
        }
    }

    final String label;
    private final String arguments;
    private final String trialArguments;
    private final Figure ours;

    private final List<Figure> baselines;

    SummaryRow(String label, String arguments, String trialArguments, Figure ours, Figure... baselines) {
        this.label = label;
        this.arguments = arguments;
        this.trialArguments = trialArguments;
        this.ours = ours;
        this.baselines = List.of(baselines);
    }

    /** Returns the words after {@code spg99}. */
    List<String> command(boolean trial) {
        return List.of(("bench " + (trial ? trialArguments : arguments)).split(" ", -1));
    }

    /** Returns the kinds of wake that each get a line of the table, or one empty word. */
    List<String> kinds() {
        return label.contains("%s")
                ? Stream.of(WakeKind.values()).map(WakeKind::toString).toList()
                : List.of("");
    }

    /** Returns the cells of SPG99 and of stock. */
    String cells(String output, String kind) {
        return ours.in(output, kind) + " | "
                + baselines.stream().map(figure -> figure.in(output, kind)).collect(Collectors.joining("; "));
    }
}
