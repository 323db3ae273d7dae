package io.spg99.compute.capacity;

import io.spg99.base.share.Shares;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What each tenant has of a node's memory during one review of the {@link MemoryLedger}, and what follows from that for
 * the servers that wait. Idle databases and standbys do not count, because any wake can get their memory.
 */
final class TenantHoldings {
    private final CapacitySettings settings;
    private final Map<String, Long> ofTenant = new HashMap<>();
    private final Map<String, Long> largestServer = new HashMap<>();
    private final long ofLargestTenant;

    /** The servers that can be stopped, all of the largest tenant that has any. The least recently used comes first. */
    private final List<MemoryCharge> stoppable;

    private final long stoppableBytes;

    TenantHoldings(Collection<MemoryCharge> admitted, CapacitySettings settings, Instant now) {
        this.settings = settings;
        List<MemoryCharge> inUse = admitted.stream()
                .filter(charge -> !charge.isLeaving(now) && !charge.isIdle(settings, now) && !charge.canGiveWay(now))
                .toList();
        inUse.forEach(this::add);
        ofLargestTenant = ofTenant.values().stream().reduce(0L, Math::max);
        // A tenant that gave up most of its memory would be worse off than the one that gets it.
        List<MemoryCharge> candidates = inUse.stream()
                .filter(charge -> charge.isBetweenUses(now) && 2 * charge.expected(settings) <= held(charge))
                .toList();
        Optional<String> giver =
                candidates.stream().max(Comparator.comparingLong(this::held)).flatMap(charge -> charge.tenant);
        stoppable = candidates.stream()
                .filter(charge -> charge.tenant.equals(giver))
                .sorted(Comparator.comparing(MemoryCharge::idleSince))
                .toList();
        stoppableBytes = stoppable.stream()
                .mapToLong(charge -> charge.expected(settings))
                .sum();
    }

    /** Counts a server for its tenant. */
    void add(MemoryCharge charge) {
        charge.tenant.ifPresent(tenant -> {
            ofTenant.merge(tenant, charge.expected(settings), Long::sum);
            largestServer.merge(tenant, charge.expected(settings), Math::max);
        });
    }

    private long held(MemoryCharge charge) {
        return charge.tenant.map(ofTenant::get).orElse(0L);
    }

    /**
     * Among servers of one urgency, the next one is that of the tenant that would hold least by then.
     *
     * @param waiting sorted by urgency, and then by age
     */
    List<MemoryCharge> inTurns(List<MemoryCharge> waiting) {
        Map<Optional<String>, Long> earlier = new HashMap<>();
        Map<MemoryCharge, Long> turns = new HashMap<>();
        for (MemoryCharge charge : waiting) {
            turns.put(charge, held(charge) + earlier.getOrDefault(charge.tenant, 0L));
            earlier.merge(charge.tenant, charge.expected(settings), Long::sum);
        }
        return waiting.stream()
                .sorted(Comparator.<MemoryCharge, Urgency>comparing(charge -> charge.urgency)
                        .thenComparingLong(charge -> turns.getOrDefault(charge, 0L)))
                .toList();
    }

    /**
     * Returns how much of the node's last tenth a wake may use: half if its tenant holds little, and a quarter if it is
     * small and its tenant has a server already. On a small node, either is enough for one start.
     */
    long reserveFor(MemoryCharge wake) {
        if (wake.tenant.isEmpty()) {
            return 0;
        }
        long tenth = settings.size() - Room.limitOf(settings.size());
        long start = wake.bytes(settings);
        if (Shares.isLittle(heldWith(wake), ofLargestTenant)) {
            return Math.clamp(start, tenth / 2, tenth);
        }
        return Shares.isLittle(start, largestServer.getOrDefault(wake.tenant.get(), 0L))
                ? Math.clamp(start, tenth / 4, tenth)
                : 0;
    }

    /** Returns how much the largest tenant gives up for this server: at most until the server's tenant has half as much. */
    long canTakeBackFor(MemoryCharge waiter) {
        if (stoppable.isEmpty() || waiter.tenant.isEmpty() || waiter.urgency.compareTo(Urgency.WAKE) > 0) {
            return 0;
        }
        return Math.clamp(held(stoppable.getFirst()) - 2 * heldWith(waiter), 0, stoppableBytes);
    }

    /** Returns the servers to stop for so many bytes. */
    List<MemoryCharge> toTakeBack(long wanted) {
        List<MemoryCharge> chosen = new ArrayList<>();
        long freed = 0;
        for (MemoryCharge charge : stoppable) {
            if (freed < wanted) {
                chosen.add(charge);
                freed += charge.expected(settings);
            }
        }
        return chosen;
    }

    private long heldWith(MemoryCharge waiter) {
        return held(waiter) + waiter.bytes(settings);
    }
}
