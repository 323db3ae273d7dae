package io.spg99.client.command.connect;

import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * All Gateways of a platform, and the parameters with which a driver moves on from one that is dead or frozen. Without
 * them, a driver waits for a silent host for minutes or forever. docs/guide/connecting.md explains each value.
 *
 * @param addresses each as {@code host:port}
 */
record GatewayList(List<String> addresses) {

    /**
     * This timeout includes the login, so it must outlast the Gateway's 5 s of delay after wrong passwords, also in a
     * libpq that gives up a second early. A wake goes on while the driver tries the next Gateway.
     */
    private static final int CONNECT_SECONDS = 8;

    /** The only parameter that pgx shares with libpq. It sends those that it does not know to the server. */
    static final String PGX = "connect_timeout=" + CONNECT_SECONDS;

    /** These parameters lack load_balance_hosts, because libpq 15 and older refuse a URI that has it. */
    static final String LIBPQ =
            PGX + "&keepalives_idle=4&keepalives_interval=2&keepalives_count=3&tcp_user_timeout=10000";

    /** Recent versions share connectTimeout among the hosts, so a silent host must be given up sooner than that. */
    static final String JDBC = "connectTimeout=5&sslResponseTimeout=2000"
            + "&loadBalanceHosts=true&hostRecheckSeconds=30&tcpKeepAlive=true";

    /** libpq has no variables for keepalives. It ignores a variable that it does not know. */
    private static final List<String> VARIABLES =
            List.of("PGCONNECT_TIMEOUT=" + CONNECT_SECONDS, "PGLOADBALANCEHOSTS=random");

    /** @throws Failure if the server lists none */
    static GatewayList of(Json credentials) {
        List<String> addresses =
                credentials.items("gateways").stream().map(Json::text).toList();
        if (addresses.isEmpty()) {
            throw Failure.failed("the platform has no Gateway: leave out --all-gateways");
        }
        return new GatewayList(addresses);
    }

    /** The part of a URI between the login and the database. */
    String authority() {
        return String.join(",", addresses);
    }

    Stream<String> variables() {
        return Stream.concat(
                Stream.of("PGHOST=" + each(GatewayList::host), "PGPORT=" + each(GatewayList::port)),
                VARIABLES.stream());
    }

    /** Only a URI has brackets around an IPv6 address. */
    static String host(String address) {
        return address.substring(0, address.lastIndexOf(':')).replaceAll("[\\[\\]]", "");
    }

    static String port(String address) {
        return address.substring(address.lastIndexOf(':') + 1);
    }

    private String each(UnaryOperator<String> part) {
        return addresses.stream().map(part).collect(Collectors.joining(","));
    }
}
