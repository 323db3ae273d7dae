package io.spg99.gateway.login;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Delays the password check of a login by its source address. The delay grows with each wrong password from that
 * address. A correct password waits as long, because the timing would otherwise reveal it. A user that has logged in
 * from an address does not wait there, unless its own password is being guessed. Any thread may call this class.
 *
 * <p>The wait counts from the last wrong password. So each connection of a guesser gets one check in that time,
 * whenever it comes or leaves, while a client that comes later does not wait in vain. Checking sooner and delaying only
 * the refusal would not do, because a guesser need not wait for that.
 */
public final class LoginBackoff {

    /**
     * @param freeFailures the wrong passwords from an address before any delay applies
     * @param first the first delay; it doubles with each further wrong password
     * @param longest the longest delay
     * @param forgetAfter the time without a wrong password after which an address is forgotten
     * @param maxAddresses the most addresses that are remembered; a new one evicts the least recently used. It also
     *     bounds the remembered users
     */
    public record Settings(
            int freeFailures, Duration first, Duration longest, Duration forgetAfter, int maxAddresses) {}

    /**
     * An IPv4 address, or the /64 network of an IPv6 address, because whoever has one address of that network has them
     * all.
     */
    private record Source(long bits, boolean ipv6) {}

    /** @param database the only one for which the user has shown a password, or {@link #ANY_DATABASE} */
    private record Known(Source source, String user, String database) {}

    private static final String ANY_DATABASE = "";

    private record Failures(int count, long lastNanos) {}

    /** A full Caffeine cache of 10,000 addresses forgets a new guesser after only 100 others, so the order is exact here. */
    private static final class Bounded<K, V> extends LinkedHashMap<K, V> {
        private static final long serialVersionUID = 1;
        private final int limit;

        Bounded(int limit) {
            super(16, 0.75f, true);
            this.limit = limit;
        }

        @Override
        protected boolean removeEldestEntry(Map.Entry<K, V> eldest) {
            return size() > limit;
        }
    }

    private final Settings settings;
    private final LongSupplier nanoTime;
    private final Map<Source, Failures> failures;
    private final Map<Known, Boolean> known;

    public LoginBackoff(Settings settings, LongSupplier nanoTime) {
        this.settings = settings;
        this.nanoTime = nanoTime;
        failures = new Bounded<>(settings.maxAddresses());
        known = new Bounded<>(settings.maxAddresses());
    }

    /** Returns the delay before the password of this user is checked. */
    public Duration delay(@Nullable SocketAddress remote, String user) {
        return delay(remote, user, ANY_DATABASE);
    }

    /** Returns the wait before a login of this user to this database. */
    public synchronized Duration delay(@Nullable SocketAddress remote, String user, String database) {
        Source source = source(remote);
        Failures before = failures.get(source);
        if (before == null) {
            return Duration.ZERO;
        }
        if (isForgotten(before)) {
            failures.remove(source);
            return Duration.ZERO;
        }
        int beyond = before.count() - settings.freeFailures();
        if (beyond < 0
                || known.get(new Known(source, user, ANY_DATABASE)) != null
                || known.get(new Known(source, user, database)) != null) {
            return Duration.ZERO;
        }
        long nanos = settings.first().toNanos();
        long longest = settings.longest().toNanos();
        for (int i = 0; i < beyond && nanos < longest; i++) {
            nanos *= 2;
        }
        long passed = nanoTime.getAsLong() - before.lastNanos();
        return Duration.ofNanos(Math.max(0, Math.min(nanos, longest) - passed));
    }

    private boolean isForgotten(Failures before) {
        return nanoTime.getAsLong() - before.lastNanos()
                > settings.forgetAfter().toNanos();
    }

    /** The password was wrong, or there is no such user. */
    public void failed(@Nullable SocketAddress remote, String user) {
        failed(remote, user, ANY_DATABASE);
    }

    /** Counts a failed login to this database. */
    public synchronized void failed(@Nullable SocketAddress remote, String user, String database) {
        Source source = source(remote);
        known.remove(new Known(source, user, ANY_DATABASE));
        known.remove(new Known(source, user, database));
        long now = nanoTime.getAsLong();
        failures.merge(
                source,
                new Failures(1, now),
                (before, first) -> isForgotten(before) ? first : new Failures(before.count() + 1, now));
    }

    /**
     * Records a correct password. The address keeps its failures, so an attacker cannot avoid the delay by logging in
     * as a user of their own.
     */
    public void succeeded(@Nullable SocketAddress remote, String user) {
        succeededOnlyFor(remote, user, ANY_DATABASE);
    }

    /** A branch's own password was right. The user's logins to other databases still wait. */
    public synchronized void succeededOnlyFor(@Nullable SocketAddress remote, String user, String database) {
        known.put(new Known(source(remote), user, database), true);
    }

    /** All addresses that are not IP addresses count as one source. */
    private static Source source(@Nullable SocketAddress remote) {
        InetAddress address = remote instanceof InetSocketAddress internet ? internet.getAddress() : null;
        if (address == null) {
            return new Source(0, false);
        }
        ByteBuffer bytes = ByteBuffer.wrap(address.getAddress());
        return address instanceof Inet6Address ? new Source(bytes.getLong(), true) : new Source(bytes.getInt(), false);
    }
}
