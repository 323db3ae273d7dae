package io.spg99.storage.safekeeper;

import io.spg99.storage.StorageMessage;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;

/**
 * The status of a Safekeeper's data directory, sent every few seconds to the {@link #LISTENERS}.
 *
 * @param store the directory's own name, eight hexadecimal digits
 * @param name the name in its replies, or the plain Safekeeper ID while it does not hold that ID
 * @param waits why it is not serving; empty if it is
 * @param known the number of timelines that both others have
 * @param lacking in how many of them it has no vote yet; -1 while that is unknown
 * @param whole true if it has had all timelines at some time
 */
public record StoreReport(String store, SafekeeperId name, String waits, int known, int lacking, boolean whole)
        implements StorageMessage {

    public static final ServiceKey<StoreReport> LISTENERS =
            ServiceKey.create(StoreReport.class, "spg99-safekeeper-reports");

    /** Returns a line for operators; empty if there is nothing to report. */
    public String news() {
        if (!waits.isEmpty()) {
            return name.seat() + " waits: " + waits;
        }
        if (!whole || lacking > 0) {
            return lacking < 0
                    ? name.seat() + " is copying databases from the other Safekeepers"
                    : "%s is copying databases from the other Safekeepers: %d of %d databases left"
                            .formatted(name.seat(), lacking, known);
        }
        return "";
    }
}
