package io.spg99.lifecycle.database.scaling;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.log.LogLine;
import io.spg99.gateway.login.PoolMode;
import io.spg99.lifecycle.autoscale.Autoscaler;
import io.spg99.lifecycle.autoscale.AutoscalerSettings;
import io.spg99.lifecycle.autoscale.LoadSample;
import io.spg99.lifecycle.autoscale.ProfileCapacity;
import io.spg99.lifecycle.database.DatabaseFixtures;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.Tunables;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class LoadWatchTest {

    private static final Instant START = Instant.parse("2026-11-22T10:00:00Z");

    private final LoadWatch watch = new LoadWatch(Duration.ofSeconds(60));

    private void load(int second, long cpuMillis, int waiting) {
        watch.add(
                DatabaseFixtures.load(2, Duration.ofMillis(cpuMillis), 1 << 20, 0, 0),
                waiting,
                START.plusSeconds(second));
    }

    private List<Double> cpus() {
        return watch.samples().stream().map(LoadSample::cpus).toList();
    }

    private void logged(int generation, String code) {
        watch.add(new GenerationEvent.Logged(generation, List.of(new LogLine(START, "ERROR", code, 1, "failed"))));
    }

    @Test
    void givenAnErrorInTheLog_thenOnlyOutOfMemoryInThisGenerationMarksTheNextSample() {
        load(0, 0, 0);
        logged(2, "22012");
        logged(1, "53200");
        load(1, 0, 0);
        logged(2, "53200");
        load(2, 0, 0);
        load(3, 0, 0);
        assertEquals(
                List.of(false, true, false),
                watch.samples().stream().map(LoadSample::outOfMemory).toList());
    }

    @Test
    void givenAWriterThatIsHeldBack_thenItsLoadIsWhatItWouldHaveUsed() {
        for (int second = 0; second < 2; second++) {
            GenerationEvent.Load load = new GenerationEvent.Load(
                    2,
                    Duration.ofMillis(250L * second),
                    0,
                    0,
                    0,
                    false,
                    Optional.empty(),
                    Optional.empty(),
                    false,
                    Optional.empty(),
                    0,
                    Optional.of("limited"),
                    Duration.ofSeconds(second),
                    Optional.empty());
            watch.add(load, 0, START.plusSeconds(second));
        }

        assertEquals(List.of(1.25), cpus());
    }

    @Test
    void aReportStandsForEachSecondSinceTheLastOne() {
        load(0, 0, 0);
        load(1, 500, 0);
        load(5, 1500, 2);
        assertEquals(List.of(0.5, 0.25, 0.25, 0.25, 0.25), cpus());
        assertEquals(
                List.of(1L, 2L, 3L, 4L, 5L),
                watch.samples().stream()
                        .map(sample -> Duration.between(START, sample.at()).toSeconds())
                        .toList());
        assertEquals(
                List.of(0, 0, 0, 0, 2),
                watch.samples().stream().map(LoadSample::waiting).toList(),
                "nobody has said that clients waited before");
    }

    @Test
    void whoeverIsSeldomLookedAtIsWatchedAllTheSame() {
        for (int second = 0; second <= 90; second += 10) {
            load(second, 0, 0);
        }
        Tunables policy = new Tunables(Duration.ofMinutes(5), true, Profile.L1, Profile.L5, PoolMode.TRANSACTION);
        Autoscaler.Decision decision = Autoscaler.decide(
                AutoscalerSettings.from(ConfigFactory.load()),
                policy,
                profile -> new ProfileCapacity(1, 1024),
                Profile.L3,
                watch.samples(),
                START.plusSeconds(90),
                true);
        assertEquals(Optional.of(Profile.L2), decision.profile(), decision::explanation);
    }

    @Test
    void whatIsKeptIsBoundedHoweverLongNothingWasSaid() {
        load(0, 0, 0);
        load(100_000, 0, 0);
        assertTrue(watch.samples().size() <= 61, () -> watch.samples().size() + " samples");
    }

    @Test
    void givenAClockThatIsSetBack_thenTheSamplesBeginAgain() {
        load(9000, 0, 0);
        load(9001, 100, 0);
        load(2, 200, 0);
        load(3, 700, 0);

        assertEquals(List.of(0.5), cpus());
    }
}
