package io.spg99.storage.safekeeper;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;

/**
 * Divides the generation numbers into chunks of equal length. The first writer of a chunk begins a WAL segment, and the
 * archive then stores the terms before it. When the horizon has reached that segment, the Safekeepers drop those terms.
 */
public record LineageChunking(int generations) {

    public static final String SETTING = "spg99.lineage.chunk";
    public static final LineageChunking DEFAULT = new LineageChunking(500);

    private static final int LONGEST = (WalHistory.MAX_TERMS_IN_MESSAGE - WalHistory.MAX_TERMS_WITHOUT_SNAPSHOT) / 2;

    public static LineageChunking of(Config config) {
        int generations = config.getInt(SETTING);
        if (generations < 1 || generations > LONGEST) {
            throw new ConfigException.BadValue(
                    config.getValue(SETTING).origin(), SETTING, "use a number from 1 to " + LONGEST);
        }
        return new LineageChunking(generations);
    }

    /** Returns the lowest number in the chunk of that generation. */
    int startOf(int generation) {
        return generation - generation % generations;
    }

    /**
     * A Safekeeper has a file and a term for each generation of a segment, and can remove them only with the segment.
     * The creation does not count, because the first start after a restore would always pay for a segment.
     *
     * @param ofSegment the terms of the segment in which {@code generation} begins
     */
    public boolean isSegmentDue(WalHistory ofSegment, int generation) {
        int oldest = ofSegment.fromGeneration(TimelineBase.CREATION + 1).first().generation();
        return oldest > TimelineBase.CREATION && oldest < startOf(generation);
    }

    /** Drops the chunks that end before the horizon. The last term may be empty, so the one before it always stays. */
    public WalHistory cut(WalHistory lineage, Lsn horizon) {
        Lsn needed = Lsn.min(horizon, lineage.last().begin());
        return needed.isAfter(lineage.begin())
                ? lineage.fromGeneration(startOf(lineage.generationAt(needed.plus(-1))))
                : lineage;
    }
}
