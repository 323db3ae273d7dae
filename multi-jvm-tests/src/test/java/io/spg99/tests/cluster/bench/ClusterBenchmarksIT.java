package io.spg99.tests.cluster.bench;

import io.spg99.testrules.Slow;
import java.util.stream.Stream;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The benchmarks that start a cluster. */
@Slow.Cluster
@Isolated
class ClusterBenchmarksIT {

    static Stream<SmallestForm> forms() {
        return SmallestForm.of(SmallestForm.Subject.CLUSTERS);
    }

    @ParameterizedTest
    @MethodSource("forms")
    void theSmallestFormPrintsItsFigures(SmallestForm form) throws Exception {
        BenchProcess.assertPrintsItsFigures(form);
    }
}
