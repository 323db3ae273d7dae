package io.spg99.control.sql.runner;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.spg99.gateway.login.ScramExchange;
import io.spg99.gateway.login.ScramVerifier;
import io.spg99.lifecycle.metrics.Meter;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.pgwire.ServerMessages;
import io.spg99.pgwire.SqlError;
import java.time.Duration;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.util.ByteString;
import org.junit.jupiter.api.Test;

/** A conversation with a server that says what it is told to, in pieces of any size. */
class SqlExchangeTest {

    private static final SqlSettings SETTINGS =
            new SqlSettings(100_000, 1_000, 100_000, Duration.ofMinutes(1), 10, 2, 10);

    private static final SqlLogin ADA = new SqlLogin("ada", "pencil", "app", Map.of());

    private static final BitSet TEXT = new BitSet();

    private final SqlSlots slots = new SqlSlots(SETTINGS);
    private final SqlSlots.Slot slot = slots.take(ADA, refused -> {}).orElseThrow();

    private SqlExchange talk(SqlWork work) {
        return new SqlExchange(
                new SqlRequest(ADA, work, new SqlEgress(Optional.empty(), Meter.NONE)),
                SETTINGS,
                slot,
                RowTransfer.NONE);
    }

    private static ByteString said(Consumer<ByteBuf> messages) {
        return GatewayConnector.bytes(messages);
    }

    /** Whatever size the pieces have, they say the same. */
    private static ByteString hear(SqlExchange talk, ByteString bytes, int pieceBytes) {
        ByteString answer = ByteString.emptyByteString();
        for (int at = 0; at < bytes.size(); at += pieceBytes) {
            answer = answer.concat(talk.hear(bytes.slice(at, at + pieceBytes)));
        }
        return answer;
    }

    /** The data of a SASL message, after type, length and {@code skipped} bytes. */
    private static byte[] sasl(ByteString message, int skipped) {
        byte[] bytes = message.toArray();
        return Arrays.copyOfRange(bytes, 5 + skipped, bytes.length);
    }

    private static void logIn(SqlExchange talk, int pieceBytes) throws ScramExchange.ScramException {
        ScramExchange server = new ScramExchange(
                ScramVerifier.of("pencil", new byte[] {1, 2}, 4096), Optional.empty(), new byte[0], "server");
        ByteString first = hear(
                talk, said(out -> ServerMessages.authenticationSasl(out, ScramExchange.mechanisms(true))), pieceBytes);
        byte[] challenge = server.first(true, ScramExchange.SCRAM, sasl(first, ScramExchange.SCRAM.length() + 1 + 4));
        ByteString last =
                hear(talk, said(out -> ServerMessages.authenticationSaslContinue(out, challenge)), pieceBytes);
        byte[] proof = server.last(sasl(last, 0));
        assertEquals(
                ByteString.emptyByteString(),
                hear(
                        talk,
                        said(out -> {
                            ServerMessages.authenticationSaslFinal(out, proof);
                            ServerMessages.authenticationOk(out);
                            ServerMessages.backendKeyData(out, 7, 8);
                        }),
                        pieceBytes));
        assertEquals(7, talk.key().orElseThrow().processId());
    }

    private static void rows(ByteBuf out, String... values) {
        ServerMessages.rowDescription(out, List.of("v"), TEXT, TEXT);
        for (String value : values) {
            ServerMessages.dataRow(out, List.of(value), TEXT);
        }
    }

    private static ByteString ready(char status) {
        return said(out -> ServerMessages.readyForQuery(out, (byte) status));
    }

    /** The types of these messages, a letter for each. */
    private static String types(ByteString messages) {
        StringBuilder types = new StringBuilder();
        for (ByteBuf in = Unpooled.wrappedBuffer(messages.toArray()); in.isReadable(); ) {
            types.append((char) in.readByte());
            in.skipBytes(in.readInt() - Integer.BYTES);
        }
        return types.toString();
    }

    private static SqlOutcome outcome(SqlExchange talk) {
        assertTrue(talk.isOver());
        return talk.outcome().toCompletableFuture().join();
    }

    private static JsonNode json(SqlExchange talk) throws Exception {
        return ApiJson.MAPPER.readTree(assertInstanceOf(SqlOutcome.Answered.class, outcome(talk))
                .json()
                .toArray());
    }

    private static SqlWork single() {
        return single("SELECT v");
    }

    private static SqlWork single(String statement) {
        return SqlWork.single(new SqlStatement(statement, List.of(), 0, true), true, true);
    }

    @Test
    void givenAServerThatDoesNotConfirmReadOnlyMode_whenItIsReady_thenNoStatementIsSent() throws Exception {
        SqlLogin login = ReadOnlyMode.requestIn(new SqlLogin("ada", "pencil", "app", Map.of()));
        SqlExchange talk = new SqlExchange(
                new SqlRequest(login, single(), new SqlEgress(Optional.empty(), Meter.NONE)),
                SETTINGS,
                slot,
                RowTransfer.NONE);
        logIn(talk, 100);

        assertEquals("X", types(talk.hear(ready('I'))));
        assertTrue(outcome(talk).toString().contains("0A000"), outcome(talk).toString());
    }

    @Test
    void givenAnAnswerInPiecesOfAnySize_whenHeard_thenItIsTheSame() throws Exception {
        for (int pieceBytes : new int[] {1, 2, 7, 10_000}) {
            SqlExchange talk = talk(single());
            logIn(talk, pieceBytes);
            assertFalse(hear(talk, ready('I'), pieceBytes).isEmpty());
            hear(
                    talk,
                    said(out -> {
                        rows(out, "one", "zwölf");
                        ServerMessages.commandComplete(out, "SELECT 2");
                        ServerMessages.readyForQuery(out, (byte) 'I');
                    }),
                    pieceBytes);
            assertTrue(talk.isOver());
            assertEquals("[[\"one\"],[\"zwölf\"]]", json(talk).path("rows").toString());
            assertEquals(2, json(talk).path("rowCount").asInt());
        }
    }

    @Test
    void givenAScript_whenAStatementFails_thenTheNextIsNotSentAndTheFirstHasItsResult() throws Exception {
        SqlExchange talk = talk(SqlWork.script("SELECT 1; SELECT x; SELECT 3", 10));
        logIn(talk, 1000);
        ByteString first = talk.hear(ready('I'));
        assertTrue(first.utf8String().contains("SELECT 1"));
        ByteString second = talk.hear(said(out -> {
            rows(out, "1");
            ServerMessages.commandComplete(out, "SELECT 1");
            ServerMessages.readyForQuery(out, (byte) 'I');
        }));
        assertTrue(second.utf8String().contains("SELECT x"));
        ByteString third = talk.hear(said(out -> {
            ServerMessages.error(out, new SqlError("42703", "no x"));
            ServerMessages.readyForQuery(out, (byte) 'I');
        }));
        assertEquals("SX", types(third));
        assertEquals(1, json(talk).path("results").size());
        assertEquals("42703", json(talk).at("/error/code").asText());
    }

    @Test
    void givenAnAnswerThatIsTooLarge_whenHeard_thenItIsCancelledAndRolledBack() throws Exception {
        for (String value : List.of("x".repeat(400), "x".repeat(300_000))) {
            SqlExchange talk = talk(single());
            logIn(talk, 1000);
            assertEquals("PBDEH", types(talk.hear(ready('I'))), "no Sync, which would commit");
            assertEquals("", types(hear(talk, said(out -> rows(out, value, value, value)), 9_000)));
            assertTrue(talk.stopped().toCompletableFuture().isDone());
            ByteString reply = talk.hear(said(out -> ServerMessages.commandComplete(out, "SELECT 3")));
            assertTrue(reply.utf8String().contains("ROLLBACK"));
            talk.hear(ready('I'));
            assertEquals(SqlOutcome.Limited.ANSWER_TOO_LARGE, outcome(talk));
        }
    }

    @Test
    void givenAStatementWithoutRows_whenSent_thenItTakesOneRoundTrip() throws Exception {
        SqlExchange talk = talk(single("INSERT INTO t VALUES (1)"));
        logIn(talk, 1000);
        assertEquals("PBDES", types(talk.hear(ready('I'))));
    }

    @Test
    void givenTheGatewayDoubtsACommit_whenNoneWasRequested_thenNothingHappened() throws Exception {
        for (String statement : List.of("INSERT INTO t VALUES (1) RETURNING *", "INSERT INTO t VALUES (1)")) {
            SqlExchange talk = talk(single(statement));
            logIn(talk, 1000);
            talk.hear(ready('I'));
            talk.hear(said(out -> ServerMessages.fatal(out, new SqlError("08007", "transaction resolution unknown"))));
            if (statement.contains("RETURNING")) {
                assertInstanceOf(SqlOutcome.Lost.class, outcome(talk));
            } else {
                Map<String, String> error =
                        assertInstanceOf(SqlOutcome.Failed.class, outcome(talk)).error();
                assertEquals("08007", error.get("code"));
                assertEquals("unknown", error.get("outcome"));
            }
        }
    }

    @Test
    void givenNoticesWithoutEnd_whenHeard_thenTheyAreLeftOutAndFailNothing() throws Exception {
        SqlExchange talk = talk(SqlWork.script("DO 'many'", 10));
        logIn(talk, 1000);
        talk.hear(ready('I'));
        for (int length : new int[] {5, 400, 300_000, 5}) {
            hear(talk, said(out -> ServerMessages.notice(out, new SqlError("00000", "x".repeat(length)))), 9_000);
        }
        talk.hear(said(out -> ServerMessages.commandComplete(out, "DO")).concat(ready('I')));
        assertTrue(json(talk).path("error").isNull());
        assertEquals(
                List.of("xxxxx", "3 more notices were left out of this answer"),
                json(talk).path("notices").findValuesAsText("message"));
    }

    @Test
    void givenAHugeError_whenHeard_thenItIsCutAndKeepsItsCode() throws Exception {
        SqlExchange talk = talk(single());
        logIn(talk, 1000);
        talk.hear(ready('I'));
        ByteString error = said(out -> ServerMessages.error(out, new SqlError("22P02", "x".repeat(1 << 20))));
        hear(talk, error.concat(ready('I')), 9_000);
        Map<String, String> told =
                assertInstanceOf(SqlOutcome.Failed.class, outcome(talk)).error();
        assertEquals("22P02", told.get("code"));
        assertTrue(String.valueOf(told.get("message")).matches("x{1000,262144}"));
    }

    /** Somebody who does not know the password must not get the statements. */
    @Test
    void givenAServerThatProvesNothing_whenItSaysWelcome_thenNothingIsSentToIt() {
        SqlExchange talk = talk(single());
        ByteString answer = talk.hear(said(out -> {
            ServerMessages.authenticationOk(out);
            ServerMessages.readyForQuery(out, (byte) 'I');
        }));
        assertFalse(answer.utf8String().contains("SELECT"));
        assertTrue(talk.isOver());
    }

    @Test
    void givenThePlacesOfAUser_whenAllAreTaken_thenAnotherUserHasOne() {
        SqlSlots.Slot second = slots.take(ADA, refused -> {}).orElseThrow();
        assertTrue(slots.take(ADA, refused -> assertEquals(SqlOutcome.Limited.TOO_MANY_OF_USER, refused))
                .isEmpty());
        assertTrue(slots.take(new SqlLogin("bob", "pen", "app", Map.of()), refused -> {})
                .isPresent());
        assertTrue(second.hold(60_000));
        assertFalse(slot.hold(60_000));
        second.close();
        assertTrue(slot.hold(60_000));
        assertTrue(slots.take(ADA, refused -> {}).isPresent());
    }

    @Test
    void givenARefusedPassword_thenItGetsFewerPlacesUntilALoginWithItSucceeds() throws Exception {
        SqlWork work = single();
        talk(work).hear(said(out -> ServerMessages.fatal(out, new SqlError("28P01", "wrong password"))));
        slot.close();

        SqlSlots.Slot only = slots.take(ADA, refused -> {}).orElseThrow();
        assertTrue(slots.take(ADA, refused -> assertEquals(SqlOutcome.Limited.TOO_MANY_OF_WRONG_PASSWORD, refused))
                .isEmpty());

        logIn(
                new SqlExchange(
                        new SqlRequest(ADA, work, new SqlEgress(Optional.empty(), Meter.NONE)),
                        SETTINGS,
                        only,
                        RowTransfer.NONE),
                1_000);
        assertTrue(slots.take(ADA, refused -> {}).isPresent());
    }

    @Test
    void givenBytesThatAreNoMessageYet_whenTheyAreTaken_thenNoneIsLost() throws Exception {
        BackendMessages messages = new BackendMessages(1000);
        ByteBuf out = Unpooled.buffer();
        ServerMessages.readyForQuery(out, (byte) 'I');
        ServerMessages.commandComplete(out, "SELECT 1");
        ByteString bytes = ByteString.fromArray(ByteBufUtil.getBytes(out));
        messages.add(bytes.take(8));
        assertTrue(messages.next().isPresent());
        assertTrue(messages.next().isEmpty());
        messages.add(bytes.drop(8));
        assertEquals(bytes.drop(6), messages.rest());
    }
}
