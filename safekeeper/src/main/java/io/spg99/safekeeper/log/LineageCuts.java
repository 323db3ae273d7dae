package io.spg99.safekeeper.log;

import com.typesafe.config.Config;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.safekeeper.LineageChunking;

/** Says where a Safekeeper cuts its lineages. */
public record LineageCuts(LineageChunking chunking, Consent consent) {

    /** Allows a cut. Only tests and simulations refuse one, to act like a Safekeeper of an earlier release. */
    @FunctionalInterface
    public interface Consent {

        /**
         * Must not block, and is asked again after a refusal.
         *
         * @param urgent the lineage is about to exceed the bound of a message, or is cut already
         */
        boolean isGiven(boolean urgent);
    }

    public static LineageCuts of(Config config) {
        return new LineageCuts(LineageChunking.of(config), urgent -> true);
    }

    /**
     * Returns the cuts that cannot wait until the horizon moves. The archive of an older release has no chunks, and gets
     * them only from a generation that still has all terms.
     */
    public LineageCuts onlyUrgent() {
        return new LineageCuts(chunking, urgent -> consent.isGiven(urgent) && urgent);
    }

    WalHistory apply(WalHistory lineage, Lsn horizon) {
        WalHistory kept = chunking.cut(lineage, horizon);
        boolean urgent = lineage.isCut() || lineage.terms().size() > WalHistory.MAX_TERMS_WITHOUT_SNAPSHOT;
        return kept.terms().size() < lineage.terms().size() && (consent.isGiven(urgent) || lineage.isCut())
                ? kept
                : lineage;
    }
}
