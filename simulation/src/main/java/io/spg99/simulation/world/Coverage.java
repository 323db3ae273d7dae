package io.spg99.simulation.world;

import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/** Counts how often the simulation has reached the states that matter. */
public final class Coverage {

    /** The states of the WAL simulation. */
    public enum Visited {
        COMMITS_ACKNOWLEDGED,
        GENERATIONS_PREPARED,
        GENERATIONS_READY,
        /** Another Prepare has overtaken this one. */
        GENERATIONS_SUPERSEDED,
        /** Generations whose owner tried while another owner did. */
        COMPETING_GENERATIONS,
        WRITERS_THAT_OUTLIVED_THEIR_OWNER,
        PROMISES,
        REFUSALS,
        NUMBERS_THAT_ANOTHER_OWNER_HAD,
        /** A second owner has got a Safekeeper's promise for the same generation. */
        PROMISES_TAKEN_OVER,
        PEER_RECOVERIES,
        /** The connection ended before the Safekeeper that served WAL had sent all of it. */
        PEER_RECOVERIES_BROKEN_OFF,
        FILLED_FROM_PEER_INSTEAD_OF_WRITER,
        UNFOLLOWABLE_WRITERS_REPLACED,
        DIVERGENT_TAILS_CUT,
        SAFEKEEPER_PROCESSES_KILLED,
        SAFEKEEPER_MACHINES_CRASHED,
        /** The crash came after a write that no sync had covered. */
        CRASHES_BETWEEN_WRITE_AND_SYNC,
        /** A part of the unsynced data was on the disk after the crash. */
        TORN_TAILS,
        CRASHES_IN_RECOVERY,
        FAILED_SYNCS,
        FULL_DISKS,
        /** A Safekeeper held as much WAL as it may, and took no more. */
        REPORTS_OF_FULL_SAFEKEEPERS,
        /** So many Safekeepers were full that commits waited for a snapshot. */
        WAITS_FOR_A_SNAPSHOT,
        DISKS_LOST,
        DISKS_RESTORED,
        /** A new store had taken the place of one that went on running, or came back. */
        REPLACED_STORES_THAT_LIVE_ON,
        PROMISES_OF_REPLACED_STORES,
        /** A new store was refilled from the others, without a writer. */
        TIMELINES_REFILLED,
        /** A new store followed a writer that the one before it had followed. */
        FORMER_STORES_SHUT_OUT,
        /** An owner's message went to the Safekeeper with the same ID in the other group. */
        COMMANDS_REFUSED_BY_THE_OTHER_GROUP,
        CONNECTIONS_OF_THE_OTHER_GROUP_REFUSED,
        OWNERS_CRASHED,
        WRITERS_CRASHED,
        ORDERLY_STOPS,
        TAKEOVERS,
        /** A new owner has found the standby of an earlier one, whose writer may still run. */
        STANDBYS_ADOPTED,
        TAKEOVERS_REFUSED,
        STANDBYS_LOST_IN_A_TAKEOVER,
        PARTITIONS,
        CONNECTIONS_RESET,
        MESSAGES_LOST,
        MESSAGES_DUPLICATED,
        MESSAGES_OVERTAKEN,
        CONNECTIONS_WHILE_THE_FORMER_WAS_HALF_OPEN,
        SEGMENTS_COMPLETED,
        SNAPSHOTS_PUBLISHED,
        SEGMENTS_REMOVED,
        /** A Safekeeper removed WAL of a generation that was still running. */
        SEGMENTS_OF_THE_RUNNING_GENERATION_REMOVED,
        /** The power failed before the removal of a segment was on the disk. */
        REMOVED_SEGMENTS_BACK,
        /** A Safekeeper lacked what the others had removed. */
        LOGS_BEGUN_AT_THE_HORIZON,
        LINEAGES_CUT,
        /** A Safekeeper had no term in common with the others, because they had cut all that it knew. */
        RETURNS_AFTER_ALL_KEPT_TERMS,
        READS_AT_THE_QUORUM_POSITION,
        /** Files of generations that were over were cut to their own WAL. */
        ROOM_GIVEN_BACK,
        CRASH_PROBES
    }

    private final Map<Enum<?>, Long> counts = new LinkedHashMap<>();

    /** @param states all that the simulation must visit */
    public Coverage(Enum<?>[] states) {
        for (Enum<?> state : states) {
            counts.put(state, 0L);
        }
    }

    void count(Enum<?> what) {
        counts.merge(what, 1L, Long::sum);
    }

    public void addAll(Coverage other) {
        other.counts.forEach((what, count) -> counts.merge(what, count, Long::sum));
    }

    public long of(Enum<?> what) {
        return counts.getOrDefault(what, 0L);
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        for (Enum<?> what : counts.keySet()) {
            text.append("  %-40s %,12d%n"
                    .formatted(what.name().toLowerCase(Locale.ROOT).replace('_', ' '), of(what)));
        }
        return text.toString();
    }
}
