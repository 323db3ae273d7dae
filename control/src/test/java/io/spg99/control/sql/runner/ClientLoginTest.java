package io.spg99.control.sql.runner;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.spg99.gateway.login.ScramExchange;
import io.spg99.gateway.login.ScramExchange.ScramException;
import io.spg99.gateway.login.ScramVerifier;
import io.spg99.pgwire.BackendMessage.Authentication;
import io.spg99.pgwire.BackendMessage.Authentication.Kind;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClientLoginTest {

    /** A message's type and length. */
    private static final int HEADER = 5;

    private final ScramExchange server = new ScramExchange(
            ScramVerifier.of("pencil", new byte[] {1, 2, 3, 4}, 4096), Optional.empty(), new byte[0], "server");

    private static ClientLogin.Step hear(ClientLogin client, Kind kind, String data) {
        return client.hear(new Authentication(kind, data));
    }

    private static byte[] said(ClientLogin.Step step, int skipped) {
        return assertInstanceOf(ClientLogin.Say.class, step)
                .message()
                .drop(skipped)
                .toArray();
    }

    private static void assertRefused(String sqlState, ClientLogin.Step step) {
        assertEquals(
                sqlState,
                assertInstanceOf(ClientLogin.Refused.class, step).why().field('C'));
    }

    private String challenge(ClientLogin client) throws ScramException {
        byte[] first = said(hear(client, Kind.SASL, ""), HEADER + ScramExchange.SCRAM.length() + 1 + Integer.BYTES);
        return new String(server.first(true, ScramExchange.SCRAM, first), StandardCharsets.ISO_8859_1);
    }

    private String signature(ClientLogin client) throws ScramException {
        byte[] proof = said(hear(client, Kind.SASL_CONTINUE, challenge(client)), HEADER);
        return new String(server.last(proof), StandardCharsets.ISO_8859_1);
    }

    /** PostgreSQL removes a soft hyphen from a password, and replaces a wide letter with the usual one. */
    @ParameterizedTest
    @ValueSource(strings = {"pencil", "pen\u00ADcil", "\uFF50encil"})
    void givenTheRightPassword_whenExchanged_thenEachSideKnowsThatTheOtherHasIt(String password) throws Exception {
        ClientLogin client = new ClientLogin(password);
        assertEquals(ClientLogin.Bare.LISTEN, hear(client, Kind.SASL_FINAL, signature(client)));
        assertEquals(ClientLogin.Bare.LOGGED_IN, hear(client, Kind.OK, ""));
    }

    @Test
    void givenAServerThatDoesNotProveThatItKnowsThePassword_thenRefused() throws Exception {
        ClientLogin client = new ClientLogin("pencil");
        signature(client);
        assertRefused("28000", hear(client, Kind.SASL_FINAL, "v=AAAA"));
        assertRefused("28000", hear(client, Kind.OK, ""));
        assertRefused("28000", hear(new ClientLogin("pencil"), Kind.SASL_FINAL, "v="));
    }

    @ParameterizedTest
    @ValueSource(strings = {"pen", "pen\tcil", "pen\uD83D\uDE00"})
    void givenAWrongPassword_whenExchanged_then28P01(String password) {
        assertEquals(
                "28P01",
                assertThrows(ScramException.class, () -> signature(new ClientLogin(password)))
                        .sqlState());
    }

    @Test
    void givenAnEmptyPassword_then28P01() {
        assertRefused("28P01", hear(new ClientLogin(""), Kind.SASL, ""));
    }

    /** Owners of databases choose the number for their roles; here it would be computed for them. */
    @Test
    void givenMoreIterationsThanWeWantToCompute_whenAsked_thenRefused() throws Exception {
        ClientLogin client = new ClientLogin("pencil");
        assertRefused(
                "28000", hear(client, Kind.SASL_CONTINUE, challenge(client).replace("i=4096", "i=999999999")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"r=otherserver,s=AQIDBA==,i=4096", ""})
    void givenAnAnswerToSomebodyElse_whenHeard_thenRefused(String answer) throws Exception {
        ClientLogin client = new ClientLogin("pencil");
        challenge(client);
        assertRefused("08P01", hear(client, Kind.SASL_CONTINUE, answer));
    }
}
