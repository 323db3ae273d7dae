package io.spg99.control.sql.runner;

import com.ongres.scram.client.ScramClient;
import com.ongres.scram.common.StringPreparation;
import com.ongres.scram.common.exception.ScramException;
import io.spg99.gateway.login.ScramExchange;
import io.spg99.pgwire.BackendMessage;
import io.spg99.pgwire.BackendMessage.Authentication;
import io.spg99.pgwire.BackendMessage.Report;
import io.spg99.pgwire.ClientMessages;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.util.ByteString;

/**
 * Runs the client's side of the password check, between its StartupMessage and AuthenticationOk.
 *
 * <pre>
 * server: AuthenticationSASL            client: SASLInitialResponse
 * server: AuthenticationSASLContinue    client: SASLResponse
 * server: AuthenticationSASLFinal AuthenticationOk
 * </pre>
 */
final class ClientLogin {

    /**
     * PostgreSQL's default is 4096, and owners can choose another count for their roles. The platform computes the hash
     * when it logs in for a user, and this many iterations take some tens of milliseconds.
     */
    private static final int MAX_ITERATIONS = 65_536;

    private static final String UNPROVEN = "the server did not prove that it knows the password";

    sealed interface Step {}

    record Say(ByteString message) implements Step {}

    /** The login has failed. */
    record Refused(Report why) implements Step {}

    enum Bare implements Step {
        LISTEN,
        LOGGED_IN
    }

    /** Empty for an empty password, which no role can have. */
    private final Optional<ScramClient> scram;

    private boolean isProven;

    ClientLogin(String password) {
        scram = Optional.of(password)
                .filter(text -> !text.isEmpty())
                .map(text -> ScramClient.builder()
                        .advertisedMechanisms(List.of(ScramExchange.SCRAM))
                        // The server takes the user from the startup packet.
                        .username("*")
                        .password(text.toCharArray())
                        .stringPreparation(StringPreparation.POSTGRESQL_PREPARATION)
                        .build());
    }

    Step hear(BackendMessage message) {
        return switch (message) {
            case Authentication authentication ->
                scram.map(client -> authenticate(client, authentication))
                        .orElseGet(() -> refused("28P01", "the password is empty"));
            case Report report -> report.error() ? new Refused(report) : Bare.LISTEN;
            default -> Bare.LISTEN;
        };
    }

    private Step authenticate(ScramClient client, Authentication message) {
        return switch (message.kind()) {
            case SASL ->
                new Say(GatewayConnector.bytes(out -> ClientMessages.saslInitialResponse(
                        out, ScramExchange.SCRAM, bytes(client.clientFirstMessage()))));
            case SASL_CONTINUE -> prove(client, message.data());
            case SASL_FINAL -> verify(client, message.data());
            case OK -> isProven ? Bare.LOGGED_IN : refused("28000", UNPROVEN);
            case OTHER -> refused("3D000", "this database does not accept SQL over HTTP");
        };
    }

    private static Step prove(ScramClient client, String serverFirst) {
        try {
            int iterations = client.serverFirstMessage(serverFirst).getIterationCount();
            if (iterations > MAX_ITERATIONS) {
                return refused(
                        "28000",
                        "the password of this role was hashed with scram_iterations = " + iterations + ", but at most "
                                + MAX_ITERATIONS + " are supported here");
            }
            byte[] proof = bytes(client.clientFinalMessage());
            return new Say(GatewayConnector.bytes(out -> ClientMessages.saslResponse(out, proof)));
        } catch (ScramException | IllegalArgumentException | IllegalStateException e) {
            return refused("08P01", "malformed SCRAM message");
        }
    }

    private Step verify(ScramClient client, String serverFinal) {
        try {
            client.serverFinalMessage(serverFinal);
            isProven = true;
            return Bare.LISTEN;
        } catch (ScramException | IllegalArgumentException | IllegalStateException e) {
            return refused("28000", UNPROVEN);
        }
    }

    private static byte[] bytes(Object scramMessage) {
        return scramMessage.toString().getBytes(StandardCharsets.UTF_8);
    }

    private static Step refused(String sqlState, String message) {
        return new Refused(SqlErrors.report(sqlState, message));
    }
}
