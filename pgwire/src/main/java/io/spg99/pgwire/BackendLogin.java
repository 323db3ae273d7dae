package io.spg99.pgwire;

import io.netty.buffer.ByteBuf;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Reads a backend's messages between StartupMessage and the first ReadyForQuery. It collects those that the client
 * gets: ParameterStatus, notices and ReadyForQuery. The others concern only the Gateway.
 */
public final class BackendLogin {

    /** A backend's messages at the login are far smaller than this. */
    private static final int MAX_MESSAGE = 65_536;

    private static final int MAX_COLLECTED = 262_144;

    private final FrameDecoder frames = new FrameDecoder(MAX_MESSAGE);
    /** The name of a parameter that the client must not see. */
    private final String hidden;

    private String hiddenValue = "";
    private int processId;
    private int secretKey;

    /** @param hidden name of a parameter that is kept from the client */
    public BackendLogin(String hidden) {
        this.hidden = hidden;
    }

    /** Returns the value of the parameter that is kept from the client, or empty if the backend has sent none. */
    public String hiddenValue() {
        return hiddenValue;
    }

    public sealed interface Step {}

    /** More bytes are needed. */
    public enum Waiting implements Step {
        INSTANCE
    }

    /** The backend asks for a password in clear text. */
    public enum WantsPassword implements Step {
        INSTANCE
    }

    /** The first ReadyForQuery has arrived. The key is for cancel requests. */
    public record LoggedIn(int processId, int secretKey) implements Step {
        @Override
        public String toString() {
            return "LoggedIn[processId=" + processId + "]";
        }
    }

    /** The backend refused. */
    public record Refused(SqlError error) implements Step {}

    /** The backend violates the protocol, or asks for an authentication method that the Gateway lacks. */
    public record Unexpected(String what) implements Step {}

    /** Returns the parameters among the messages that were collected for the client. It consumes nothing. */
    public static Map<String, String> parameters(ByteBuf collected) {
        Map<String, String> parameters = new TreeMap<>();
        ByteBuf in = collected.duplicate();
        FrameDecoder decoder = new FrameDecoder(MAX_MESSAGE);
        while (decoder.decode(in) instanceof Decoded.Message<FrameDecoder.Frame> message) {
            if (message.value().type() == Protocol.PARAMETER_STATUS) {
                ByteBuf body = message.value().body();
                Optional<String> name = BackendStream.string(body);
                Optional<String> value = BackendStream.string(body);
                name.ifPresent(key -> parameters.put(key, value.orElse("")));
            }
        }
        return parameters;
    }

    /** Consumes whole messages of {@code in}, up to the first ReadyForQuery; appends to {@code forClient}. */
    public Step feed(ByteBuf in, ByteBuf forClient) {
        while (true) {
            switch (frames.decode(in)) {
                case Decoded.Message<FrameDecoder.Frame> message -> {
                    Optional<Step> step = onFrame(message.value(), forClient);
                    if (step.isPresent()) {
                        return step.get();
                    }
                }
                case Decoded.NeedMore<FrameDecoder.Frame> more -> {
                    return Waiting.INSTANCE;
                }
                case Decoded.Malformed<FrameDecoder.Frame> malformed -> {
                    return new Unexpected(malformed.error().message());
                }
            }
        }
    }

    private Optional<Step> onFrame(FrameDecoder.Frame frame, ByteBuf forClient) {
        ByteBuf body = frame.body();
        return switch (frame.type()) {
            case Protocol.AUTHENTICATION -> onAuthentication(body);
            case Protocol.BACKEND_KEY_DATA -> onKey(body);
            case Protocol.PARAMETER_STATUS -> isHidden(body) ? Optional.empty() : collect(frame, forClient);
            case Protocol.NOTICE_RESPONSE, Protocol.READY_FOR_QUERY -> collect(frame, forClient);
            case Protocol.ERROR_RESPONSE -> Optional.of(new Refused(error(body)));
            default -> Optional.of(new Unexpected("message type " + frame.type()));
        };
    }

    private boolean isHidden(ByteBuf body) {
        ByteBuf in = body.duplicate();
        if (!BackendStream.string(in).filter(hidden::equals).isPresent()) {
            return false;
        }
        hiddenValue = BackendStream.string(in).orElse("");
        return true;
    }

    private static Optional<Step> onAuthentication(ByteBuf body) {
        int kind = body.readableBytes() >= Integer.BYTES ? body.readInt() : -1;
        if (kind == Protocol.AUTH_CLEARTEXT) {
            return Optional.of(WantsPassword.INSTANCE);
        }
        return kind == Protocol.AUTH_OK
                ? Optional.empty()
                : Optional.of(new Unexpected("authentication request " + kind + " in place of AuthenticationOk"));
    }

    private Optional<Step> onKey(ByteBuf body) {
        if (body.readableBytes() != 2 * Integer.BYTES) {
            return Optional.of(new Unexpected("BackendKeyData of " + body.readableBytes() + " bytes"));
        }
        processId = body.readInt();
        secretKey = body.readInt();
        return Optional.empty();
    }

    private Optional<Step> collect(FrameDecoder.Frame frame, ByteBuf forClient) {
        if (forClient.readableBytes() + frame.body().readableBytes() > MAX_COLLECTED) {
            return Optional.of(new Unexpected("more than " + MAX_COLLECTED + " bytes before ReadyForQuery"));
        }
        int start = ServerMessages.begin(forClient, frame.type());
        forClient.writeBytes(frame.body());
        ServerMessages.end(forClient, start);
        return frame.type() == Protocol.READY_FOR_QUERY
                ? Optional.of(new LoggedIn(processId, secretKey))
                : Optional.empty();
    }

    static SqlError error(ByteBuf body) {
        return new SqlError(
                BackendStream.field(body, 'C'), BackendStream.field(body, 'M'), BackendStream.field(body, 'H'));
    }
}
