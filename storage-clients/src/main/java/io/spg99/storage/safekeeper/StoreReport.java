package io.spg99.storage.safekeeper;

import io.spg99.base.actor.WireNames;
import io.spg99.base.message.MessageBounds;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.storage.StorageMessage;
import java.util.Optional;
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
 * @param room empty if it is not known
 */
public record StoreReport(
        String store,
        SafekeeperId name,
        String waits,
        int known,
        int lacking,
        boolean whole,
        SafekeeperGroup group,
        Optional<Room> room)
        implements StorageMessage {

    /**
     * The free space on the directory's disk, and the number of timelines that share it.
     *
     * @param full so little is free that the Safekeeper refuses WAL
     */
    public record Room(long freeBytes, int timelines, boolean full) {}

    public static final ServiceKey<StoreReport> LISTENERS =
            WireNames.serviceKey(StoreReport.class, "spg99-safekeeper-reports");

    public static final ServiceKey<StoreReport> LISTENERS_OF_OTHER_GROUPS =
            WireNames.serviceKey(StoreReport.class, "spg99-safekeeper-group-reports");

    public StoreReport {
        waits = MessageBounds.text(waits);
    }

    public static ServiceKey<StoreReport> listeners(SafekeeperGroup group) {
        return group.isFirst() ? LISTENERS : LISTENERS_OF_OTHER_GROUPS;
    }

    /** Returns the Safekeeper's name in the cluster, such as {@code sk1} or {@code g2-sk1}. */
    public String safekeeper() {
        return group.qualify(name.seat().value());
    }

    public boolean hasFullDisk() {
        return room.filter(Room::full).isPresent();
    }

    /** Returns a line for operators; empty if there is nothing to report. */
    public String news() {
        if (!waits.isEmpty()) {
            return safekeeper() + " waits: " + waits;
        }
        if (hasFullDisk()) {
            return safekeeper() + " refuses WAL, because its disk is full";
        }
        if (!whole || lacking > 0) {
            return lacking < 0
                    ? safekeeper() + " is copying databases from the other Safekeepers"
                    : "%s is copying databases from the other Safekeepers: %d of %d databases left"
                            .formatted(safekeeper(), lacking, known);
        }
        return "";
    }
}
