package io.spg99.lifecycle.database.message;

import io.spg99.storage.quorum.QuorumEvent;
import io.spg99.storage.safekeeper.TimelineBase;
import java.time.Instant;
import java.util.Optional;

/**
 * WAL that is to be archived.
 *
 * @param seenAt when the actor learned of this position
 * @param completeAt it has every commit that was acknowledged before this time. It is empty for a position that
 *     the quorum reported by itself, because the writer may have acknowledged later commits by then.
 * @param callers the number of the last caller for which it is enough
 * @param promised if not 0, the generation whose promises prove that {@code generation} has no further WAL
 */
public record WalToArchive(
        TimelineBase base,
        QuorumEvent.Advanced wal,
        Instant seenAt,
        Optional<Instant> completeAt,
        long callers,
        int promised) {}
