package io.spg99.client.transfer.follow;

import io.spg99.client.io.Progress;
import io.spg99.client.postgres.Endpoint;
import io.spg99.client.postgres.TransferFailure;
import io.spg99.client.transfer.ImportPlatform;
import io.spg99.client.transfer.TransferTarget;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The operations on a database that follows its source: show the lag, compare, cut over, or give up.
 *
 * <p>A cutover takes effect when it removes the import's mark. If it is interrupted before that, the next one follows
 * again and repeats every check. If it is interrupted later, the next one only cleans up.
 */
public final class Following {

    private final ImportPlatform platform;
    private final ImportPlatform.Database database;
    private final SourceObjects objects;
    private final Optional<Endpoint> given;
    private final Map<String, String> environment;
    private final Progress progress;

    private interface Work<T> {
        T run(TransferTarget target, Subscription subscription, SourceLink link, ImportNotes notes) throws SQLException;
    }

    /**
     * @param given replaces the connection string that the subscription has, for this command's own connections
     * @param environment in which PostgreSQL's programs are found
     */
    public Following(
            ImportPlatform platform, Optional<Endpoint> given, Map<String, String> environment, Progress progress) {
        this.environment = environment;
        this.platform = platform;
        this.database =
                platform.find().orElseThrow(() -> new TransferFailure("there is no database " + platform.name()));
        this.objects = SourceObjects.of(database.id());
        this.given = given;
        this.progress = progress;
    }

    /** Waits until the database has what the source has now, and returns the bytes of WAL that it then lags behind. */
    public long catchUp() {
        try {
            return whileFollowing((target, subscription, link, notes) -> {
                link.requireSameSchema();
                link.await(link.slot().end(), FollowDeadline.never());
                return link.slot().lag();
            });
        } catch (SQLException e) {
            throw TransferFailure.of("cannot read the lag of " + platform.name(), e);
        }
    }

    /**
     * Fails if a cutover would, or if a table cannot be compared. Returns the number of tables. The source may be in
     * use.
     */
    public long compare() {
        if (!database.status().equals(Optional.of(TransferTarget.FOLLOWING))) {
            throw new TransferFailure(platform.name() + " is not following a source");
        }
        try {
            return whileFollowing((target, subscription, link, notes) ->
                    new Cutover(target, subscription, link, notes, progress).check());
        } catch (SQLException e) {
            throw TransferFailure.of("cannot compare " + platform.name() + " with its source", e);
        }
    }

    /**
     * Returns when the database is open to applications, and the source is read-only.
     *
     * @param ignoredRoles those whose clients may stay connected to the source
     */
    public void cutOver(Duration limit, List<String> ignoredRoles) {
        try {
            if (database.status().isEmpty()) {
                finishCleanup();
            } else if (database.status().get().equals(TransferTarget.FOLLOWING)) {
                whileFollowing((target, subscription, link, notes) -> {
                            new Cutover(target, subscription, link, notes, progress).run(limit, ignoredRoles);
                            platform.turnOnJobs(progress);
                            return clean(subscription, link.endpoint());
                        })
                        .ifPresent(progress::say);
            } else {
                throw new TransferFailure("%s is not following a source: the status of its import is %s"
                        .formatted(platform.name(), database.status().get()));
            }
        } catch (SQLException e) {
            throw TransferFailure.of("the cutover was interrupted, and can be repeated", e);
        }
    }

    private <T> T whileFollowing(Work<T> work) throws SQLException {
        try (TransferTarget target = TransferTarget.open(platform);
                Subscription subscription = new Subscription(target.endpoint(), objects)) {
            Endpoint stored = requireSource(subscription);
            Endpoint source = given.orElse(stored);
            ImportNotes notes = subscription.notes();
            subscription.resume(notes);
            try (SourceLink link =
                    new SourceLink(platform.name(), source, subscription.objects(), notes, environment, progress)) {
                // This password has just worked. The address stays, because the platform may need another than this
                // machine.
                if (source.user().equals(stored.user())
                        && source.password().isPresent()
                        && !source.password().equals(stored.password())) {
                    subscription.connectTo(
                            stored.with("password", source.password().get()));
                }
                return work.run(target, subscription, link, notes);
            }
        }
    }

    private void finishCleanup() throws SQLException {
        try (Subscription subscription = new Subscription(platform.endpoint(), objects)) {
            if (!subscription.exists()) {
                throw new TransferFailure(("%1$s is not following a source. If its cutover is complete,"
                                + " 'spg99 dsn %1$s' prints the connection string")
                        .formatted(platform.name()));
            }
            progress.say("The cutover has taken effect already, so only its cleanup remains.");
            platform.turnOnJobs(progress);
            cleanIfKnown(subscription).ifPresent(progress::say);
        }
    }

    /** Marks the import as failed and cleans the source. Returns what the user must still do there, if anything. */
    public Optional<String> giveUp() {
        if (database.status().equals(Optional.of(TransferTarget.RUNNING))) {
            throw new TransferFailure("the import into %s is still copying: stop that command, which cleans the source"
                    .formatted(platform.name()));
        }
        try (TransferTarget target = TransferTarget.open(platform)) {
            target.fail("the import was given up");
            try (Subscription subscription = new Subscription(target.endpoint(), objects)) {
                (given.isPresent() ? given : subscription.source())
                        .flatMap(source -> new ReadOnlySource(source, subscription.objects()).tryToUndo())
                        .ifPresent(progress::say);
                return cleanIfKnown(subscription);
            } catch (SQLException | TransferFailure e) {
                return Optional.of(
                        "%s cannot be read. %s".formatted(platform.name(), objects.howToRemove("the source")));
            }
        }
    }

    private Optional<String> cleanIfKnown(Subscription subscription) throws SQLException {
        Optional<Endpoint> source = given.isPresent() ? given : subscription.source();
        if (source.isPresent()) {
            return clean(subscription, source.get());
        }
        subscription.drop();
        return Optional.of(subscription.objects().howToRemove("the source"));
    }

    /** The subscription goes last, because a repeated command learns the source from it. */
    private Optional<String> clean(Subscription subscription, Endpoint source) throws SQLException {
        subscription.disable();
        Optional<String> remains = subscription.objects().remove(source);
        subscription.drop();
        return remains;
    }

    private Endpoint requireSource(Subscription subscription) throws SQLException {
        return subscription
                .source()
                .orElseThrow(() -> new TransferFailure("%s has lost its subscription, so changes are missing: %s"
                        .formatted(platform.name(), SourceLink.howToGiveUp(platform.name()))));
    }
}
