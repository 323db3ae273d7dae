package io.spg99.compute.source;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

/** The policy only computes: no test here opens a connection. */
class SourcePolicyTest {

    private final SourcePolicy policy = new SourcePolicy(
            address -> address.getAddress().getHostAddress().equals("127.0.0.1"), address -> address.getPort() == 6432);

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
        SourcePolicy all = new SourcePolicy(address -> true, address -> false);
        assertThrows(SourcePolicy.Refused.class, () -> all.resolve("0.0.0.0", "", ""));
        assertThrows(SourcePolicy.Refused.class, () -> all.resolve("::", "", ""));
        assertThrows(SourcePolicy.Refused.class, () -> SourcePolicy.NONE.resolve("127.0.0.1", "", ""));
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
