package io.spg99.compute.cpu;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.cpu.CpuDivision.Claim;
import io.spg99.testrules.Seed;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class CpuDivisionTest {

    private static final Claim LIGHT = new Claim("light", "quiet", "light", 0.5, 0.01, false);

    private static Claim waiting(String tenant, String name, double size) {
        return new Claim(name, tenant, name, size, 0.3, true);
    }

    /** @param others what the machine uses beside these servers */
    private static Map<String, Double> limits(double cpus, double others, Claim... claims) {
        double busy = others + List.of(claims).stream().mapToDouble(Claim::used).sum();
        Map<String, Double> limits = new TreeMap<>();
        CpuDivision.limits(List.of(claims), cpus, busy, false)
                .forEach((claim, limit) -> limits.put(claim.server(), Math.round(limit * 100) / 100.0));
        return limits;
    }

    @Test
    void aDatabaseThatIsAloneHasNoLimit_alsoWithAReplica() {
        Claim writer = waiting("loud", "a", 0.5);

        assertEquals(Map.of(), limits(2, 1, writer));
        assertEquals(Map.of(), limits(2, 1, writer, new Claim("replica", "loud", "a", 0.5, 0.01, false)));
    }

    @Test
    void besideALightDatabase_aBusyOneGetsAllButTheIdleCpus() {
        Claim busy = waiting("loud", "a", 0.5);

        assertEquals(Map.of("a", 0.99), limits(2, 0, busy, LIGHT));
        assertEquals(Map.of("a", 13.99), limits(16, 0, busy, LIGHT));
        assertEquals(Map.of("a", 0.5), limits(1, 0, busy, LIGHT));
        assertEquals(Map.of("a", 0.37), limits(0.5, 0, busy, LIGHT));
        assertEquals(Map.of("a", 0.99), limits(2, 0, waiting("quiet", "a", 0.5), LIGHT), "within one tenant");
    }

    @Test
    void aLightDatabaseOnAnotherNodeCountsLikeOneOnThis() {
        Claim busy = waiting("loud", "a", 0.5);

        assertEquals(Map.of(busy, 1.0), CpuDivision.limits(List.of(busy), 2, busy.used(), true));
    }

    @Test
    void aDatabaseMayExceedItsSizeWhileTheMachineHasRoom() {
        assertEquals(Map.of(), limits(16, 2, new Claim("a", "loud", "a", 0.5, 6, false), LIGHT));
    }

    @Test
    void theWorkOfTheNodeComesFirst_butTheDatabasesKeepAQuarterOfTheMachine() {
        assertEquals(Map.of("a", 0.69), limits(2, 0.3, waiting("loud", "a", 0.5), LIGHT));
        assertEquals(Map.of("a", 0.5), limits(2, 1.7, waiting("loud", "a", 4), LIGHT));
    }

    @Test
    void withinItsSize_aDatabaseMayUseHalfOfTheIdleCpus() {
        assertEquals(Map.of("a", 1.49), limits(2, 0, waiting("loud", "a", 4), LIGHT));
        assertEquals(Map.of(), limits(2, 0.4, new Claim("a", "loud", "a", 2, 1, false), LIGHT));
    }

    @Test
    void withoutALightDatabase_noCpuStaysIdle_andSizesAreWeights() {
        assertEquals(Map.of("a", 2.0, "b", 8.0), limits(10, 0, waiting("one", "a", 0.5), waiting("two", "b", 2)));
    }

    @Test
    void tenantsShareBeforeTheirDatabases() {
        assertEquals(
                Map.of("a", 1.0, "b", 0.5, "c", 0.5),
                limits(2, 0, waiting("one", "a", 2), waiting("two", "b", 2), waiting("two", "c", 2)));
    }

    @Test
    void whatOneDoesNotWantGoesToTheOthers() {
        assertEquals(Map.of("a", 3.4), limits(4, 0, waiting("one", "a", 1), new Claim("b", "two", "b", 1, 0.6, false)));
    }

    @Test
    void forAnyServers_everyLimitIsPositiveAndBinding_andNoLightServerHasOne() {
        Random random = Seed.random();
        for (int round = 0; round < 2000; round++) {
            double cpus = 0.5 * (1 + random.nextInt(32));
            List<Claim> claims = new ArrayList<>(List.of(LIGHT, waiting("t0", "first", 1)));
            for (int i = random.nextInt(12); i > 0; i--) {
                double size = 0.5 * (1 << random.nextInt(5));
                claims.add(new Claim(
                        "s" + i, "t" + random.nextInt(3), "s" + i, size, random.nextDouble(2), random.nextBoolean()));
            }

            Map<Claim, Double> limits = CpuDivision.limits(claims, cpus, random.nextDouble(cpus), false);

            assertTrue(!limits.containsKey(LIGHT), claims::toString);
            limits.forEach((claim, limit) -> {
                assertTrue(limit > 0 && limit <= cpus, claims::toString);
                assertTrue(claim.waits() || limit < claim.used() - 1e-9, claims::toString);
            });
            assertTrue(claims.stream().filter(Claim::waits).allMatch(limits::containsKey), claims::toString);
        }
    }
}
