package io.spg99.control.job;

import io.spg99.control.sql.runner.SqlLogin;
import io.spg99.control.sql.runner.SqlRunner;
import java.io.IOException;
import java.net.Socket;
import java.util.Map;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.SharedKillSwitch;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Tcp;
import org.apache.pekko.util.ByteString;

/**
 * A loopback port that leads to the Gateway while one job runs. pg_dump and JDBC cannot themselves tell the Gateway the
 * address of the API's caller, or ask for the platform's own certificate. The Gateway still checks each password.
 */
public final class GatewayTunnel implements AutoCloseable {

    public static final String HOST = "127.0.0.1";

    /** These override the stored settings of a database, so that values have the same text on both sides of a copy. */
    private static final Map<String, String> SETTINGS = Map.ofEntries(
            Map.entry("spg99.pool_mode", "session"),
            Map.entry("client_encoding", "UTF8"),
            Map.entry("role", "none"),
            Map.entry("row_security", "off"),
            Map.entry("default_transaction_read_only", "off"),
            Map.entry("default_transaction_isolation", "read committed"),
            Map.entry("statement_timeout", "0"),
            Map.entry("transaction_timeout", "0"),
            Map.entry("idle_session_timeout", "0"),
            Map.entry("idle_in_transaction_session_timeout", "0"),
            Map.entry("lock_timeout", "60s"),
            Map.entry("client_connection_check_interval", "1s"),
            Map.entry("client_min_messages", "error"),
            Map.entry("standard_conforming_strings", "on"),
            Map.entry("quote_all_identifiers", "off"),
            Map.entry("array_nulls", "on"),
            Map.entry("bytea_output", "hex"),
            Map.entry("extra_float_digits", "3"),
            Map.entry("lc_monetary", "C"),
            Map.entry("xmloption", "content"),
            Map.entry("DateStyle", "ISO"),
            Map.entry("IntervalStyle", "postgres"),
            Map.entry("TimeZone", "UTC"));

    private final SqlLogin login;
    private final SharedKillSwitch connections = KillSwitches.shared("job");
    private final Tcp.ServerBinding binding;

    /** Blocks. The settings of {@code login} apply to each connection, and its database is ignored. */
    public GatewayTunnel(ActorSystem<?> system, SqlRunner gateway, SqlLogin login) {
        this.login = login;
        Map<String, String> settings = login.with(SETTINGS).settings();
        this.binding = Tcp.get(system)
                .bind(HOST, 0)
                .to(Sink.foreach(client -> client.handleWith(
                        gateway.tunnel(settings, holder -> true).via(connections.<ByteString>flow()), system)))
                .run(system)
                .toCompletableFuture()
                .join();
    }

    public int port() {
        return binding.localAddress().getPort();
    }

    public Socket connect() throws IOException {
        return new Socket(binding.localAddress().getAddress(), port());
    }

    public String user() {
        return login.user();
    }

    public String password() {
        return login.password();
    }

    /** Also ends the open connections. Any thread may call it. */
    @Override
    public void close() {
        binding.unbind();
        connections.shutdown();
    }
}
