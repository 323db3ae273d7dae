package io.spg99.base.share;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Counts something that cannot be taken back, such as connections. Anybody may take it up to a limit. A reserve beyond
 * that limit is for those who {@linkplain #isLittle hold little}: a tenant beside the largest tenant, or a database
 * beside the largest one of its tenant. Any thread may call this class.
 *
 * <p>Nobody gets all of the reserve. A tenant leaves as much of it to other tenants as it has borrowed, or half if only
 * its database holds little. Of the rest, a database leaves as much as it has borrowed.
 */
public final class Shares {
    /**
     * A tenant and one of its databases. A caller that does not know them yet uses another key, such as the client's
     * address.
     */
    public record Holder(String tenant, String database) {}

    public record Holding(Holder holder, long amount) {}

    private static class Account {
        long held;

        /** The part of {@link #held} that was taken beyond the limit. It is the first to be given back. */
        long borrowed;

        void add(long amount, long ofReserve) {
            held += amount;
            borrowed += ofReserve;
        }
    }

    private static final class Tenant extends Account {
        final Map<String, Account> databases = new HashMap<>();
    }

    private final long limit;
    private final long reserve;

    /** Has only the tenants that hold something. */
    private final Map<String, Tenant> tenants = new HashMap<>();

    private long used;

    /** Creates shares with the {@linkplain #usualReserve usual reserve}. */
    public Shares(long limit) {
        this(limit, usualReserve(limit));
    }

    public Shares(long limit, long reserve) {
        this.limit = limit;
        this.reserve = reserve;
    }

    /** Returns a quarter of the limit. */
    public static long usualReserve(long limit) {
        return Math.ceilDiv(limit, 4);
    }

    /** Returns true for less than half of what the largest holder has. So equal holders never take from each other. */
    public static boolean isLittle(long held, long largest) {
        return 2 * held < largest;
    }

    /** Returns a place that holds nothing yet. */
    public Place place(Holder holder) {
        return new Place(holder);
    }

    /** Returns a place that holds one unit, if there is room for that. */
    public Optional<Place> takeOne(Holder holder) {
        Place place = place(holder);
        return place.take(1) ? Optional.of(place) : Optional.empty();
    }

    public synchronized long used() {
        return used;
    }

    /** Returns true if only the reserve is left. */
    public synchronized boolean isFull() {
        return used >= limit;
    }

    public synchronized long heldBy(Holder holder) {
        return database(holder).held;
    }

    /** Returns the largest database of the largest tenant. */
    public synchronized Optional<Holding> largest() {
        return largestOf(tenants)
                .flatMap(tenant -> largestOf(tenant.getValue().databases)
                        .map(database ->
                                new Holding(new Holder(tenant.getKey(), database.getKey()), database.getValue().held)));
    }

    /** What one connection or request holds, until it is closed. */
    public final class Place implements AutoCloseable {
        private Holder holder;
        private long amount;
        private boolean closed;

        private Place(Holder holder) {
            this.holder = holder;
        }

        /** Returns false, having taken nothing, if there is no room for so much more. */
        public boolean take(long more) {
            synchronized (Shares.this) {
                if (closed || !tryAdd(holder, more)) {
                    return false;
                }
                amount += more;
                return true;
            }
        }

        /** Counts the place for another holder. Returns false, having changed nothing, if that one has no room. */
        public boolean moveTo(Holder next) {
            synchronized (Shares.this) {
                if (next.equals(holder)) {
                    return true;
                }
                long borrowed = remove(holder, amount);
                if (!tryAdd(next, amount)) {
                    add(holder, amount, borrowed);
                    return false;
                }
                holder = next;
                return true;
            }
        }

        /** It is harmless to call this again. */
        @Override
        public void close() {
            synchronized (Shares.this) {
                remove(holder, amount);
                amount = 0;
                closed = true;
            }
        }
    }

    private boolean tryAdd(Holder holder, long amount) {
        long beyond = Math.clamp(used + amount - limit, 0, amount);
        if (beyond > 0 && !mayBorrow(holder, beyond)) {
            return false;
        }
        add(holder, amount, beyond);
        return true;
    }

    private boolean mayBorrow(Holder holder, long amount) {
        Tenant tenant = tenants.getOrDefault(holder.tenant(), new Tenant());
        Account database = database(holder);
        boolean tenantHoldsLittle = holdsLittle(tenant, tenants);
        if (!tenantHoldsLittle && !holdsLittle(database, tenant.databases)) {
            return false;
        }
        long left = reserve - Math.max(0, used - limit);
        long forOtherTenants = tenantHoldsLittle ? Math.min(tenant.borrowed, reserve / 2) : reserve / 2;
        return database.borrowed + amount <= left - forOtherTenants;
    }

    private static boolean holdsLittle(Account account, Map<String, ? extends Account> all) {
        return all.values().stream().anyMatch(other -> isLittle(account.held, other.held));
    }

    private static <T extends Account> Optional<Map.Entry<String, T>> largestOf(Map<String, T> all) {
        return all.entrySet().stream().max(Comparator.comparingLong(entry -> entry.getValue().held));
    }

    private Account database(Holder holder) {
        return Optional.ofNullable(tenants.get(holder.tenant()))
                .map(tenant -> tenant.databases.get(holder.database()))
                .orElseGet(Account::new);
    }

    /** Returns the part of the amount that was borrowed. */
    private long remove(Holder holder, long amount) {
        long borrowed = Math.min(amount, database(holder).borrowed);
        add(holder, -amount, -borrowed);
        return borrowed;
    }

    private void add(Holder holder, long amount, long borrowed) {
        Tenant tenant = tenants.computeIfAbsent(holder.tenant(), name -> new Tenant());
        Account database = tenant.databases.computeIfAbsent(holder.database(), name -> new Account());
        used += amount;
        tenant.add(amount, borrowed);
        database.add(amount, borrowed);
        if (database.held == 0) {
            tenant.databases.remove(holder.database());
        }
        if (tenant.held == 0) {
            tenants.remove(holder.tenant());
        }
    }
}
