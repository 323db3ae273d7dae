package io.spg99.storage.history;

import io.spg99.postgres.wal.Lsn;
import java.time.Instant;
import java.util.Collection;
import java.util.stream.Collectors;

/** The refusal of a time that a wrong clock has made ambiguous. */
public final class AmbiguousTime {
    private AmbiguousTime() {}

    /** @param candidates the positions that the time can mean */
    public static String message(Instant time, Collection<Lsn> candidates) {
        String lsns = candidates.stream().sorted().distinct().map(Lsn::toString).collect(Collectors.joining(" or "));
        return "the time %s is ambiguous, because a clock was wrong; use an LSN instead: %s, or one that 'spg99 db history' lists. To choose, make a branch at each LSN and look at its data"
                .formatted(time, lsns);
    }
}
