package io.spg99.cluster.downing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.spg99.cluster.downing.MemberStandings.Standing;
import io.spg99.testrules.Seed;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.remote.FailureDetector;
import org.apache.pekko.remote.PhiAccrualFailureDetector;
import org.junit.jupiter.api.Test;
import scala.concurrent.duration.FiniteDuration;

/** The shipped settings, on a manual clock. All times are milliseconds. */
class PatientDetectorTest {

    private static final Config SHIPPED = ConfigFactory.parseResources("spg99.conf")
            .withFallback(ConfigFactory.defaultReference())
            .resolve()
            .getConfig("pekko.cluster.failure-detector");

    /** The scheduler rounds the intervals of checks and heartbeats up to these. */
    private static final long CHECK = 110;

    private static final long HEARTBEAT = 550;

    private static final long QUICK = 2000;
    private static final long ALLOWANCE = PatientDetector.ALLOWANCE.toMillis();

    private long now = 1;
    private Standing standing = new Standing(false, false, 0);

    private final PhiAccrualFailureDetector pekkos = pekkos();
    private final PatientDetector detector =
            new PatientDetector(SHIPPED, pekkos(), address -> standing, () -> TimeUnit.MILLISECONDS.toNanos(now));

    private PhiAccrualFailureDetector pekkos() {
        return new PhiAccrualFailureDetector(
                SHIPPED.getDouble("threshold"),
                SHIPPED.getInt("max-sample-size"),
                setting("min-std-deviation"),
                setting("acceptable-heartbeat-pause"),
                setting("heartbeat-interval"),
                new FailureDetector.Clock() {
                    @Override
                    public Object apply() {
                        return now;
                    }
                });
    }

    private static FiniteDuration setting(String name) {
        return FiniteDuration.fromNanos(SHIPPED.getDuration(name).toNanos());
    }

    /** The next heartbeat arrives after this gap, while this node's timers are punctual. */
    private void heartbeatAfter(long gap) {
        for (long end = now + gap; now < end; ) {
            now = Math.min(end, now + CHECK);
            assertTrue(detector.isAvailable());
        }
        detector.heartbeat();
        pekkos.heartbeat();
    }

    private void quietFor(Duration time) {
        for (long end = now + time.toMillis(); now < end; ) {
            heartbeatAfter(HEARTBEAT);
        }
    }

    /** Returns how long the member is silent before it counts as unreachable. */
    private long detection() {
        long began = now;
        while (detector.isAvailable()) {
            now += CHECK;
        }
        return now - began;
    }

    private void assertDetectedAfter(long further) {
        long detection = detection();
        assertTrue(detection > further + QUICK - 500 && detection < further + QUICK, "detection=" + detection);
    }

    private void assertDetectedAtTheSameMomentAsByPekko() {
        for (long end = now + 2 * QUICK; now < end; now++) {
            assertEquals(pekkos.isAvailable(), detector.isAvailable(), "at " + now);
        }
        assertFalse(detector.isAvailable());
    }

    @Test
    void givenAQuietClusterWithTheUsualJitter_thenALossIsDetectedAtTheSameMomentAsByPekko() {
        Random random = Seed.random();
        for (int i = 0; i < 1000; i++) {
            heartbeatAfter(HEARTBEAT - 200 + random.nextInt(400));
        }

        assertDetectedAtTheSameMomentAsByPekko();
    }

    @Test
    void givenARemovedMemberThatHasStartedAndWasSlowSomeTimeAgo_thenALossIsDetectedAtTheSameMomentAsByPekko() {
        standing = new Standing(true, false, 2);
        quietFor(Duration.ofSeconds(5));
        heartbeatAfter(5000);
        now += 3000;
        quietFor(Duration.ofSeconds(1));
        standing = new Standing(false, false, 2);
        quietFor(PatientDetector.MEMORY);

        assertDetectedAtTheSameMomentAsByPekko();
    }

    @Test
    void givenALateHeartbeat_thenTheNextMayBeMuchLaterButALossIsStillDetected() {
        quietFor(Duration.ofMinutes(1));

        heartbeatAfter(1300);
        heartbeatAfter(5000);

        assertDetectedAfter(ALLOWANCE);
    }

    @Test
    void givenThisNodeStoodStill_thenThatTimeIsNoEvidenceAgainstTheMember() {
        quietFor(Duration.ofMinutes(1));

        now += 60_000;

        assertTrue(detection() > ALLOWANCE);
    }

    @Test
    void givenThisNodeStoodStill_whenTheMemberIsDown_thenItGetsNoFurtherTime() {
        quietFor(Duration.ofMinutes(1));
        now += 60_000;
        assertTrue(detector.isAvailable());

        standing = new Standing(true, true, 0);

        assertFalse(detector.isAvailable());
    }

    @Test
    void givenTimersThatStayLate_thenALossIsStillDetected() {
        quietFor(Duration.ofMinutes(1));
        long began = now;

        while (detector.isAvailable()) {
            now += 1000;
        }

        assertTrue(now - began > 4 * QUICK && now - began < 60_000, "detection=" + (now - began));
    }

    @Test
    void givenAStartingMember_thenItGetsMoreTimeAndMoreAgainAfterEachRemovalUpToALimit() {
        int[] allowances = {1, 2, 4, 4};
        for (int removals = 0; removals < allowances.length; removals++) {
            standing = new Standing(true, false, removals);
            detector.heartbeat();
            quietFor(Duration.ofMinutes(1));

            assertDetectedAfter(allowances[removals] * ALLOWANCE);
        }
    }

    @Test
    void givenANewMemberThatHasNeverAnswered_thenItGetsTimeForItsHandshakes() {
        standing = new Standing(true, false, 0);
        detector.heartbeat();

        assertDetectedAfter(3 * ALLOWANCE);
    }

    @Test
    void givenAnUnreachableMember_thenOnlyItsHeartbeatMakesItReachable() {
        quietFor(Duration.ofMinutes(1));
        assertDetectedAfter(0);

        now += 1000;
        assertFalse(detector.isAvailable());
        detector.heartbeat();
        assertTrue(detector.isAvailable());
    }
}
