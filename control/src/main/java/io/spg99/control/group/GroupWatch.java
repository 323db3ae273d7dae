package io.spg99.control.group;

import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.storage.safekeeper.SafekeeperId;
import java.util.Optional;
import java.util.Set;

/** Port: the Safekeeper groups as this node sees them now. No method blocks. The defaults know no further group. */
public interface GroupWatch {

    GroupWatch NONE = new GroupWatch() {};

    /**
     * @param reachable how many of the group's three Safekeepers serve
     * @param freeBytes on the fullest of their disks; empty if none has reported it
     * @param timelines how many share that space
     * @param full whether that Safekeeper refuses WAL
     */
    record Seen(int reachable, Optional<Long> freeBytes, int timelines, boolean full) {

        public boolean hasQuorum() {
            return reachable >= SafekeeperId.QUORUM;
        }

        /** Returns the share of the free space that one more database would have. */
        long room() {
            return freeBytes.orElse(0L) / (timelines + 1);
        }
    }

    /** Returns the first group, and those whose Safekeepers have reported lately. */
    default Set<SafekeeperGroup> reporting() {
        return Set.of(SafekeeperGroup.FIRST);
    }

    default Seen see(SafekeeperGroup group) {
        return new Seen(0, Optional.empty(), 0, false);
    }

    /** Names the groups whose Safekeepers health must report as missing, even if it has never heard of them. */
    default void expect(Set<SafekeeperGroup> groups) {}
}
