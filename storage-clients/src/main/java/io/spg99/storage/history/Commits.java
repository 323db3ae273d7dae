package io.spg99.storage.history;

import io.spg99.postgres.wal.Lsn;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * What the archive of a timeline says about its commits.
 *
 * @param end where the archive ends
 * @param lastCommitAt the time of the latest commit; empty if there was none, or it is not known
 * @param notable the newest first
 * @param setBackTo the earliest time to which the commit times go back; empty if they are in order
 */
public record Commits(
        Lsn end, Optional<Instant> lastCommitAt, List<NotableCommit> notable, Optional<Instant> setBackTo) {

    public Commits {
        notable = List.copyOf(notable);
    }
}
