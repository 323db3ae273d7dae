package io.spg99.compute.placement;

import java.util.Comparator;
import java.util.Optional;

/**
 * Where a node lies relative to the writer and the Database actor of a standby. A writer is lost when either of their
 * nodes is.
 */
record StandbySite(boolean hasWriter, boolean hasActor, boolean sharesZone) {

    /** The site that is least likely to be lost together with the writer comes first. */
    static final Comparator<StandbySite> SAFEST_FIRST = Comparator.comparing(StandbySite::hasWriter)
            .thenComparing(StandbySite::hasActor)
            .thenComparing(StandbySite::sharesZone);

    /** A node without a zone may be in any. */
    static boolean mayShareZone(Optional<String> one, Optional<String> other) {
        return one.isEmpty() || other.isEmpty() || one.equals(other);
    }
}
