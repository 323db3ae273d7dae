package io.spg99.tests.cluster.bench;

import io.spg99.testrules.Slow;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The benchmarks of Safekeeper groups and of very many databases. */
@Slow.Cluster
class ScaleBenchmarksIT {

    static Stream<SmallestForm> forms() {
        return SmallestForm.of(SmallestForm.Subject.GROUPS);
    }

    @ParameterizedTest
    @MethodSource("forms")
    void theSmallestFormPrintsItsFigures(SmallestForm form) throws Exception {
        BenchProcess.assertPrintsItsFigures(form);
    }
}
