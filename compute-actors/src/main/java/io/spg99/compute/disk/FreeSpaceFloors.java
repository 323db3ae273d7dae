package io.spg99.compute.disk;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

/**
 * Decides how much free space each server must leave on a disk. The more a tenant takes, and the more a database takes
 * within its tenant, the higher is its floor. So the database that takes most stops first, and the others can go on.
 */
final class FreeSpaceFloors {

    private static final long MIB = 1 << 20;

    /** A server that has hardly written anything takes about this much. */
    private static final long LITTLE = 16 * MIB;

    /** @param bytes what the server has written and still needs */
    record Claim(String tenant, long bytes) {}

    private record Tenant(long bytes, long largest) {
        Tenant plus(Tenant other) {
            return new Tenant(bytes + other.bytes, Math.max(largest, other.largest));
        }
    }

    private final long total;
    private final Map<String, Tenant> tenants = new HashMap<>();
    private final long largestTenant;

    FreeSpaceFloors(long total, Collection<Claim> claims) {
        this.total = total;
        claims.forEach(claim -> tenants.merge(claim.tenant(), new Tenant(claim.bytes(), claim.bytes()), Tenant::plus));
        this.largestTenant =
                tenants.values().stream().mapToLong(Tenant::bytes).max().orElse(0);
    }

    /** Returns the floor of the database that takes most. A Safekeeper on the same disk limits WAL only well below it. */
    static long reserve(long total) {
        return Math.max(Math.min(1024 * MIB, total / 10), Math.min(512 * MIB, total / 3));
    }

    /** Returns the floor of a database that holds little. Below it, a Safekeeper takes no WAL of a tenant anyway. */
    static long least(long total) {
        return Math.min(64 * MIB, total / 16);
    }

    /** Returns the floor of one of the claims. */
    long of(Claim claim) {
        long reserve = reserve(total);
        Tenant tenant = tenants.getOrDefault(claim.tenant(), new Tenant(claim.bytes(), claim.bytes()));
        double rank = part(tenant.bytes(), largestTenant) * (1 + part(claim.bytes(), tenant.largest())) / 2;
        long byRank = (long) (reserve * (1 + rank) / 2);
        // If something else has filled the disk, even the largest database may be too small to be worth stopping.
        long bySize = least(total)
                + 2 * beyondLittle(claim.bytes())
                + Math.min(reserve / 8, beyondLittle(tenant.bytes()) / 4);
        return Math.min(byRank, bySize);
    }

    private static long beyondLittle(long bytes) {
        return Math.max(0, bytes - LITTLE);
    }

    private static double part(long bytes, long largest) {
        return bytes >= largest ? 1 : (double) bytes / largest;
    }
}
