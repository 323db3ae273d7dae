package io.spg99.operations.health;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.spg99.catalog.database.IntegrityRow;
import io.spg99.control.cluster.Health.Kind;
import io.spg99.control.integrity.Scrubber;
import io.spg99.storage.integrity.IntegrityReport;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Shows what the scrubber knows as faults and as metrics. Those are public, so they name a database by its ID. */
public final class KnownDamage {

    /** The limit for each database. It keeps the number of series small. */
    private static final int MOST_OBJECTS = 3;

    private final LabelledGauges objects;
    private volatile List<Fault> faults = List.of();
    private volatile double uncheckedSeconds;

    public KnownDamage(MeterRegistry meters) {
        objects = new LabelledGauges(MultiGauge.builder("spg99.damaged.objects")
                .description("1 for an object that the last verification of a database has found damaged")
                .register(meters));
        Gauge.builder("spg99.scrub.age.seconds", () -> uncheckedSeconds)
                .description("The longest time for which the objects of a database have not been verified")
                .register(meters);
    }

    public void publish(Scrubber.Status status) {
        Map<Tags, Integer> series = new HashMap<>();
        List<Fault> found = new ArrayList<>();
        for (IntegrityRow row : status.damaged().items()) {
            String id = row.database().databaseId();
            IntegrityReport report = row.report().orElseThrow();
            report.damage().stream()
                    .limit(MOST_OBJECTS)
                    .forEach(damage -> series.put(
                            Tags.of(
                                    "database",
                                    id,
                                    "object",
                                    damage.object(),
                                    "effect",
                                    damage.effect().word()),
                            1));
            found.add(new Fault(
                    Kind.DAMAGE,
                    null,
                    id,
                    "database %s has a damaged object in object storage: %s%s"
                            .formatted(
                                    id,
                                    report.damage().getFirst().object(),
                                    report.damaged() > 1 ? ", and %d more".formatted(report.damaged() - 1) : ""),
                    "run 'spg99 db damage' to see its name, and then 'spg99 db repair'"));
        }
        objects.set(series);
        faults = List.copyOf(found);
        uncheckedSeconds = status.longestUnchecked().toSeconds();
    }

    List<Fault> faults() {
        return faults;
    }
}
