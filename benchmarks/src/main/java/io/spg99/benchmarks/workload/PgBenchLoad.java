package io.spg99.benchmarks.workload;

import io.spg99.harness.DevProcess;
import java.io.IOException;
import picocli.CommandLine.Option;

/** The options and the set-up of a benchmark that runs pgbench on a platform's demo database. */
public final class PgBenchLoad {

    @Option(names = "--scale", description = "pgbench's scale (default: ${DEFAULT-VALUE}).")
    private int scale;

    @Option(names = "--clients", description = "Clients of pgbench (default: ${DEFAULT-VALUE}).")
    private int clients = 16;

    public PgBenchLoad(int defaultScale) {
        this.scale = defaultScale;
    }

    public int scale() {
        return scale;
    }

    public int clients() {
        return clients;
    }

    /** Fills the demo database, and returns a pgbench that reaches it through the Gateway. */
    public PgBench fill(String name, DevProcess dev) throws IOException {
        PgBench bench = new PgBench(name, BenchLogins.gateway(dev));
        bench.fill(scale);
        return bench;
    }
}
