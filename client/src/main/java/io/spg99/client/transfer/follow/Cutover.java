package io.spg99.client.transfer.follow;

import io.spg99.client.transfer.Finding;
import io.spg99.client.transfer.Progress;
import io.spg99.client.transfer.RolesAndSettings;
import io.spg99.client.transfer.Sql;
import io.spg99.client.transfer.Table;
import io.spg99.client.transfer.Target;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** The comparisons of a cutover, and what it then writes to the new database before that opens. */
final class Cutover {

    private final Target target;
    private final Subscription subscription;
    private final Link link;
    private final Progress progress;
    private final List<Table> tables;
    private Notes notes;

    Cutover(Target target, Subscription subscription, Link link, Notes notes, Progress progress) throws SQLException {
        this.target = target;
        this.subscription = subscription;
        this.link = link;
        this.notes = notes;
        this.progress = progress;
        this.tables =
                link.publishedTables(Sql.number(subscription.connection(), "SELECT count(*) FROM pg_subscription_rel"));
    }

    /** Compares the schema and the contents while the source is in use, and returns the number of tables. */
    long compareInUse() throws SQLException {
        link.requireSameSchema();
        Map<String, String> storage = link.storage();
        link.requireEqual(new LiveComparison(link, target, subscription.connection()).differences(tables, progress));
        link.requireEqual(link.differences(subscription.connection(), List.of()));
        changes(link.rolesAndSettings());
        // The pause then need not compare a table that VACUUM FULL has rewritten.
        remember(notes.baseline().withStorage(storage));
        return tables.stream().map(Table::root).distinct().count();
    }

    /** Returns when the database is open to applications. The limit does not count the comparison before the pause. */
    void run(Duration limit) throws SQLException {
        Connection here = subscription.connection();
        if (new QuietSource(link, here, Deadline.after(limit)).isInUse()) {
            compareInUse();
        }
        QuietSource.State state = new QuietSource(link, here, Deadline.after(limit)).await(tables, notes, progress);
        update(state.rolesAndSettings());
        state.sequences().writeTo(here);
        subscription.pause(notes, state.rolesAndSettings().roles().ownerInheritance());
        target.finish();
        progress.say(String.format(
                Locale.ROOT,
                "%s has all changes of %,d followed tables, and the values of %,d sequences. Nothing that is written to"
                        + " %s from now on arrives.",
                target.name(),
                tables.stream().map(Table::root).distinct().count(),
                state.sequences().calls().size(),
                link.endpoint()));
    }

    private List<String> changes(RolesAndSettings now) throws SQLException {
        Map<String, String> known = notes.baseline().rolesAndSettings();
        return now.changesSince(
                known.isEmpty() ? RolesAndSettings.unknownHashes(subscription.connection()) : known,
                Link.howToGiveUp(target.name()));
    }

    private void update(RolesAndSettings now) throws SQLException {
        List<String> changes = changes(now);
        if (changes.isEmpty()) {
            return;
        }
        // If this cutover is interrupted, the next one writes these parts again, whatever the source then has.
        Map<String, String> unknown = new HashMap<>(now.hashes());
        changes.forEach(part -> unknown.put(part, ""));
        remember(notes.baseline().withRolesAndSettings(unknown));
        now.update(target, changes, progress);
        progress.say("These have been brought up to date with the source: " + Finding.some(changes) + ".");
    }

    private void remember(Baseline baseline) throws SQLException {
        if (!baseline.equals(notes.baseline())) {
            notes = notes.with(baseline);
            subscription.store(notes);
        }
    }
}
