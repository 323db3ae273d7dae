package io.spg99.control.cluster;

import io.spg99.base.message.MessageBounds;
import io.spg99.catalog.sql.RowPage;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.history.TimelineOwner;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * Port: the timelines in the bucket that no database uses. A recovery leaves them, because the catalog in the bucket
 * ends a few seconds before the loss. A stage fails with {@link Refused} if the user can do something about it.
 */
public interface UnknownTimelines {

    /** Messages name this route, which lists the timelines. */
    String LISTING = "GET /v2/timelines/unknown";

    /** Returns the first ones in the order of their ids, and the number of all. */
    CompletionStage<RowPage<Timeline>> list();

    /** Returns what a database is created from to get all commits of this timeline. */
    CompletionStage<LocatedMoment> locate(TimelineId id);

    /** Deletes its objects, except for the layers that other timelines share. Returns what it was. */
    CompletionStage<Timeline> delete(TimelineId id);

    /** Ends the uploads for these timelines, whose databases are purged, and lists the bucket for their objects. */
    CompletionStage<Leftovers> leftOf(List<TimelineId> deleted);

    /**
     * What the bucket still has of deleted timelines.
     *
     * @param unfinished how many of them have objects that no other database uses, or can still get one
     * @param users the databases that use blocks of the others
     * @param deferredUntil present if a recovery delays the deletion
     */
    record Leftovers(int unfinished, List<TimelineOwner> users, Optional<Instant> deferredUntil) {

        /** This many fit into a message between nodes. */
        public static final int MOST_USERS = 100;

        public static final Leftovers NONE = new Leftovers(0, List.of(), Optional.empty());

        public Leftovers and(Leftovers other) {
            return new Leftovers(
                    unfinished + other.unfinished,
                    Stream.concat(users.stream(), other.users.stream())
                            .distinct()
                            .limit(MOST_USERS)
                            .toList(),
                    deferredUntil.or(other::deferredUntil));
        }
    }

    /**
     * @param owner only the timeline of a branch, a restore or a recovery records its database
     * @param source the end of its WAL; empty if it cannot be adopted
     * @param problem why it cannot be adopted
     */
    record Timeline(
            TimelineId id,
            Optional<TimelineOwner> owner,
            long storedBytes,
            Optional<LocatedMoment> source,
            Optional<String> problem) {

        /** One message between nodes describes all listed timelines. */
        private static final int PROBLEM_BYTES = 1000;

        public Timeline {
            problem = problem.map(text -> MessageBounds.text(text, PROBLEM_BYTES));
        }
    }

    /** A refusal, whose message goes to the user. */
    final class Refused extends RuntimeException {

        public enum Kind {
            NOT_FOUND,
            CONFLICT,
            UNAVAILABLE
        }

        private final Kind kind;

        public Refused(Kind kind, String message) {
            super(message);
            this.kind = kind;
        }

        public Kind kind() {
            return kind;
        }
    }
}
