package io.spg99.simulation;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.spg99.simulation.world.Coverage.Visited;
import io.spg99.simulation.world.Trace;
import io.spg99.simulation.world.Violation;
import io.spg99.testrules.Slow;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Rules W1 to W6 under many orders of events; see docs/internals/testing.md#simulations. */
class WalSimulationTest {

    /** Some deliberate bugs of docs/internals/testing.md#simulations need thousands of seeds. */
    private static final long SEEDS = Long.getLong("spg99.wal.seeds", 5_000);

    @BeforeAll
    static void quiet() {
        Seeds.WAL.quietLogs();
    }

    @Test
    @Slow.Storage
    void givenManySeeds_whenEverythingGoesWrong_thenTheWalRulesHold() {
        Seeds.Result result = Seeds.WAL.run(1, SEEDS, done -> {});

        System.out.printf("%,d seeds of the WAL simulation, visited%n%s", result.done(), result.coverage());
        result.failed().ifPresent(seed -> fail(Seeds.WAL.explain(seed)));
        assertEquals(SEEDS, result.done());
        List<Visited> neverVisited = Arrays.stream(Visited.values())
                .filter(state -> result.coverage().of(state) == 0)
                .toList();
        assertEquals(List.of(), neverVisited, "a state that the simulation is to visit, and does not any more");
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1}) // To paste the seed into that failed.
    void givenOneSeed_whenEverythingGoesWrong_thenTheWalRulesHold(long seed) {
        try {
            Seeds.WAL.run(seed, Trace.off());
        } catch (Violation violation) {
            fail(Seeds.WAL.explain(seed), violation);
        }
    }

    @Test
    void givenAWriterThatCountsTheOtherGroupsSafekeeper_whenSimulated_thenACommitWithoutAQuorumIsFound() {
        Seeds faulty = Seeds.WAL_WITHOUT_GROUP_CHECK;

        long seed = faulty.run(1, 200, done -> {}).failed().orElseThrow();

        String violation = String.valueOf(assertThrows(Violation.class, () -> faulty.run(seed, Trace.off()))
                .getMessage());
        assertTrue(violation.contains("W5") && violation.contains("acknowledges a commit"), violation);
        assertDoesNotThrow(() -> Seeds.WAL.run(seed, Trace.off()));
    }

    @Test
    void givenASeed_whenItIsRunTwice_thenTheSameHappens() {
        assertEquals(trace(4711), trace(4711));
    }

    private static List<String> trace(long seed) {
        Trace all = Trace.last(Integer.MAX_VALUE);
        Seeds.WAL.run(seed, all);
        assertTrue(all.lines().size() > 100, "the trace tells what happened");
        return all.lines();
    }
}
