package io.spg99.lifecycle.model;

import io.spg99.settings.PointSchedule;
import java.time.Instant;
import java.util.Collections;
import java.util.List;

/**
 * Says that a database's schedule needs another restore point, unless the database turns out to be unchanged. The journal
 * stores it.
 *
 * @param changedAt from this time on, the database may differ from its newest scheduled point
 * @param periodEnd the first end of a period for which no point stands yet
 */
public record DuePoint(Instant changedAt, Instant periodEnd) {

    public static DuePoint after(Instant changedAt, PointSchedule schedule) {
        return new DuePoint(changedAt, schedule.firstEndAfter(changedAt));
    }

    /** A new schedule needs no point for a period that ended before it was set, unless a point was due then. */
    public DuePoint under(PointSchedule schedule, Instant now) {
        return new DuePoint(changedAt, schedule.firstEndAfter(Collections.min(List.of(periodEnd.minusNanos(1), now))));
    }
}
