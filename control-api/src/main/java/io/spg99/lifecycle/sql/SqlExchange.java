package io.spg99.lifecycle.sql;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.netty.buffer.ByteBuf;
import io.spg99.gateway.wire.BackendMessage;
import io.spg99.gateway.wire.BackendMessage.Bare;
import io.spg99.gateway.wire.BackendMessage.Report;
import io.spg99.gateway.wire.ClientMessages;
import io.spg99.gateway.wire.FrameDecoder;
import io.spg99.lifecycle.model.Json;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.util.ByteString;
import org.apache.pekko.util.ByteStringBuilder;
import org.jspecify.annotations.Nullable;

/**
 * The PostgreSQL protocol exchange of one SQL request with the Gateway: bytes in, bytes out. It belongs to one stream;
 * other threads may call only {@link #key} and {@link #outcome}.
 *
 * <pre>
 * login, ReadyForQuery
 * for each turn: Parse Bind Describe Execute, for each of its statements; Sync    results, ReadyForQuery
 * Terminate
 * </pre>
 */
final class SqlExchange {

    /** Notices of one request that are told; a loop may raise any number. */
    private static final int MAX_NOTICES = 200;

    private static final Report NO_COPY =
            SqlErrors.report("0A000", "COPY needs a connection of PostgreSQL: use psql or a driver");

    private static final ByteString SILENCE = ByteString.emptyByteString();

    private enum Phase {
        LOGIN,
        /** Logged in; the database may have to wake. */
        WAKING,
        RUNNING,
        OVER
    }

    private final SqlLogin as;
    private final SqlWork work;
    private final SqlSettings settings;
    private final SqlSlots.Slot slot;
    private final ClientLogin login;
    private final BackendMessages messages;
    private final CompletableFuture<SqlOutcome> outcome = new CompletableFuture<>();
    private final List<ByteString> results = new ArrayList<>();
    private final List<Map<String, String>> notices = new ArrayList<>();

    private Phase phase = Phase.LOGIN;
    private volatile BackendMessage.@Nullable Key key;

    /** Of the turn that runs, and of the statement in it whose result comes. */
    private int turn = -1;

    private int statement;
    private long begun;
    private @Nullable ResultJson result;
    private int resultBytes;
    private @Nullable Report error;
    private int errorOffset;
    private long answerBytes;

    SqlExchange(SqlRequest request, SqlSettings settings, SqlSlots.Slot slot) {
        this.as = request.as();
        this.work = request.work();
        this.settings = settings;
        this.slot = slot;
        this.login = new ClientLogin(as.password());
        this.messages = new BackendMessages((int) Math.min(settings.maxAnswerBytes(), Integer.MAX_VALUE / 2));
    }

    /** What ends it before its time; empty until the Gateway has told. */
    Optional<BackendMessage.Key> key() {
        return Optional.ofNullable(key);
    }

    CompletionStage<SqlOutcome> outcome() {
        return outcome.minimalCompletionStage();
    }

    /** Also after it was given up. */
    boolean isAnswered() {
        return outcome.isDone();
    }

    /** Whether there is nothing more to hear. */
    boolean isOver() {
        return phase == Phase.OVER;
    }

    ByteString begin() {
        return GatewayConnector.bytes(out -> ClientMessages.startup(out, as.startup()));
    }

    /** @return what to say now; may be nothing */
    ByteString hear(ByteString bytes) {
        messages.add(bytes);
        ByteStringBuilder answer = new ByteStringBuilder();
        try {
            while (phase != Phase.OVER) {
                Optional<FrameDecoder.Frame> frame = messages.next();
                if (frame.isEmpty()) {
                    break;
                }
                answer.append(hear(BackendMessage.read(frame.get())));
            }
        } catch (TooLargeException e) {
            end(SqlOutcome.Limited.ANSWER_TOO_LARGE);
        } catch (IOException e) {
            throw new IllegalStateException("result not written as JSON", e);
        }
        return answer.result();
    }

    /** Only the answer to a script has a place for notices. */
    private void keep(Report notice) throws TooLargeException {
        if (work.form().isScript() && notices.size() < MAX_NOTICES) {
            Map<String, String> json = SqlErrors.json(notice, 0);
            notices.add(json);
            hold(json.values().stream().mapToLong(String::length).sum());
        }
    }

    private ByteString hear(BackendMessage message) throws TooLargeException, IOException {
        if (message instanceof BackendMessage.Key told) {
            key = told;
            return SILENCE;
        }
        if (message instanceof Report report && !report.error()) {
            keep(report);
            return SILENCE;
        }
        return switch (phase) {
            case LOGIN -> logIn(message);
            case WAKING, RUNNING -> run(message);
            case OVER -> SILENCE;
        };
    }

    private ByteString logIn(BackendMessage message) {
        return switch (login.hear(message)) {
            case ClientLogin.Say say -> say.message();
            case ClientLogin.Refused refused -> {
                error = refused.why();
                yield finish();
            }
            case ClientLogin.Bare.LOGGED_IN -> {
                phase = Phase.WAKING;
                yield SILENCE;
            }
            case ClientLogin.Bare.LISTEN -> SILENCE;
        };
    }

    private ByteString run(BackendMessage message) throws TooLargeException, IOException {
        switch (message) {
            case BackendMessage.Fields fields -> {
                result().fields(fields.fields());
                holdResult(result().size());
            }
            case BackendMessage.Row row -> {
                result().row(row);
                holdResult(result().size());
            }
            case BackendMessage.Complete complete -> endStatement(Optional.of(complete.tag()));
            case Bare.EMPTY_QUERY -> endStatement(Optional.of(""));
            case Bare.SUSPENDED -> endStatement(Optional.empty());
            case Bare.COPY_IN -> {
                fail(NO_COPY);
                return GatewayConnector.bytes(out -> {
                    ClientMessages.copyFail(out, "not over HTTP");
                    // The one before was for the data that did not come.
                    ClientMessages.sync(out);
                });
            }
            case Bare.COPY_OUT -> {
                // Only the end of the connection ends that.
                fail(NO_COPY);
                return finish();
            }
            case Report failure -> {
                fail(failure);
                if (phase == Phase.WAKING || failure.field('V').equals("FATAL")) {
                    return finish();
                }
            }
            case BackendMessage.Ready ready -> {
                return next();
            }
            case BackendMessage.Authentication authentication -> {}
            case BackendMessage.Key told -> {}
            case Bare.NO_DATA, Bare.OTHER -> {}
        }
        return SILENCE;
    }

    private SqlStatement current() {
        return work.turns().get(turn).get(statement);
    }

    private ResultJson result() {
        ResultJson current = result;
        if (current == null) {
            current = new ResultJson(work.form());
            result = current;
        }
        return current;
    }

    /** @param bytes that it has now */
    private void holdResult(int bytes) throws TooLargeException {
        int before = resultBytes;
        resultBytes = bytes;
        hold(bytes - before);
    }

    private void hold(long bytes) throws TooLargeException {
        answerBytes += bytes;
        if (answerBytes > settings.maxAnswerBytes()) {
            throw new TooLargeException();
        }
        if (!slot.hold(bytes)) {
            end(SqlOutcome.Limited.NO_MEMORY);
        }
    }

    private void endStatement(Optional<String> tag) throws TooLargeException, IOException {
        if (current().isAsked()) {
            ByteString json = result().end(tag, System.nanoTime() - begun);
            results.add(json);
            holdResult(json.size());
        }
        result = null;
        resultBytes = 0;
        statement++;
    }

    private void fail(Report failure) {
        if (error == null) {
            error = failure;
            errorOffset = turn < 0 ? 0 : current().offset();
        }
    }

    private ByteString next() {
        phase = Phase.RUNNING;
        if (error != null || turn + 1 == work.turns().size()) {
            return finish();
        }
        turn++;
        statement = 0;
        begun = System.nanoTime();
        return GatewayConnector.bytes(out -> say(out, work.turns().get(turn)));
    }

    private void say(ByteBuf out, List<SqlStatement> statements) {
        statements.forEach(next -> ClientMessages.statement(out, next.text(), next.parameters(), work.maxRows()));
        ClientMessages.sync(out);
    }

    private ByteString finish() {
        Report failure = error;
        end(
                failure == null || work.form().isScript()
                        ? new SqlOutcome.Answered(answer(failure))
                        : new SqlOutcome.Failed(SqlErrors.json(failure, errorOffset)));
        return GatewayConnector.bytes(ClientMessages::terminate);
    }

    private void end(SqlOutcome with) {
        phase = Phase.OVER;
        outcome.complete(with);
    }

    private ByteString answer(@Nullable Report failure) {
        if (!work.form().isList()) {
            return results.getFirst();
        }
        ByteStringBuilder json = new ByteStringBuilder();
        json.append(ByteString.fromString("{\"results\":["));
        for (int i = 0; i < results.size(); i++) {
            json.append(ByteString.fromString(i == 0 ? "" : ",")).append(results.get(i));
        }
        json.append(ByteString.fromString("]"));
        if (work.form().isScript()) {
            json.append(ByteString.fromString(",\"notices\":" + text(notices) + ",\"error\":"
                    + (failure == null ? "null" : text(SqlErrors.json(failure, errorOffset)))));
        }
        return json.append(ByteString.fromString("}")).result();
    }

    private static String text(Object value) {
        try {
            return Json.MAPPER.writeValueAsString(value);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("not written as JSON: type=" + value.getClass(), e);
        }
    }

    /** The connection has ended: by itself, or because of {@code failure}. */
    void lost(@Nullable Throwable failure) {
        Report last = error;
        if (last != null && phase != Phase.OVER) {
            finish();
            return;
        }
        end(new SqlOutcome.Lost(failure == null ? "the connection was closed" : failure.toString()));
    }

    /** Nobody waits for the answer any more, or not for longer. */
    void give(SqlOutcome instead) {
        outcome.complete(instead);
    }
}
