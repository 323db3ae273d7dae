package io.spg99.lifecycle.database.progress;

import io.spg99.gateway.lease.LeaseCommand;
import io.spg99.postgres.wal.Lsn;
import java.util.HashMap;
import java.util.Map;

/**
 * Decides when a writer is probed. Each probe starts a server process, so an unused writer gets none, and one whose
 * commits prove that it works gets few. All times are in ticks of one second.
 */
final class ProbeSchedule {

    /** An active writer is probed when the quorum position has stood still for this long. */
    static final int QUIET = 2;

    /** An active writer is also probed this often, because commits do not prove that it accepts connections. */
    static final int WHILE_COMMITTING = 5;

    /** Any other writer in use is probed this often. */
    static final int LONGEST = 10;

    /** A writer is active for this long after it has written WAL, or after a Gateway has begun to use it. */
    static final int ACTIVE = 30;

    /** A Gateway renews its lease three times within this time. */
    private static final int LEASE = 15;

    /** For each Gateway with busy clients, the time until that report lapses. */
    private final Map<String, Integer> users = new HashMap<>();

    private Lsn position = Lsn.ZERO;
    private int quiet;
    private int sinceProbe;
    private int activeFor;

    void onLease(LeaseCommand command) {
        switch (command) {
            case LeaseCommand.Renew renew -> setUse(renew.gateway(), renew.connections() > renew.idle());
            case LeaseCommand.Release release -> setUse(release.gateway(), false);
            case LeaseCommand.Acquire acquire -> {}
            case LeaseCommand.Draining draining -> {}
            case LeaseCommand.Unanswered unanswered -> {}
        }
    }

    private void setUse(String gateway, boolean busy) {
        if (!busy) {
            users.remove(gateway);
        } else if (users.put(gateway, LEASE) == null) {
            activeFor = ACTIVE;
        }
    }

    boolean hasUsers() {
        return !users.isEmpty();
    }

    void onQuorumPosition(Lsn end) {
        if (!end.equals(position)) {
            position = end;
            quiet = 0;
            activeFor = ACTIVE;
        }
    }

    void onPassed() {
        quiet = 0;
        sinceProbe = 0;
    }

    /** Returns true if a probe is due. */
    boolean tick() {
        users.replaceAll((gateway, left) -> left - 1);
        users.values().removeIf(left -> left == 0);
        activeFor = Math.max(0, activeFor - 1);
        quiet++;
        sinceProbe++;
        return activeFor > 0 ? quiet > QUIET || sinceProbe >= WHILE_COMMITTING : sinceProbe >= LONGEST;
    }
}
