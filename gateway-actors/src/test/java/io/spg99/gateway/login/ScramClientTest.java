package io.spg99.gateway.login;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.gateway.login.ScramExchange.ScramException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ScramClientTest {

    private static final byte[] SALT = {1, 2, 3, 4};

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    private static ScramExchange server(String password) {
        return new ScramExchange(ScramVerifier.of(password, SALT, 4096), Optional.empty(), new byte[0], "server");
    }

    @Test
    void givenTheRightPassword_whenExchanged_thenEachSideKnowsThatTheOtherHasIt() throws Exception {
        ScramExchange server = server("pencil");
        ScramClient client = new ScramClient("pencil", "client");
        String challenge = text(server.first(true, ScramExchange.SCRAM, client.first()));
        String proof = text(server.last(client.last(challenge)));
        assertTrue(client.isRight(proof));
        assertFalse(client.isRight("v=AAAA"));
        assertFalse(new ScramClient("pencil", "client").isRight("v="), "before anything was exchanged");
    }

    @Test
    void givenAWrongPassword_whenExchanged_then28P01() throws Exception {
        ScramExchange server = server("pencil");
        ScramClient client = new ScramClient("pen", "client");
        String challenge = text(server.first(true, ScramExchange.SCRAM, client.first()));
        byte[] proof = client.last(challenge);
        assertEquals(
                "28P01",
                assertThrows(ScramException.class, () -> server.last(proof)).sqlState());
    }

    /** Owners of databases choose the number for their roles; here it would be computed for them. */
    @Test
    void givenMoreIterationsThanWeWantToCompute_whenAsked_thenRefused() {
        ScramClient client = new ScramClient("pencil", "client");
        ScramException refused =
                assertThrows(ScramException.class, () -> client.last("r=clientserver,s=AQIDBA==,i=999999999"));
        assertEquals("28000", refused.sqlState());
    }

    @Test
    void givenAnAnswerToSomebodyElse_whenHeard_thenRefused() {
        ScramClient client = new ScramClient("pencil", "client");
        assertThrows(ScramException.class, () -> client.last("r=otherserver,s=AQIDBA==,i=4096"));
        assertThrows(ScramException.class, () -> client.last(""));
    }
}
