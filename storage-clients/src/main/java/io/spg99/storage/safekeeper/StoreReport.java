package io.spg99.storage.safekeeper;

import io.spg99.storage.StorageMessage;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;

/**
 * How a Safekeeper's store is, told every few seconds to whoever listens under {@link #LISTENERS}.
 *
 * @param store   its own name, eight hexadecimal digits
 * @param name    under which it answers, or its seat's while it has none
 * @param waits   why it does not do its work; empty if it does
 * @param known   timelines that both others have
 * @param lacking how many of them it has no vote in yet; -1 while that is not known
 * @param whole   it had everything at one time
 */
public record StoreReport(String store, SafekeeperId name, String waits, int known, int lacking, boolean whole)
        implements StorageMessage {

    public static final ServiceKey<StoreReport> LISTENERS =
            ServiceKey.create(StoreReport.class, "spg99-safekeeper-reports");

    /** For operators; empty if there is nothing to be said. */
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
