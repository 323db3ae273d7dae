package io.spg99.operations.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.spg99.control.cluster.Health.Kind;
import io.spg99.postgres.wal.SafekeeperGroup;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.testkit.typed.Effect;
import org.apache.pekko.actor.testkit.typed.javadsl.BehaviorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.junit.jupiter.api.Test;

class HealthReporterTest {

    private static final HealthReporter.Sources UNASKED = new HealthReporter.Sources(
            "db1", false, new SimpleMeterRegistry(), () -> fail("nobody asks for the builds"), Runnable::run);

    private final BehaviorTestKit<HealthReporter.Message> reporter =
            BehaviorTestKit.create(HealthReporter.create(() -> {}, () -> false, UNASKED));
    private final TestInbox<HealthCollector.Report> collector = TestInbox.create();

    /** Returns the message that the reporter gets when the first report is due. */
    private HealthReporter.Message start() {
        reporter.run(new HealthReporter.Collectors(Set.of(collector.getRef())));
        reporter.getAllEffects();
        reporter.run(new HealthReporter.Started("db1", 7));
        Effect.Scheduled<?> timer = reporter.expectEffectClass(Effect.Scheduled.class);
        assertEquals(Diagnosis.SILENCE, timer.duration());
        assertFalse(collector.hasMessages());
        return (HealthReporter.Message) timer.message();
    }

    @Test
    void givenAFirstCheckThatHangs_thenTheNodeHasAFaultAndNoFigures() {
        reporter.run(start());

        NodeReport report = collector.receiveMessage().report();
        Diagnosis diagnosis = new Diagnosis(
                new ClusterView(
                        List.of(), Set.of(7L), Map.of(), List.of(), Set.of(), Set.of(), List.of(SafekeeperGroup.FIRST)),
                List.of(new Diagnosis.Received(report, Instant.EPOCH)),
                Map.of(),
                0,
                Instant.EPOCH);
        assertEquals(7, report.member());
        assertTrue(diagnosis.faults().stream()
                .anyMatch(fault -> fault.kind() == Kind.MEMBER && "db1".equals(fault.node())));
        assertEquals(List.of(), diagnosis.figures().nodes());
    }

    @Test
    void givenAFirstCheckThatEndsInTime_thenOnlyItsReportIsSent() {
        HealthReporter.Message due = start();
        NodeReport report = new NodeReport(
                "db1",
                7,
                new NodeReport.Load(2, 0, 2, 1),
                0,
                NodeReport.Storage.OK,
                List.of(),
                List.of(),
                List.of(),
                new NodeReport.Lag(Map.of(), 0, 0),
                List.of(),
                Set.of(),
                null,
                null,
                null,
                0,
                NodeReport.Keys.NONE);

        reporter.run(new HealthReporter.Examined(report));
        reporter.run(due);

        assertEquals(report, collector.receiveMessage().report());
        assertFalse(collector.hasMessages());
    }
}
