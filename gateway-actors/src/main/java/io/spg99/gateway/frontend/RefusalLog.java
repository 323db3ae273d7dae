package io.spg99.gateway.frontend;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.LongSupplier;

/**
 * Decides which refusals before a login are logged. Load balancers and port scanners cause the same one every second.
 * So the first of a kind from an address is logged, and then one line a minute with a count. Any thread may call it.
 */
final class RefusalLog {

    private static final Duration QUIET = Duration.ofMinutes(1);

    /** At most this many kinds are remembered. All others count as one kind. */
    private static final int MAX_KINDS = 1000;

    private record Kind(String address, String reason) {}

    private static final Kind OTHERS = new Kind("", "");

    private static final class Seen {
        private final long sinceNanos;
        private int silent;

        private Seen(long sinceNanos) {
            this.sinceNanos = sinceNanos;
        }
    }

    private final LongSupplier nanoTime;

    /** The oldest kind comes first. */
    private final Map<Kind, Seen> kinds = new LinkedHashMap<>();

    RefusalLog(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** Returns how many refusals of this kind were left out of the log, or empty if this one is to be left out too. */
    synchronized OptionalInt tell(SocketAddress remote, String reason) {
        long now = nanoTime.getAsLong();
        String address = remote instanceof InetSocketAddress inet && inet.getAddress() != null
                ? inet.getAddress().getHostAddress()
                : String.valueOf(remote);
        Kind kind = new Kind(address, reason);
        if (!kinds.containsKey(kind) && kinds.size() >= MAX_KINDS) {
            kinds.values().removeIf(seen -> isOver(seen, now));
            kind = kinds.size() < MAX_KINDS ? kind : OTHERS;
        }
        Seen seen = kinds.get(kind);
        if (seen != null && !isOver(seen, now)) {
            seen.silent++;
            return OptionalInt.empty();
        }
        kinds.remove(kind);
        kinds.put(kind, new Seen(now));
        return OptionalInt.of(seen == null ? 0 : seen.silent);
    }

    private static boolean isOver(Seen seen, long now) {
        return now - seen.sinceNanos >= QUIET.toNanos();
    }
}
