package io.spg99.gateway.settings;

import com.typesafe.config.Config;
import io.spg99.gateway.login.AddressRanges;
import io.spg99.gateway.login.LoginBackoff;
import java.nio.file.Path;
import java.security.KeyStore.PrivateKeyEntry;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The settings of a Gateway. {@code reference.conf} has their defaults and meanings.
 *
 * @param port 0 for any free port
 * @param ioThreads 0 for one per processor
 * @param plaintext clients may do without TLS; nothing but {@link #withPlaintext} sets it
 */
public record GatewaySettings(
        String host,
        int port,
        int ioThreads,
        TlsFiles tls,
        Times times,
        Limits limits,
        LoginBackoff.Settings backoff,
        Pool pool,
        boolean plaintext,
        Addresses addresses) {

    /**
     * @param proxies the peers whose PROXY header is believed
     * @param administrators the clients that may use the admin console
     */
    public record Addresses(AddressRanges proxies, AddressRanges administrators) {}

    /**
     * @param serverCertificate PEM chain shown to clients
     * @param serverKey         PEM, PKCS#8, not encrypted
     * @param clientCertificate PEM chain shown to computes
     * @param clientKey         PEM, PKCS#8, not encrypted
     * @param backendCa         PEM; a compute's certificate must be signed by it
     * @param backendName       DNS name a compute's certificate must carry
     * @param reloadInterval    how often the operator's pair is read; the other files are checked at least every second
     * @param operators         the operator's pair, shown instead of {@code serverCertificate}. The supplier
     *                          may block, and returns the same object until the pair changes.
     */
    public record TlsFiles(
            Path serverCertificate,
            Path serverKey,
            Path clientCertificate,
            Path clientKey,
            Path backendCa,
            String backendName,
            Duration reloadInterval,
            Optional<Supplier<PrivateKeyEntry>> operators) {}

    /** @param idleTransaction zero for no limit */
    public record Times(
            Duration login,
            Duration wake,
            Duration wakeNotice,
            Duration backendConnect,
            Duration backendLogin,
            Duration backendReconnect,
            Duration acquireRetry,
            Duration abandonedQueryGrace,
            Duration idleTransaction) {}

    /** The limits of messages in bytes, and of connections. */
    public record Limits(int startupPacket, int loginMessage, int preAuthConnections, int connections) {}

    /**
     * The settings for the server connections of one database.
     *
     * @param size how many are opened as soon as they are wanted; those of pinned sessions do not count
     * @param reserveDelay a session that has waited this long gets one beyond the size, up to the database's limit
     * @param checkoutTimeout the longest wait for a connection
     * @param freezeTimeout the longest wait during a freeze
     * @param serverIdle a connection that is unused for this long is closed
     * @param lifetime a connection of this age is no longer assigned
     * @param linger how long the connections and the lease are kept after the last client has gone
     * @param preparedPerServer the most prepared statements in one connection; the least recently used is closed
     * @param statementBytes the memory for statement texts, settings and channels of all sessions; a session that finds
     *     no room is pinned
     * @param rememberRequests how long the Gateway knows who has last used a database
     */
    public record Pool(
            int size,
            Duration reserveDelay,
            Duration checkoutTimeout,
            Duration freezeTimeout,
            Duration serverIdle,
            Duration lifetime,
            Duration linger,
            int preparedPerServer,
            long statementBytes,
            Duration rememberRequests) {}

    /**
     * Reads the section {@code spg99.gateway}.
     *
     * @param operators see {@link TlsFiles}
     */
    public static GatewaySettings from(Config gateway, Optional<Supplier<PrivateKeyEntry>> operators) {
        return new GatewaySettings(
                gateway.getString("host"),
                gateway.getInt("port"),
                gateway.getInt("io-threads"),
                new TlsFiles(
                        Path.of(gateway.getString("tls.server-certificate")),
                        Path.of(gateway.getString("tls.server-key")),
                        Path.of(gateway.getString("tls.client-certificate")),
                        Path.of(gateway.getString("tls.client-key")),
                        Path.of(gateway.getString("tls.backend-ca")),
                        gateway.getString("tls.backend-name"),
                        gateway.getDuration("tls.reload-interval"),
                        operators),
                new Times(
                        gateway.getDuration("login-timeout"),
                        gateway.getDuration("wake-timeout"),
                        gateway.getDuration("wake-notice-after"),
                        gateway.getDuration("backend-connect-timeout"),
                        gateway.getDuration("backend-login-timeout"),
                        gateway.getDuration("backend-reconnect-delay"),
                        gateway.getDuration("acquire-retry"),
                        gateway.getDuration("abandoned-query-grace"),
                        gateway.getDuration("idle-transaction-timeout")),
                new Limits(
                        gateway.getInt("max-startup-packet"),
                        gateway.getInt("max-login-message"),
                        gateway.getInt("max-pre-auth-connections"),
                        gateway.getInt("max-connections")),
                new LoginBackoff.Settings(
                        gateway.getInt("login-backoff.free-failures"),
                        gateway.getDuration("login-backoff.first"),
                        gateway.getDuration("login-backoff.longest"),
                        gateway.getDuration("login-backoff.forget-after"),
                        gateway.getInt("login-backoff.max-addresses")),
                new Pool(
                        gateway.getInt("pool.size"),
                        gateway.getDuration("pool.reserve-delay"),
                        gateway.getDuration("pool.checkout-timeout"),
                        gateway.getDuration("pool.freeze-timeout"),
                        gateway.getDuration("pool.server-idle-timeout"),
                        gateway.getDuration("pool.server-lifetime"),
                        gateway.getDuration("pool.linger"),
                        gateway.getInt("pool.prepared-per-server"),
                        gateway.getBytes("pool.statement-bytes"),
                        gateway.getDuration("pool.remember-requests")),
                false,
                new Addresses(
                        AddressRanges.parse(gateway.getStringList("trusted-proxies")),
                        AddressRanges.parse(gateway.getStringList("admin-addresses"))));
    }

    public GatewaySettings withAddress(String otherHost, int otherPort) {
        return new GatewaySettings(
                otherHost, otherPort, ioThreads, tls, times, limits, backoff, pool, plaintext, addresses);
    }

    public GatewaySettings withLimits(Limits others) {
        return new GatewaySettings(host, port, ioThreads, tls, times, others, backoff, pool, plaintext, addresses);
    }

    /** Lets clients connect without TLS. It is for benchmarks and {@code spg99 dev}; no node of a cluster allows it. */
    public GatewaySettings withPlaintext() {
        return new GatewaySettings(host, port, ioThreads, tls, times, limits, backoff, pool, true, addresses);
    }
}
