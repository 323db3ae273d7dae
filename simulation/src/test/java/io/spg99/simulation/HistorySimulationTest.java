package io.spg99.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.spg99.simulation.world.HistorySimulation;
import io.spg99.simulation.world.HistoryVisited;
import io.spg99.simulation.world.Trace;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Rules H1 to H4 under many orders of events; see docs/internals/testing.md#simulations. */
class HistorySimulationTest {

    @BeforeAll
    static void quiet() {
        Seeds.HISTORY.quietLogs();
    }

    @Test
    @Slow.Storage
    void givenManySeeds_whenTasksCrashAtAnyRequest_thenTheRulesOfHistoryHold() {
        int seeds = Rounds.of(300, 10_000);

        Seeds.Result result = Seeds.HISTORY.run(1, seeds, done -> {});

        result.failed().ifPresent(seed -> fail(Seeds.HISTORY.explain(seed)));
        assertEquals(seeds, result.done());
        List<HistoryVisited> neverVisited = Arrays.stream(HistoryVisited.values())
                .filter(state -> result.coverage().of(state) == 0)
                .toList();
        assertEquals(List.of(), neverVisited, "the simulation no longer reaches these states");
    }

    @Test
    void givenASeed_whenItIsRunTwice_thenTheSameHappens() {
        assertEquals(trace(4711), trace(4711));
    }

    @Test
    void givenAnEncryptedBucket_thenASeedMakesTheSameRequestsWithTheSameResults() {
        Trace encrypted = Trace.last(Integer.MAX_VALUE);
        HistorySimulation.run(4711, encrypted, true);

        assertEquals(trace(4711), encrypted.lines());
    }

    private static List<String> trace(long seed) {
        Trace all = Trace.last(Integer.MAX_VALUE);
        Seeds.HISTORY.run(seed, all);
        assertTrue(all.lines().size() > 100, "the trace tells what happened");
        return all.lines();
    }
}
