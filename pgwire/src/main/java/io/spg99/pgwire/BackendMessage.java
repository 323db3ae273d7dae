package io.spg99.pgwire;

import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A message from a server to its client, for code that is a client of the Gateway. */
public sealed interface BackendMessage {

    /**
     * @param data the SASL data, which is ASCII; empty if the kind has none
     */
    record Authentication(Kind kind, String data) implements BackendMessage {
        public enum Kind {
            OK,
            SASL,
            SASL_CONTINUE,
            SASL_FINAL,
            /** A method that the Gateway never requests from a tenant. */
            OTHER
        }
    }

    /** The key for cancel requests. */
    record Key(int processId, int secret) implements BackendMessage {
        @Override
        public String toString() {
            return "Key[processId=" + processId + "]";
        }
    }

    /**
     * @param table the table's OID, or 0 if the field is no column of a table; {@code column} is its number in that
     *     table
     */
    record Field(String name, int table, int column, int type, int typeSize, int typeModifier) {}

    record Fields(List<Field> fields) implements BackendMessage {}

    /** @param values as {@link #value} reads them; valid only as long as the buffer */
    record Row(int columns, ByteBuf values) implements BackendMessage {

        /** The next column's bytes; empty for NULL. */
        public Optional<ByteBuf> value() {
            int length = values.readInt();
            return length < 0 ? Optional.empty() : Optional.of(values.readSlice(length));
        }
    }

    /** A statement is complete. */
    record Complete(String tag) implements BackendMessage {}

    /** An error or notice: its fields by their letters (PostgreSQL documentation, "Error and Notice Message Fields"). */
    record Report(boolean error, Map<Character, String> fields) implements BackendMessage {
        public Report {
            fields = Map.copyOf(fields);
        }

        public String field(char letter) {
            return fields.getOrDefault(letter, "");
        }
    }

    /** @param status {@code I}, {@code T} or {@code E} */
    record Ready(byte status) implements BackendMessage {}

    enum Bare implements BackendMessage {
        /** The portal has more rows than were asked for. */
        SUSPENDED,
        /** The query's text was empty. */
        EMPTY_QUERY,
        /** The statement returns no rows. */
        NO_DATA,
        /** The server waits for the data of a COPY. */
        COPY_IN,
        /** The server sends the data of a COPY. */
        COPY_OUT,
        /** A message that a client may ignore. */
        OTHER
    }

    /** @throws IndexOutOfBoundsException if the message is shorter than its contents require */
    static BackendMessage read(FrameDecoder.Frame frame) {
        ByteBuf body = frame.body();
        return switch (frame.type()) {
            case Protocol.AUTHENTICATION -> authentication(body);
            case Protocol.BACKEND_KEY_DATA -> new Key(body.readInt(), body.readInt());
            case Protocol.ROW_DESCRIPTION -> fields(body);
            case Protocol.DATA_ROW -> new Row(body.readUnsignedShort(), body);
            case Protocol.COMMAND_COMPLETE -> new Complete(text(body));
            case Protocol.ERROR_RESPONSE -> report(true, body);
            case Protocol.NOTICE_RESPONSE -> report(false, body);
            case Protocol.READY_FOR_QUERY -> new Ready(body.readByte());
            case Protocol.PORTAL_SUSPENDED -> Bare.SUSPENDED;
            case Protocol.EMPTY_QUERY -> Bare.EMPTY_QUERY;
            case Protocol.NO_DATA -> Bare.NO_DATA;
            case Protocol.COPY_IN_RESPONSE -> Bare.COPY_IN;
            case Protocol.COPY_OUT_RESPONSE -> Bare.COPY_OUT;
            default -> Bare.OTHER;
        };
    }

    private static Authentication authentication(ByteBuf body) {
        Authentication.Kind kind = switch (body.readInt()) {
            case Protocol.AUTH_OK -> Authentication.Kind.OK;
            case Protocol.AUTH_SASL -> Authentication.Kind.SASL;
            case Protocol.AUTH_SASL_CONTINUE -> Authentication.Kind.SASL_CONTINUE;
            case Protocol.AUTH_SASL_FINAL -> Authentication.Kind.SASL_FINAL;
            default -> Authentication.Kind.OTHER;
        };
        return new Authentication(kind, body.toString(StandardCharsets.ISO_8859_1));
    }

    private static Fields fields(ByteBuf body) {
        int count = body.readUnsignedShort();
        List<Field> fields = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            String name = text(body);
            int table = body.readInt();
            int column = body.readShort();
            int type = body.readInt();
            int size = body.readShort();
            int modifier = body.readInt();
            body.skipBytes(Short.BYTES); // the format, which the client has chosen
            fields.add(new Field(name, table, column, type, size, modifier));
        }
        return new Fields(fields);
    }

    private static Report report(boolean error, ByteBuf body) {
        Map<Character, String> fields = new HashMap<>();
        while (body.isReadable()) {
            byte letter = body.readByte();
            if (letter == 0) {
                break;
            }
            fields.put((char) letter, text(body));
        }
        return new Report(error, fields);
    }

    private static String text(ByteBuf body) {
        int length = body.bytesBefore((byte) 0);
        if (length < 0) {
            throw new IndexOutOfBoundsException("unterminated string in message");
        }
        String text = body.readCharSequence(length, StandardCharsets.UTF_8).toString();
        body.skipBytes(1);
        return text;
    }
}
