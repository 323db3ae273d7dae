package io.spg99.client.transfer.follow;

import io.spg99.client.transfer.Finding;
import io.spg99.client.transfer.Progress;
import io.spg99.client.transfer.RolesAndSettings;
import io.spg99.client.transfer.Sql;
import io.spg99.client.transfer.Table;
import io.spg99.client.transfer.Target;
import io.spg99.client.transfer.TransferFailure;
import io.spg99.settings.Plural;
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
    long check() throws SQLException {
        List<String> undecided = compareInUse();
        notFollowed().forEach(progress::say);
        if (!undecided.isEmpty()) {
            throw new TransferFailure(
                    ("too many rows of %s were being written to compare them, and all other tables are"
                                    + " equal. Repeat the check when fewer rows change, or let the cutover compare them in its pause")
                            .formatted(Finding.some(undecided)));
        }
        return tables.stream().map(Table::root).distinct().count();
    }

    /** Returns the names of the tables that were written too much to be compared. */
    private List<String> compareInUse() throws SQLException {
        link.requireSameSchema();
        Map<String, String> storage = new HashMap<>(link.storage());
        LiveComparison.Result result =
                new LiveComparison(link, target, subscription.connection()).run(tables, progress);
        link.requireEqual(result.different());
        link.requireEqual(link.differences(subscription.connection(), List.of()));
        changes(link.rolesAndSettings());
        // The pause compares each table that the baseline lacks, and none that VACUUM FULL has rewritten before now.
        result.undecided().forEach(table -> storage.remove(table.name()));
        remember(notes.baseline().withStorage(storage));
        return result.undecided().stream().map(Table::root).distinct().sorted().toList();
    }

    /** Returns the warnings about rows that are as old as the first copy, which may have been made weeks ago. */
    private List<String> notFollowed() throws SQLException {
        return NotFollowed.atCutover(link.source(), subscription.connection(), notes.options()).stream()
                .map(Finding::line)
                .toList();
    }

    /** Returns when the database is open to applications. The limit does not count the comparison before the pause. */
    void run(Duration limit) throws SQLException {
        Connection here = subscription.connection();
        if (new QuietSource(link, here, Deadline.after(limit)).isInUse()) {
            List<String> undecided = compareInUse();
            if (!undecided.isEmpty()) {
                progress.say("These tables are written too much to be compared now, so the pause will compare them: "
                        + Finding.some(undecided) + ".");
            }
        }
        List<String> warnings = notFollowed();
        QuietSource.State state = new QuietSource(link, here, Deadline.after(limit)).await(tables, notes, progress);
        update(state.rolesAndSettings());
        state.sequences().writeTo(here);
        subscription.pause(notes, state.rolesAndSettings().roles().ownerInheritance());
        // A cutover that is repeated after this step only cleans up, so the warnings come before it.
        warnings.forEach(progress::say);
        target.finish();
        progress.say(String.format(
                Locale.ROOT,
                "%s has all changes of %s, and the values of %s. Nothing that is written to"
                        + " %s from now on arrives.",
                target.name(),
                Plural.of(tables.stream().map(Table::root).distinct().count(), "followed table"),
                Plural.of(state.sequences().calls().size(), "sequence"),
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
