package io.spg99.lifecycle.sql;

import io.spg99.gateway.login.ScramClient;
import io.spg99.gateway.login.ScramExchange;
import io.spg99.gateway.wire.BackendMessage;
import io.spg99.gateway.wire.BackendMessage.Authentication;
import io.spg99.gateway.wire.BackendMessage.Report;
import io.spg99.gateway.wire.ClientMessages;
import java.security.SecureRandom;
import java.util.Base64;
import org.apache.pekko.util.ByteString;

/**
 * The password check, from the client's side: between its StartupMessage and AuthenticationOk.
 *
 * <pre>
 * server: AuthenticationSASL            client: SASLInitialResponse
 * server: AuthenticationSASLContinue    client: SASLResponse
 * server: AuthenticationSASLFinal AuthenticationOk
 * </pre>
 */
final class ClientLogin {

    private static final SecureRandom RANDOM = new SecureRandom();
    private static final int NONCE_BYTES = 18;

    sealed interface Step {}

    record Say(ByteString message) implements Step {}

    /** It ends here. */
    record Refused(Report why) implements Step {}

    enum Bare implements Step {
        LISTEN,
        LOGGED_IN
    }

    private final ScramClient scram;
    private boolean isProven;

    ClientLogin(String password) {
        byte[] nonce = new byte[NONCE_BYTES];
        RANDOM.nextBytes(nonce);
        this.scram =
                new ScramClient(password, Base64.getEncoder().withoutPadding().encodeToString(nonce));
    }

    Step hear(BackendMessage message) {
        return switch (message) {
            case Authentication authentication -> authenticate(authentication);
            case Report report -> report.error() ? new Refused(report) : Bare.LISTEN;
            default -> Bare.LISTEN;
        };
    }

    private Step authenticate(Authentication message) {
        return switch (message.kind()) {
            case SASL ->
                new Say(GatewayConnector.bytes(
                        out -> ClientMessages.saslInitialResponse(out, ScramExchange.SCRAM, scram.first())));
            case SASL_CONTINUE -> prove(message.data());
            case SASL_FINAL -> {
                isProven = scram.isRight(message.data());
                yield Bare.LISTEN;
            }
            case OK ->
                isProven ? Bare.LOGGED_IN : refused("28000", "the server did not prove that it knows the password");
            case OTHER -> refused("3D000", "this database does not accept SQL over HTTP");
        };
    }

    private Step prove(String serverFirst) {
        try {
            byte[] proof = scram.last(serverFirst);
            return new Say(GatewayConnector.bytes(out -> ClientMessages.saslResponse(out, proof)));
        } catch (ScramExchange.ScramException e) {
            return refused(e.sqlState(), String.valueOf(e.getMessage()));
        }
    }

    private static Step refused(String sqlState, String message) {
        return new Refused(SqlErrors.report(sqlState, message));
    }
}
