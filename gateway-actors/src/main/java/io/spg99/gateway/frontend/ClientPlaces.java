package io.spg99.gateway.frontend;

import io.spg99.base.share.Shares;
import io.spg99.base.share.Shares.Holder;
import io.spg99.base.share.Shares.Holding;
import io.spg99.base.share.Shares.Place;
import io.spg99.gateway.settings.GatewaySettings;
import io.spg99.pgwire.SqlError;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a Gateway's clients within its two limits, before and after the login. Each limit has a reserve for holders
 * that have few connections. The reserves use the descriptors that the other limit leaves free, so all connections
 * together stay within the sum of the limits. Any thread may call this class.
 */
final class ClientPlaces {
    /** The holder of connections that use no database: the admin console's, and those that are about to be refused. */
    static final Holder NO_DATABASE = new Holder("", "");

    static final SqlError TOO_MANY_LOGINS = new SqlError(
            "53300",
            "sorry, too many clients already: too many logins are in progress at the Gateway",
            "Retry in a few seconds.");

    /** A refusal stays in health for this long, because clients that come and go free a place again and again. */
    private static final Duration REFUSAL_SHOWN = Duration.ofSeconds(30);

    private record Refusal(Optional<Holding> largest, long nanos) {}

    private final long most;
    private final Shares beforeLogin;
    private final Shares loggedIn;
    private final LongSupplier nanoTime;

    private volatile Optional<Refusal> lastRefusal = Optional.empty();

    ClientPlaces(GatewaySettings.Limits limits, LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        most = (long) limits.preAuthConnections() + limits.connections();
        beforeLogin = new Shares(limits.preAuthConnections());
        // Logins must keep half of their descriptors, or nobody could reach the reserve.
        loggedIn = new Shares(
                limits.connections(),
                Math.min(Shares.usualReserve(limits.connections()), limits.preAuthConnections() / 2));
    }

    /** Until its startup packet, a connection counts for its address. */
    static Holder holderAt(@Nullable SocketAddress client) {
        return new Holder("", client instanceof InetSocketAddress internet ? internet.getHostString() : "");
    }

    /** @param open the number of all client connections */
    Optional<Place> accept(@Nullable SocketAddress client, int open) {
        return open < most ? beforeLogin.takeOne(holderAt(client)) : Optional.empty();
    }

    /**
     * Returns true if a client without a place may stay connected to receive its error. Such clients leave descriptors
     * for the reserves.
     */
    boolean canRefuse(int open) {
        long refused = Math.max(0, open - beforeLogin.used() - loggedIn.used());
        return open + refused <= most;
    }

    Optional<Place> logIn(Holder holder) {
        Optional<Place> place = loggedIn.takeOne(holder);
        if (place.isEmpty()) {
            lastRefusal = Optional.of(new Refusal(loggedIn.largest(), nanoTime.getAsLong()));
        }
        return place;
    }

    /** Explains a refusal of {@link #logIn}, without a figure of another tenant. */
    SqlError whyRefused(Holder holder) {
        return new SqlError(
                "53300",
                "sorry, too many clients already: the Gateway is full, and this database has %d of its connections"
                        .formatted(loggedIn.heldBy(holder)),
                "Close the connections that the application no longer uses, or retry when others have ended.");
    }

    int loggingIn() {
        return (int) beforeLogin.used();
    }

    /** Returns the database that holds most, while the Gateway is full or has just refused a client. */
    Optional<Holding> largestIfFull() {
        Optional<Holding> largest = loggedIn.isFull()
                ? loggedIn.largest()
                : lastRefusal
                        .filter(refusal -> nanoTime.getAsLong() - refusal.nanos() < REFUSAL_SHOWN.toNanos())
                        .flatMap(Refusal::largest);
        return largest.filter(holding -> !holding.holder().equals(NO_DATABASE));
    }
}
