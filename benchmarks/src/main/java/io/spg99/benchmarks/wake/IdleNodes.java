package io.spg99.benchmarks.wake;

import io.spg99.benchmarks.measure.ProcessorTime;
import io.spg99.benchmarks.measure.Ratio;
import io.spg99.benchmarks.measure.RequestTable;
import io.spg99.harness.FarBucket;
import io.spg99.harness.LoopbackCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Measures a cluster without databases, beside one of another build at the same time. */
record IdleNodes(FarBucket bucket, int settleSeconds, int seconds) {

    /** The objects of this build's cluster are below this prefix. */
    static final String PREFIX = "this-build";

    private static final String BASELINE_PREFIX = "baseline-build";

    /** @param prefix of its objects in the bucket */
    private record Side(String name, String prefix, LoopbackCluster cluster) {}

    /** @param baseline the class path of the other build */
    void measure(LoopbackCluster ours, Optional<String> baseline, Path directory) throws Exception {
        Side own = new Side("this build", PREFIX, ours);
        if (baseline.isEmpty()) {
            measure(List.of(own));
            return;
        }
        try (LoopbackCluster other = LoopbackCluster.start(directory, bucket.settings(BASELINE_PREFIX), baseline)) {
            measure(List.of(own, new Side("baseline", BASELINE_PREFIX, other)));
        }
    }

    private void measure(List<Side> sides) throws IOException, InterruptedException {
        TimeUnit.SECONDS.sleep(settleSeconds);
        List<ProcessorTime.Reading> readings = new ArrayList<>();
        for (Side side : sides) {
            readings.add(() -> ProcessorTime.of(side.cluster()::nodePids));
            readings.add(() -> ProcessorTime.of(side.cluster()::serverPids));
        }
        long from = System.nanoTime();
        List<Double> percent = ProcessorTime.cores(seconds, readings).stream()
                .map(cores -> cores * 100 / LoopbackCluster.NODES)
                .toList();
        long to = System.nanoTime();

        System.out.printf("%nan idle node of three for %d s, %% of a core, with the first compiler only%n", seconds);
        System.out.printf("%-12s %10s %10s %10s%n", "", "process", "PostgreSQL", "both");
        for (int side = 0; side < sides.size(); side++) {
            double process = percent.get(2 * side);
            double servers = percent.get(2 * side + 1);
            System.out.printf(
                    "%-12s %10.2f %10.2f %10.2f%n", sides.get(side).name(), process, servers, process + servers);
        }
        if (sides.size() > 1) {
            String ratio = Ratio.text(percent.get(0) + percent.get(1), percent.get(2) + percent.get(3));
            System.out.printf("%-12s %32s%n", "ratio", ratio);
        }
        RequestTable table = RequestTable.begin("an idle cluster", to - from);
        sides.forEach(side -> table.row(side.name(), bucket.requests(side.prefix(), from, to)));
    }
}
