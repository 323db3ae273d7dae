package io.spg99.nodes.safekeeper.log;

import io.spg99.storage.safekeeper.LineageChunking;
import io.spg99.storage.wal.Lsn;
import io.spg99.storage.wal.WalHistory;

/** Says where a Safekeeper cuts its lineages. */
public record LineageCuts(LineageChunking chunking, Consent consent) {

    public static final LineageCuts NEVER = new LineageCuts(LineageChunking.DEFAULT, urgent -> false);

    /** A node of format 11 cannot work with a cut lineage, so the cluster must agree to the first cut. */
    @FunctionalInterface
    public interface Consent {

        /**
         * Must not block, and is asked again after a refusal.
         *
         * @param urgent the lineage is about to exceed the bound of a message, or is cut already
         */
        boolean isGiven(boolean urgent);
    }

    /**
     * Returns the cuts that cannot wait until the horizon moves. The archive of an older release has no chunks, and gets
     * them only from a generation that still has all terms. It asks for the consent all the same, which takes a while.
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
