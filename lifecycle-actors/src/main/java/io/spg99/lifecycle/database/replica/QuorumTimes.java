package io.spg99.lifecycle.database.replica;

import io.spg99.postgres.wal.Lsn;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Remembers when the quorum reached each position, so that one node's clock measures the lag of all replicas. */
public final class QuorumTimes {

    /** At ten positions a second, lags of more than half an hour count as half an hour. */
    private static final int MOST_POSITIONS = 18_000;

    private final NavigableMap<Lsn, Instant> reached = new TreeMap<>();
    private Lsn end = Lsn.ZERO;

    public void add(Lsn position, Instant now) {
        if (position.isAfter(end)) {
            end = position;
            reached.put(position, now);
            if (reached.size() > MOST_POSITIONS) {
                reached.pollFirstEntry();
            }
        }
    }

    Lsn end() {
        return end;
    }

    /** Returns for how long the quorum has had WAL beyond {@code position}. */
    public Duration lagOf(Lsn position, Instant now) {
        Map.Entry<Lsn, Instant> next = reached.higherEntry(position);
        return next == null || next.getValue().isAfter(now) ? Duration.ZERO : Duration.between(next.getValue(), now);
    }

    public void forgetUpTo(Lsn position) {
        reached.headMap(position, true).clear();
    }
}
