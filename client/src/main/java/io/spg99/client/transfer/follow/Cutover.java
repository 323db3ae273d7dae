package io.spg99.client.transfer.follow;

import io.spg99.client.io.Progress;
import io.spg99.client.postgres.AtExit;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.postgres.TransferFailure;
import io.spg99.client.transfer.ImportFinding;
import io.spg99.client.transfer.Roles;
import io.spg99.client.transfer.Table;
import io.spg99.client.transfer.TransferTarget;
import io.spg99.client.transfer.server.RolesAndSettings;
import io.spg99.settings.Plural;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** The comparisons of a cutover, and what it then writes to the new database before that opens. */
final class Cutover {

    private final TransferTarget target;
    private final Subscription subscription;
    private final SourceLink link;
    private final Progress progress;
    private final List<Table> tables;
    private ImportNotes notes;

    Cutover(TransferTarget target, Subscription subscription, SourceLink link, ImportNotes notes, Progress progress)
            throws SQLException {
        this.target = target;
        this.subscription = subscription;
        this.link = link;
        this.notes = notes;
        this.progress = progress;
        this.tables = link.publishedTables(
                SmallQueries.number(subscription.connection(), "SELECT count(*) FROM pg_subscription_rel"));
    }

    /** Compares the schema and the contents while the source is in use, and returns the number of tables. */
    long check() throws SQLException {
        List<String> undecided = compareInUse();
        ReadOnlySource.obstacle(link.source()).ifPresent(progress::say);
        if (!undecided.isEmpty()) {
            throw new TransferFailure(
                    ("too many rows of %s were being written to compare them, and all other tables are"
                                    + " equal. Repeat the check when fewer rows change, or let the cutover compare them in its pause")
                            .formatted(ImportFinding.some(undecided)));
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

    /**
     * Returns when the database is open to applications.
     *
     * @param limit does not count the comparison before the pause
     * @param ignoredRoles those whose clients may stay connected to the source
     */
    void run(Duration limit, List<String> ignoredRoles) throws SQLException {
        Optional<String> obstacle = ReadOnlySource.obstacle(link.source());
        if (obstacle.isPresent()) {
            throw new TransferFailure(
                    "there is no cutover, because later writes to the source would be lost. " + obstacle.get());
        }
        Connection here = subscription.connection();
        if (new QuietSource(link, here, FollowDeadline.after(limit), ignoredRoles).isInUse()) {
            List<String> undecided = compareInUse();
            if (!undecided.isEmpty()) {
                progress.say("These tables are written too much to be compared now, so the pause will compare them: "
                        + ImportFinding.some(undecided) + ".");
            }
        }
        int sequences = completeOrReopen(new QuietSource(link, here, FollowDeadline.after(limit), ignoredRoles));
        // If this call fails, it may still have taken effect, so the source stays read-only.
        target.finish();
        progress.say(String.format(
                Locale.ROOT,
                "%s has all changes of %s, and the values of %s. %s is read-only. This would undo that: %s",
                target.name(),
                Plural.of(tables.stream().map(Table::root).distinct().count(), "followed table"),
                Plural.of(sequences, "sequence"),
                link.endpoint(),
                link.readOnly().undoing()));
    }

    /** Returns the number of sequences. After a failure, the application can go on at the source. */
    private int completeOrReopen(QuietSource quiet) throws SQLException {
        Runnable reopen = () -> link.readOnly().tryToUndo().ifPresent(progress::say);
        AtExit interrupted = new AtExit(reopen);
        try (interrupted) {
            return complete(quiet);
        } catch (SQLException | RuntimeException e) {
            reopen.run();
            followAgain();
            throw e;
        }
    }

    /** A slot that nobody reads would fill the source's disk. The failure may have left the usual session unusable. */
    private void followAgain() {
        try (Subscription own = new Subscription(target.endpoint(), link.objects())) {
            own.resume(notes);
        } catch (SQLException | TransferFailure _) {
            progress.say(target.name() + " may have stopped following. The next cutover lets it follow again.");
        }
    }

    /** Writes all that replication does not carry, and stops following. */
    private int complete(QuietSource quiet) throws SQLException {
        QuietSource.State state = quiet.await(tables, notes, progress);
        Connection here = subscription.connection();
        Roles roles = state.rolesAndSettings().roles();
        update(state.rolesAndSettings());
        List<String> renewed = new ArrayList<>(new UnfollowedRows(link.source(), here, notes.options()).renew());
        state.sequences().writeTo(here);
        renewed.addAll(
                new StaleViews(link, target.endpoint(), subscription, notes, roles.ownerInheritance()).refresh());
        if (!renewed.isEmpty()) {
            progress.say("These tables and materialized views have been renewed: " + ImportFinding.some(renewed) + ".");
        }
        quiet.requireNoNewClients();
        subscription.pause(notes, roles.ownerInheritance());
        // The triggers that adapt a job to this database were suspended until here.
        JobRenewal.run(link, target, here, notes.options(), roles, progress);
        return state.sequences().calls().size();
    }

    private List<String> changes(RolesAndSettings now) throws SQLException {
        Map<String, String> known = notes.baseline().rolesAndSettings();
        return now.changesSince(
                known.isEmpty() ? RolesAndSettings.unknownHashes(subscription.connection()) : known,
                SourceLink.howToGiveUp(target.name()));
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
        progress.say("These have been brought up to date with the source: " + ImportFinding.some(changes) + ".");
    }

    private void remember(SourceBaseline baseline) throws SQLException {
        if (!baseline.equals(notes.baseline())) {
            notes = notes.with(baseline);
            subscription.store(notes);
        }
    }
}
