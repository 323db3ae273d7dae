package io.spg99.snapshot.backup;

import io.spg99.base.time.ClusterClock;
import io.spg99.base.time.DeletionTime;
import io.spg99.storage.object.ListedObject;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The beginning of a pass by two clocks. If they disagree, the delay of a deletion begins at the later time and ends by
 * the earlier one, so one wrong clock does not shorten it.
 *
 * @param own by this machine's clock
 * @param ofSource when the source stored the end of the catalog's WAL
 */
record PassTime(Instant own, Instant ofSource) {

    /** An idle catalog commits every five minutes. */
    private static final Duration LONGEST_SILENCE = Duration.ofMinutes(10);

    /** Reads the source's time. Blocks. */
    static PassTime read(CopyPass.Source source, Instant own) throws IOException {
        String prefix = TimelineCopy.prefix(source.catalog().timeline());
        List<ListedObject> tails = source.objects().describe(prefix + "tail/");
        List<ListedObject> wal = tails.isEmpty() ? source.objects().describe(prefix + "wal/") : tails;
        return new PassTime(
                own,
                wal.stream()
                        .max(Comparator.comparing(ListedObject::key))
                        .map(ListedObject::modifiedAt)
                        .orElse(own));
    }

    /** Returns the time at which the pass notes what the source has given up. */
    Instant forNotes() {
        return ClusterClock.isAhead(ofSource, own) ? ofSource : own;
    }

    /**
     * Returns the clock by which deletions are due. Without a delay, none can be early.
     *
     * @param noted the platform's gaps, which are the only sign of an error that both clocks have
     */
    Clock forDeletions(CopyPass.Settings settings, Optional<DeletionTime> noted) {
        Duration delay = settings.delay();
        Instant earlier = own.isAfter(ofSource.plus(LONGEST_SILENCE)) ? ofSource : own;
        Instant certain =
                noted.map(time -> time.at(earlier).ago(delay).plus(delay)).orElse(earlier);
        return Clock.offset(settings.clock(), Duration.between(own, delay.isZero() ? forNotes() : certain));
    }
}
