package io.spg99.compute.source;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.source.SourcePolicy.Purpose;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The policy only computes: no test here opens a connection. */
class SourcePolicyTest {

    private final SourcePolicy policy = new SourcePolicy(
            Purpose.SUBSCRIPTION,
            address -> address.getAddress().getHostAddress().equals("127.0.0.1"),
            address -> address.getPort() == 6432);

    @Test
    void givenNamesAndLists_thenEachHostGetsOnlyItsAllowedAddresses() throws Exception {
        assertEquals(List.of("localhost 127.0.0.1 5432"), resolve("localhost", "", ""));
        assertEquals(List.of("db.example 127.0.0.1 5433"), resolve("db.example", "127.0.0.1", "5433"));
        assertEquals(List.of(" 127.0.0.1 1", " 127.0.0.1 1"), resolve("", "127.0.0.1,::ffff:127.0.0.1", "1"));
        assertEquals(List.of("localhost 127.0.0.1 1", "b 127.0.0.1 5432"), resolve("localhost,b", ",127.0.0.1", "1,"));
    }

    @Test
    void givenAnyHostThatMayNotBeUsed_thenAllAreRefused() {
        assertRefused(SourcePolicy.SETTING, "127.0.0.2", "", "");
        assertRefused(SourcePolicy.SETTING, "127.0.0.1", "127.0.0.2", "");
        assertRefused(SourcePolicy.SETTING, "127.0.0.1,127.0.0.2", "", "");
        assertRefused("the platform itself", "127.0.0.1,localhost", "", "5432,6432");
        assertRefused("Unix sockets", "", "", "");
        assertRefused("Unix sockets", "127.0.0.1,", "", "");
        assertRefused("Unix sockets", "/run/postgresql", "", "");
        assertRefused("Unix sockets", "@abstract", "", "");
        assertRefused("differ in length", "a,b", "127.0.0.1", "");
        assertRefused("differ in length", "127.0.0.1", "", "1,2");
        assertRefused("more than 8 hosts", "localhost,".repeat(8) + "localhost", "", "");
        assertRefused("must be a number", "127.0.0.1", "", "65536");
        assertRefused("must be a number", "127.0.0.1", "", "secret");
    }

    @Test
    void givenEveryAddressIsAllowed_thenTheWildcardIsStillRefused() {
        SourcePolicy all = new SourcePolicy(Purpose.SUBSCRIPTION, address -> true, address -> false);
        assertThrows(SourcePolicy.Refused.class, () -> all.resolve("0.0.0.0", "", ""));
        assertThrows(SourcePolicy.Refused.class, () -> all.resolve("::", "", ""));
        assertThrows(
                SourcePolicy.Refused.class,
                () -> SourcePolicy.none(SourcePolicy.Purpose.SUBSCRIPTION).resolve("127.0.0.1", "", ""));
    }

    @Test
    void givenAForeignServer_thenOrdinaryAddressesAreAllowedAndOneKnownNameIsEnough() throws Exception {
        assertEquals(List.of("203.0.113.7"), foreign("203.0.113.7", "", ""));
        assertEquals(List.of("10.0.0.1", "2001:db8:0:0:0:0:0:1"), foreign("10.0.0.1,2001:db8::1", "", ""));
        assertEquals(List.of("169.253.0.1", "169.255.0.1"), foreign("169.253.0.1,169.255.0.1", "", ""));
        assertEquals(List.of("203.0.113.7"), foreign("unknown.test,203.0.113.7", "", ""));
        assertForeignRefused("cannot resolve", "unknown.test", "", "");
    }

    @Test
    void givenAForeignServer_thenLinkLocalAddressesAreRefusedInEveryForm() throws Exception {
        for (String address : List.of(
                "169.254.0.1",
                "169.254.255.255",
                "fe80::1",
                "febf::1",
                "::ffff:169.254.0.1",
                "::ffff:a9fe:1",
                "::169.254.0.1",
                "64:ff9b::169.254.0.1",
                "local.test",
                "mapped.test")) {
            assertForeignRefused("link-local", address, "", "");
            assertForeignRefused("link-local", "203.0.113.7", address, "");
            assertForeignRefused("link-local", "203.0.113.7," + address, "", "");
        }
        assertEquals(List.of("203.0.113.7"), foreign("mixed.test", "", ""), "libpq gets only the checked address");
    }

    @Test
    void givenAForeignServer_thenSocketsInternalPortsAndWhatTheOperatorLeftOutAreRefused() {
        for (String host : List.of("", "/run/postgresql", "@abstract", "203.0.113.7,", "unknown.test,/tmp")) {
            assertForeignRefused("Unix sockets", host, "", "");
        }
        assertForeignRefused("wildcard", "0.0.0.0", "", "");
        assertForeignRefused("wildcard", "::", "", "");
        assertForeignRefused("through the Gateway", "10.0.0.1", "", "17355");
        assertForeignRefused("spg99.compute.foreign-servers", "198.51.100.1", "", "");
    }

    @Test
    void givenASubscription_thenTheOperatorMayAllowALinkLocalAddress() throws Exception {
        SourcePolicy all = new SourcePolicy(Purpose.SUBSCRIPTION, address -> true, address -> false);
        assertEquals(1, all.resolve("169.254.0.1", "", "").size());
    }

    /** Asks no name server. */
    private static InetAddress[] addressesOf(String host) throws UnknownHostException {
        return switch (host) {
            case "unknown.test" -> throw new UnknownHostException(host);
            case "local.test" -> addressesOf("169.254.0.1");
            case "mixed.test" -> new InetAddress[] {addressesOf("fe80::1")[0], addressesOf("203.0.113.7")[0]};
            case "mapped.test" ->
                new InetAddress[] {
                    Inet6Address.getByAddress(host, HexFormat.of().parseHex("00000000000000000000ffffa9fe0001"), -1)
                };
            default -> InetAddress.getAllByName(host);
        };
    }

    private static List<String> foreign(String host, String hostaddr, String port) throws SourcePolicy.Refused {
        SourcePolicy foreign = new SourcePolicy(
                Purpose.FOREIGN_SERVER,
                address -> !address.getAddress().getHostAddress().equals("198.51.100.1"),
                address -> address.getPort() == 17355);
        return foreign.resolve(host, hostaddr, port, SourcePolicyTest::addressesOf).stream()
                .map(source -> source.address().getAddress().getHostAddress())
                .toList();
    }

    private static void assertForeignRefused(String expected, String host, String hostaddr, String port) {
        String reason = String.valueOf(assertThrows(SourcePolicy.Refused.class, () -> foreign(host, hostaddr, port))
                .getMessage());
        assertTrue(reason.contains(expected), reason);
    }

    private List<String> resolve(String host, String hostaddr, String port) throws SourcePolicy.Refused {
        return policy.resolve(host, hostaddr, port).stream()
                .map(source ->
                        source.host() + " " + source.address().getAddress().getHostAddress() + " "
                                + source.address().getPort())
                .toList();
    }

    private void assertRefused(String expected, String host, String hostaddr, String port) {
        String reason = String.valueOf(assertThrows(SourcePolicy.Refused.class, () -> resolve(host, hostaddr, port))
                .getMessage());
        assertTrue(reason.contains(expected), reason);
        assertFalse(reason.contains("secret"), reason);
    }
}
