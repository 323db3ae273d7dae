package io.spg99.tests.cluster.bench;

import io.spg99.testrules.Slow;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The benchmarks of commits and of the Gateway, and of the pauses that clients see. */
@Slow.Cluster
class TransactionBenchmarksIT {

    static Stream<SmallestForm> forms() {
        return SmallestForm.of(SmallestForm.Subject.TRANSACTIONS);
    }

    @ParameterizedTest
    @MethodSource("forms")
    void theSmallestFormPrintsItsFigures(SmallestForm form) throws Exception {
        BenchProcess.assertPrintsItsFigures(form);
    }
}
