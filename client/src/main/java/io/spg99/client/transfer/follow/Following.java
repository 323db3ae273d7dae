package io.spg99.client.transfer.follow;

import io.spg99.client.transfer.Endpoint;
import io.spg99.client.transfer.Platform;
import io.spg99.client.transfer.Progress;
import io.spg99.client.transfer.Sql;
import io.spg99.client.transfer.Target;
import io.spg99.client.transfer.TransferFailure;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Optional;

/**
 * What can be done with a database that follows its source: show the lag, cut over, or give up.
 *
 * <p>A cutover takes effect when it removes the import's mark. If it is interrupted before that, the next one follows
 * again and repeats every check. If it is interrupted later, the next one only cleans up.
 */
public final class Following {

    private final Platform platform;
    private final Platform.Database database;
    private final SourceObjects objects;
    private final Optional<Endpoint> given;
    private final Progress progress;

    /** @param given replaces the connection string that the subscription has, for this command's own connections */
    public Following(Platform platform, Optional<Endpoint> given, Progress progress) {
        this.platform = platform;
        this.database =
                platform.find().orElseThrow(() -> new TransferFailure("there is no database " + platform.name()));
        this.objects = SourceObjects.of(database.id());
        this.given = given;
        this.progress = progress;
    }

    /** Waits until the database has what the source has now, and returns the bytes of WAL that it then lags behind. */
    public long catchUp() {
        try (Target target = Target.open(platform);
                Subscription subscription = new Subscription(target.endpoint(), objects)) {
            Endpoint source = requireSource(subscription);
            Notes notes = subscription.notes();
            subscription.resume(notes);
            try (Link link = new Link(platform.name(), source, objects, notes, progress)) {
                link.requireSameSchema();
                link.await(link.slot().end(), Deadline.after(ChronoUnit.FOREVER.getDuration()));
                return link.slot().lag();
            }
        } catch (SQLException e) {
            throw TransferFailure.of("cannot read the lag of " + platform.name(), e);
        }
    }

    /** Returns when the database is open to applications. */
    public void cutOver(Duration limit) {
        try {
            if (database.status().isEmpty()) {
                finishCleanup();
            } else if (database.status().get().equals(Target.FOLLOWING)) {
                cutOverFollowing(Deadline.after(limit));
            } else {
                throw new TransferFailure("%s is not following a source: the status of its import is %s"
                        .formatted(platform.name(), database.status().get()));
            }
        } catch (SQLException e) {
            throw TransferFailure.of("the cutover was interrupted, and can be repeated", e);
        }
    }

    private void cutOverFollowing(Deadline deadline) throws SQLException {
        try (Target target = Target.open(platform);
                Subscription subscription = new Subscription(target.endpoint(), objects)) {
            Endpoint source = requireSource(subscription);
            Notes notes = subscription.notes();
            subscription.resume(notes);
            try (Link link = new Link(platform.name(), source, objects, notes, progress)) {
                Connection here = subscription.connection();
                QuietSource.State state = new QuietSource(link, here, notes.options(), deadline).await(progress);
                state.sequences().writeTo(here);
                warnOfLargeObjects(link.source(), here);
                subscription.pause(notes);
                target.finish();
                progress.say(String.format(
                        Locale.ROOT,
                        "%s has all %,d rows of %,d followed tables, and the values of %,d sequences. Nothing that is"
                                + " written to %s from now on arrives.",
                        platform.name(),
                        state.counts().rows(),
                        state.counts().tableCount(),
                        state.sequences().calls().size(),
                        source));
            }
            clean(subscription, source).ifPresent(progress::say);
        }
    }

    private void warnOfLargeObjects(Connection source, Connection target) throws SQLException {
        String count = "SELECT count(*) FROM pg_largeobject_metadata";
        long there = Sql.number(source, count);
        long here = Sql.number(target, count);
        if (there != here) {
            progress.say("warning: Large objects are not followed. The source has %d, and %s has %d."
                    .formatted(there, platform.name(), here));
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
            cleanIfKnown(subscription).ifPresent(progress::say);
        }
    }

    /** Marks the import as failed and cleans the source. Returns what the user must still do there, if anything. */
    public Optional<String> giveUp() {
        if (database.status().equals(Optional.of(Target.RUNNING))) {
            throw new TransferFailure("the import into %s is still copying: stop that command, which cleans the source"
                    .formatted(platform.name()));
        }
        try (Target target = Target.open(platform)) {
            target.fail("the import was given up");
            try (Subscription subscription = new Subscription(target.endpoint(), objects)) {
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
        return Optional.of(objects.howToRemove("the source"));
    }

    /** The subscription goes last, because a repeated command learns the source from it. */
    private Optional<String> clean(Subscription subscription, Endpoint source) throws SQLException {
        subscription.disable();
        Optional<String> remains = objects.remove(source);
        subscription.drop();
        return remains;
    }

    private Endpoint requireSource(Subscription subscription) throws SQLException {
        Endpoint stored = subscription
                .source()
                .orElseThrow(() -> new TransferFailure("%s has lost its subscription, so changes are missing: %s"
                        .formatted(platform.name(), Link.howToGiveUp(platform.name()))));
        return given.orElse(stored);
    }
}
