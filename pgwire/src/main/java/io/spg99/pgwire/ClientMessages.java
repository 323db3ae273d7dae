package io.spg99.pgwire;

import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Encodes a client's messages. The Gateway uses this towards backends, and so do programs that are clients of the
 * Gateway.
 */
public final class ClientMessages {

    private ClientMessages() {}

    /** StartupMessage of protocol 3.0. */
    public static void startup(ByteBuf out, Map<String, String> parameters) {
        int start = out.writerIndex();
        out.writeInt(0).writeInt(Protocol.VERSION_3_0);
        parameters.forEach((name, value) -> {
            ServerMessages.string(out, name);
            ServerMessages.string(out, value);
        });
        out.writeByte(0);
        ServerMessages.end(out, start);
    }

    public static void cancelRequest(ByteBuf out, int processId, int secretKey) {
        out.writeInt(16).writeInt(Protocol.CANCEL_REQUEST).writeInt(processId).writeInt(secretKey);
    }

    public static void query(ByteBuf out, String sql) {
        ServerMessages.ofString(out, Protocol.QUERY, sql);
    }

    /**
     * Writes a Parse.
     *
     * @param name the bytes of the statement's name
     * @param body what follows the name: the text with its zero, and the parameters' types
     */
    public static void parse(ByteBuf out, byte[] name, byte[] body) {
        int start = ServerMessages.begin(out, Protocol.PARSE);
        out.writeBytes(name).writeByte(0).writeBytes(body);
        ServerMessages.end(out, start);
    }

    /** Describe of a prepared statement. */
    public static void describe(ByteBuf out, byte[] name) {
        ofStatement(out, Protocol.DESCRIBE, name);
    }

    /** Close of a prepared statement. */
    public static void close(ByteBuf out, byte[] name) {
        ofStatement(out, Protocol.CLOSE, name);
    }

    private static void ofStatement(ByteBuf out, byte type, byte[] name) {
        int start = ServerMessages.begin(out, type);
        out.writeByte('S').writeBytes(name).writeByte(0);
        ServerMessages.end(out, start);
    }

    /** PasswordMessage with the password in clear text. */
    public static void password(ByteBuf out, String password) {
        ServerMessages.ofString(out, Protocol.PASSWORD, password);
    }

    public static void saslInitialResponse(ByteBuf out, String mechanism, byte[] data) {
        int start = ServerMessages.begin(out, Protocol.PASSWORD);
        ServerMessages.string(out, mechanism);
        out.writeInt(data.length).writeBytes(data);
        ServerMessages.end(out, start);
    }

    public static void saslResponse(ByteBuf out, byte[] data) {
        int start = ServerMessages.begin(out, Protocol.PASSWORD);
        out.writeBytes(data);
        ServerMessages.end(out, start);
    }

    /**
     * Writes one unnamed statement in the extended protocol: Parse, Bind, Describe and Execute. The server chooses the
     * parameters' types, and all values are in text format.
     *
     * @param portal a named portal lasts until it is closed or its transaction ends
     * @param parameters an empty one means NULL
     * @param maxRows the server stops after this many rows; 0 for all
     */
    public static void statement(
            ByteBuf out, String portal, String sql, List<Optional<String>> parameters, int maxRows) {
        int start = ServerMessages.begin(out, Protocol.PARSE);
        out.writeByte(0);
        ServerMessages.string(out, sql);
        out.writeShort(0);
        ServerMessages.end(out, start);

        start = ServerMessages.begin(out, Protocol.BIND);
        ServerMessages.string(out, portal);
        out.writeByte(0).writeShort(0).writeShort(parameters.size());
        for (Optional<String> parameter : parameters) {
            if (parameter.isEmpty()) {
                out.writeInt(-1);
            } else {
                byte[] text = parameter.get().getBytes(StandardCharsets.UTF_8);
                out.writeInt(text.length).writeBytes(text);
            }
        }
        out.writeShort(0);
        ServerMessages.end(out, start);

        ofPortal(out, Protocol.DESCRIBE, portal);
        execute(out, portal, maxRows);
    }

    /**
     * @param maxRows the server stops after this many rows; 0 for all
     */
    public static void execute(ByteBuf out, String portal, int maxRows) {
        int start = ServerMessages.begin(out, Protocol.EXECUTE);
        ServerMessages.string(out, portal);
        out.writeInt(maxRows);
        ServerMessages.end(out, start);
    }

    public static void closePortal(ByteBuf out, String portal) {
        ofPortal(out, Protocol.CLOSE, portal);
    }

    private static void ofPortal(ByteBuf out, byte type, String portal) {
        int start = ServerMessages.begin(out, type);
        out.writeByte('P');
        ServerMessages.string(out, portal);
        ServerMessages.end(out, start);
    }

    /** Ends a COPY that the server awaits data for. */
    public static void copyFail(ByteBuf out, String reason) {
        ServerMessages.ofString(out, Protocol.COPY_FAIL, reason);
    }

    public static void copyData(ByteBuf out, byte[] data) {
        out.writeByte(Protocol.COPY_DATA).writeInt(Integer.BYTES + data.length).writeBytes(data);
    }

    public static void copyDone(ByteBuf out) {
        out.writeByte(Protocol.COPY_DONE).writeInt(Integer.BYTES);
    }

    public static void sync(ByteBuf out) {
        ServerMessages.end(out, ServerMessages.begin(out, Protocol.SYNC));
    }

    public static void flush(ByteBuf out) {
        ServerMessages.end(out, ServerMessages.begin(out, Protocol.FLUSH));
    }

    public static void terminate(ByteBuf out) {
        ServerMessages.end(out, ServerMessages.begin(out, Protocol.TERMINATE));
    }
}
