package io.spg99.storage.history;

import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.agent.BuildEffect;
import io.spg99.storage.safekeeper.TimelineBase;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A timeline that a seal has made. Its first snapshot is published, and no Safekeeper knows it yet.
 *
 * @param cut the end of the last record of the source that it has
 * @param lastCommitAt the time of the source's latest commit before the cut; empty if that is not known
 * @param preparedTransactions the identifiers of the first 100 prepared transactions that it has kept
 * @param storedBytes what object storage holds of the new timeline alone
 * @param sharedBytes the size of the layers of other timelines that it uses
 * @param affectedIndexes after a major upgrade, the first 100 indexes that were not rebuilt although the new version
 *     treats recently assigned letters differently
 * @param effects what an upgrade or a change of build does to the database's objects
 */
public record Sealed(
        String image,
        TimelineBase base,
        Lsn cut,
        Optional<Instant> lastCommitAt,
        List<String> preparedTransactions,
        long storedBytes,
        long sharedBytes,
        List<String> affectedIndexes,
        List<BuildEffect> effects) {

    public Sealed {
        preparedTransactions = List.copyOf(preparedTransactions);
        affectedIndexes = List.copyOf(affectedIndexes);
        effects = List.copyOf(effects);
    }

    public Sealed(
            String image,
            TimelineBase base,
            Lsn cut,
            Optional<Instant> lastCommitAt,
            List<String> preparedTransactions,
            long storedBytes) {
        this(image, base, cut, lastCommitAt, preparedTransactions, storedBytes, 0, List.of(), List.of());
    }

    public Sealed withSharedBytes(long bytes) {
        return new Sealed(
                image, base, cut, lastCommitAt, preparedTransactions, storedBytes, bytes, affectedIndexes, effects);
    }

    public Sealed withAffectedIndexes(List<String> indexes) {
        return new Sealed(
                image, base, cut, lastCommitAt, preparedTransactions, storedBytes, sharedBytes, indexes, effects);
    }

    public Sealed withEffects(List<BuildEffect> found) {
        return new Sealed(
                image, base, cut, lastCommitAt, preparedTransactions, storedBytes, sharedBytes, affectedIndexes, found);
    }
}
