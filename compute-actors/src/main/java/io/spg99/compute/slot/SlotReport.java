package io.spg99.compute.slot;

import io.spg99.postgres.wal.Lsn;
import java.util.List;
import java.util.Map;

/**
 * A server's logical slots at one moment.
 *
 * @param dropped the reason for each slot that the agent has dropped since its last report, by name
 */
public record SlotReport(List<Slot> slots, Map<String, String> dropped) {

    public static final SlotReport NONE = new SlotReport(List.of(), Map.of());

    public SlotReport {
        slots = List.copyOf(slots);
        dropped = Map.copyOf(dropped);
    }

    /**
     * @param lagBytes the WAL after {@code confirmed}
     * @param retainedBytes the WAL after {@code restart}
     */
    public record Slot(
            String name,
            String plugin,
            boolean active,
            Lsn restart,
            Lsn confirmed,
            long lagBytes,
            long retainedBytes,
            Usage usage) {}

    /**
     * @param ratio 1 at the limit
     * @param description continues a sentence whose subject is the slot
     */
    public record Usage(double ratio, String description) {

        /** The part of its limit from which a slot has a warning. The alert Spg99SlotAtRisk has the same value. */
        private static final double AT_RISK = 0.5;

        public static boolean isAtRisk(Usage usage) {
            return usage.ratio() >= AT_RISK;
        }
    }
}
