package io.spg99.compute.server;

import io.spg99.compute.role.ServerRoles;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.Recovery;
import io.spg99.compute.sql.Settled;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;

/**
 * What the last generation of each database on this node has completed, so that the next one need not repeat it. The
 * table is only in memory: without an entry a generation does everything, which is right after any recovery of the
 * platform. It is thread-safe.
 */
public final class CleanStops {

    /** An entry takes less than a kilobyte. The databases that have slept for longest lose theirs. */
    private static final int MOST_ENTRIES = 20_000;

    /**
     * The catalog has saved all logins of this version, and the database has no subscription.
     *
     * @param shared what the catalog said about the shared roles then
     */
    public record SavedLogins(String version, Instant at, ServerRoles.Agreement shared) {}

    /**
     * @param logins is empty if the next generation must send its logins at once
     * @param measured whether the database's size was reported
     */
    public record Completed(Settled settled, Optional<SavedLogins> logins, boolean measured) {}

    /** What the next generation must have in common with the last one. */
    private record Origin(
            TimelineId timeline, int generation, Lsn end, String databaseName, String roleName, int configuration) {

        static Origin of(GenerationSpec spec, int generation, Lsn end) {
            return new Origin(
                    spec.base().timeline(),
                    generation,
                    end,
                    spec.databaseName(),
                    spec.roleName(),
                    spec.wantedVersion());
        }
    }

    private record Entry(Origin origin, Completed completed) {}

    private final SequencedMap<String, Entry> entries = new LinkedHashMap<>();

    /** @param end the end of the generation's shutdown checkpoint */
    public synchronized void put(GenerationSpec spec, Lsn end, Completed completed) {
        entries.putLast(spec.databaseId(), new Entry(Origin.of(spec, spec.generation(), end), completed));
        if (entries.size() > MOST_ENTRIES) {
            entries.pollFirstEntry();
        }
    }

    /** Removes what the generations up to this one have left, so that a deleted database takes no memory. */
    synchronized void forget(String databaseId, int generation) {
        entries.computeIfPresent(databaseId, (_, entry) -> entry.origin().generation() <= generation ? null : entry);
    }

    /** Removes the database's entry, and returns it if this generation continues exactly where that one has ended. */
    public synchronized Optional<Completed> take(GenerationSpec spec, Recovery recovery) {
        Origin origin = Origin.of(spec, recovery.parent(), recovery.end());
        return Optional.ofNullable(entries.remove(spec.databaseId()))
                .filter(entry -> entry.origin().equals(origin) && spec.configured() == spec.wantedVersion())
                .map(Entry::completed);
    }
}
