package io.spg99.control.sql.runner;

import io.netty.buffer.ByteBuf;
import io.spg99.pgwire.BackendMessage;
import io.spg99.pgwire.ClientMessages;
import io.spg99.pgwire.FrameDecoder;
import io.spg99.pgwire.Protocol;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The PostgreSQL protocol exchange of one SQL request with the Gateway: bytes in, bytes out. It logs in and finds the
 * messages, and {@link SqlRun} runs the statements. The methods are synchronized, because timers and the HTTP
 * connection stop an exchange from their own threads.
 */
final class SqlExchange {

    /**
     * A longer message is not simply buffered: a row must fit into the answer, an error or notice is cut, and anything
     * else is skipped. The description of the widest possible result is shorter.
     */
    private static final int LARGE_MESSAGE_BYTES = 256 * 1024;

    private final SqlLogin as;
    private final SqlSlots.Slot slot;
    private final SqlEgress egress;
    private final ClientLogin login;
    private final SqlRun run;
    private final RowTransfer transfer;
    private final BackendMessages messages = new BackendMessages(Integer.MAX_VALUE - 1);
    private final CompletableFuture<SqlOutcome> outcome = new CompletableFuture<>();
    private final CompletableFuture<Void> stopped = new CompletableFuture<>();

    private boolean loggedIn;
    private boolean awaitsReadOnlyMode;
    private Optional<BackendMessage.Key> key = Optional.empty();

    SqlExchange(SqlRequest request, SqlSettings settings, SqlSlots.Slot slot, RowTransfer transfer) {
        this.slot = slot;
        this.transfer = transfer;
        this.egress = request.egress();
        this.as = egress.announceIn(request.as());
        this.awaitsReadOnlyMode = ReadOnlyMode.isRequestedIn(as);
        this.login = new ClientLogin(as.password());
        this.run = new SqlRun(
                request.work(), new SqlAnswer(request.work().form(), settings, slot), () -> stopped.complete(null));
    }

    /** The key for cancel requests; empty until the Gateway has sent it. */
    synchronized Optional<BackendMessage.Key> key() {
        return key;
    }

    CompletionStage<SqlOutcome> outcome() {
        return outcome.minimalCompletionStage();
    }

    /** Completes when the statement that runs must be cancelled. */
    CompletionStage<Void> stopped() {
        return stopped.minimalCompletionStage();
    }

    boolean isOver() {
        return outcome.isDone();
    }

    ByteString begin() {
        return GatewayConnector.bytes(out -> ClientMessages.startup(out, as.startup()));
    }

    /** The outcome follows when PostgreSQL has said what became of the statement, or when the connection ends. */
    synchronized void stop(SqlFailure reason) {
        run.stop(reason);
    }

    /** @param failure null if the connection was closed in order */
    synchronized void lost(@Nullable Throwable failure) {
        run.lost(failure == null ? "the connection was closed" : failure.toString());
        run.outcome().ifPresent(outcome::complete);
    }

    /** Takes bytes from the Gateway, and returns the bytes to send now, which may be none. */
    synchronized ByteString hear(ByteString bytes) {
        messages.add(bytes);
        ByteString reply = GatewayConnector.bytes(this::hearAll);
        run.outcome().ifPresent(outcome::complete);
        return reply;
    }

    private void hearAll(ByteBuf out) {
        try {
            while (run.outcome().isEmpty()) {
                Optional<FrameDecoder.Frame> frame = next();
                if (frame.isEmpty()) {
                    return;
                }
                hear(frame.get(), out);
            }
        } catch (OversizedMessageException e) {
            run.lost("the Gateway sent a message with an invalid length");
        } catch (IOException e) {
            throw new IllegalStateException("a result was not written as JSON", e);
        }
        ClientMessages.terminate(out);
    }

    private Optional<FrameDecoder.Frame> next() throws OversizedMessageException {
        while (messages.nextBytes() > LARGE_MESSAGE_BYTES) {
            byte type = messages.nextType();
            if (type == Protocol.ERROR_RESPONSE || type == Protocol.NOTICE_RESPONSE) {
                return messages.nextReportCutTo(LARGE_MESSAGE_BYTES);
            }
            if (type == Protocol.DATA_ROW && run.admits(messages.nextBytes())) {
                break;
            }
            messages.skip();
        }
        return messages.next();
    }

    private void hear(FrameDecoder.Frame frame, ByteBuf out) throws IOException {
        if (awaitsReadOnlyMode && frame.type() == Protocol.PARAMETER_STATUS) {
            awaitsReadOnlyMode = !ReadOnlyMode.isConfirmedBy(frame.body());
        }
        // The messages before the key come from the Gateway itself, and never from a tenant's server.
        if (frame.type() == Protocol.PARAMETER_STATUS && loggedIn && key.isEmpty()) {
            egress.hear(frame.body());
            return;
        }
        BackendMessage message = BackendMessage.read(frame);
        if (message instanceof BackendMessage.Key told) {
            key = Optional.of(told);
        } else if (awaitsReadOnlyMode && message instanceof BackendMessage.Ready) {
            run.hear(ReadOnlyMode.NOT_CONFIRMED, out);
        } else if (loggedIn) {
            if (!transfer.takes(message)) {
                run.hear(message, out);
            }
        } else {
            ClientLogin.Step step = login.hear(message);
            slot.observe(step);
            switch (step) {
                case ClientLogin.Say say -> out.writeBytes(say.message().toArray());
                case ClientLogin.Refused refused -> run.hear(refused.why(), out);
                case ClientLogin.Bare.LOGGED_IN -> loggedIn = true;
                case ClientLogin.Bare.LISTEN -> {}
            }
        }
    }
}
