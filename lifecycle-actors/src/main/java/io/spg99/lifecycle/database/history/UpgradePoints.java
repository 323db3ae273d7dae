package io.spg99.lifecycle.database.history;

import io.spg99.base.time.DeletionTime;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.timeline.SealPlans;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.RestorePoint;
import io.spg99.lifecycle.model.StoredBase;
import io.spg99.postgres.PostgresMajor;
import io.spg99.postgres.wal.Lsn;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;

/** The restore points with which a database can go back to the version that it had before an upgrade. */
final class UpgradePoints {

    private UpgradePoints() {}

    /** Returns a name that no point of the database has. */
    static String freeName(Existing database, PostgresMajor to, DeletionTime time) {
        String plain = "before_upgrade_to_" + to;
        String name = plain;
        for (int number = 2; database.timelines().point(name, time).isPresent(); number++) {
            name = plain + "_" + number;
        }
        return name;
    }

    /** Returns the point at the end of the current timeline. No history is deleted until it is sealed. */
    static RestorePoint atEnd(Existing database, String name, Lsn end, Instant now) {
        DatabaseSpec spec = database.spec();
        LocatedMoment last = new LocatedMoment(
                spec.databaseId(),
                spec.name(),
                StoredBase.of(database.made()),
                end,
                Optional.empty(),
                Optional.empty());
        return new RestorePoint(
                name,
                SealPlans.id(UUID.randomUUID()).value(),
                last,
                now,
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    static boolean includes(Existing database, RestorePoint point) {
        return database.timelines().former().stream()
                // A user can give the name to a later point.
                .filter(former -> !point.createdAt().isAfter(former.until()))
                .flatMap(former -> former.replacement().upgrade().stream())
                .anyMatch(upgrade -> upgrade.restorePoint().equals(point.name()));
    }
}
