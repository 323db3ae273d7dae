package io.spg99.lifecycle.database.standby;

import io.spg99.compute.generation.GenerationEvent;
import io.spg99.lifecycle.database.replica.QuorumTimes;
import io.spg99.postgres.wal.Lsn;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * What a Database actor knows of one standby. The limits count checks, which come once a second. So neither a pause of
 * the actor nor a wrong clock ends a standby.
 */
final class StandbyProgress {

    /** A standby reports at least once a second. */
    static final int MOST_SILENT_CHECKS = 20;

    /** A new standby begins at the newest snapshot, so it is better than one that stays behind that. */
    static final int MOST_CHECKS_BEHIND = 30;

    /** Users hear of a start that takes more checks. */
    private static final int USUAL_CHECKS_TO_CATCH_UP = 60;

    /** A standby follows once its lag has been this small. */
    private static final Duration CAUGHT_UP = Duration.ofSeconds(1);

    private final int generation;
    private final Lsn began;
    private final QuorumTimes times = new QuorumTimes();

    private Lsn replayed = Lsn.ZERO;
    private boolean following;
    private boolean reported;
    private Optional<String> lackOfRoom = Optional.empty();

    /** The checks since the last change of {@link #following}, or since the standby last waited for memory. */
    private long checks;

    private int silentChecks;
    private int checksBehind;
    private int stalledChecks;

    /** @param began the quorum position at its start */
    StandbyProgress(int generation, Lsn began) {
        this.generation = generation;
        this.began = began;
    }

    int generation() {
        return generation;
    }

    boolean isFollowing() {
        return following;
    }

    /** Returns for how many checks it has been following. */
    long followedChecks() {
        return following ? checks : 0;
    }

    /** Returns the reason while the standby's node has no memory for it. */
    Optional<String> lackOfRoom() {
        return lackOfRoom;
    }

    /** Returns the reason while the standby takes unusually long to catch up. */
    Optional<String> slowStart() {
        return !following && checks > USUAL_CHECKS_TO_CATCH_UP
                ? Optional.of("it started more than " + USUAL_CHECKS_TO_CATCH_UP + " s ago, and has not caught up")
                : Optional.empty();
    }

    Optional<Duration> lag(Instant now) {
        return following ? Optional.of(times.lagOf(replayed, now)) : Optional.empty();
    }

    void onQuorum(Lsn end, Instant now) {
        times.add(end, now);
    }

    void onAwaitsRoom(String reason) {
        lackOfRoom = Optional.of(reason);
        checks = 0;
    }

    void onFollowed(GenerationEvent.Followed followed, Instant now) {
        reported = true;
        silentChecks = 0;
        lackOfRoom = Optional.empty();
        times.add(followed.received(), now);
        if (followed.replayed().isAfter(replayed)) {
            replayed = followed.replayed();
            stalledChecks = 0;
            times.forgetUpTo(replayed);
        }
        if (!following
                && !replayed.isBefore(began)
                && times.lagOf(replayed, now).compareTo(CAUGHT_UP) <= 0) {
            following = true;
            checks = 0;
        }
    }

    /** Returns why the standby must be replaced, if it must. */
    Optional<String> check(Lsn snapshot, Duration prepareLimit, Instant now) {
        boolean replays = !replayed.equals(Lsn.ZERO);
        checks++;
        silentChecks = reported ? silentChecks + 1 : 0;
        checksBehind = replays && replayed.isBefore(snapshot) ? checksBehind + 1 : 0;
        stalledChecks = replays && times.lagOf(replayed, now).isPositive() ? stalledChecks + 1 : 0;
        // A standby that waits for memory says so twice a second.
        lackOfRoom = lackOfRoom.filter(reason -> checks <= 2);
        if (silentChecks > MOST_SILENT_CHECKS) {
            return Optional.of("it has not reported for " + MOST_SILENT_CHECKS + " s");
        }
        if (checksBehind > MOST_CHECKS_BEHIND) {
            return Optional.of("it has been behind the newest snapshot for " + MOST_CHECKS_BEHIND + " s");
        }
        if (stalledChecks > MOST_CHECKS_BEHIND) {
            return Optional.of("it has replayed nothing for " + MOST_CHECKS_BEHIND + " s");
        }
        return !following && checks > prepareLimit.toSeconds()
                ? Optional.of("it has not caught up within " + prepareLimit)
                : Optional.empty();
    }
}
