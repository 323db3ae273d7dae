package io.spg99.operations.health;

import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.util.List;
import java.util.Map;

/** A gauge whose series come and go. A series that stays is never registered again, so no scrape misses it. */
final class LabelledGauges {

    private final MultiGauge gauges;
    private volatile Map<Tags, ? extends Number> values = Map.of();

    LabelledGauges(MultiGauge gauges) {
        this.gauges = gauges;
    }

    void set(Map<Tags, ? extends Number> next) {
        values = next;
        List<MultiGauge.Row<?>> rows = next.keySet().stream()
                .<MultiGauge.Row<?>>map(tags -> MultiGauge.Row.of(tags, () -> value(tags)))
                .toList();
        gauges.register(rows);
    }

    private Number value(Tags tags) {
        Number value = values.get(tags);
        return value == null ? Double.NaN : value;
    }
}
