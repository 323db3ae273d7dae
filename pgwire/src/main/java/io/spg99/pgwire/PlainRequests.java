package io.spg99.pgwire;

import static io.spg99.pgwire.Protocol.HEADER_BYTES;

import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;

/**
 * Reads a client's messages only as far as {@link RequestTracker} needs them, and changes no byte. It serves a client
 * that has a server connection of its own.
 */
public final class PlainRequests {

    private final FrontendReader reader;
    private final RequestTracker tracker;
    private final ResponseQueue responses;
    private final SqlScanner scanner = new SqlScanner();
    private String name = "";

    public PlainRequests(FrontendReader reader, RequestTracker tracker, ResponseQueue responses) {
        this.reader = reader;
        this.tracker = tracker;
        this.responses = responses;
    }

    /** Reads the reader's current unit, which begins at {@code index}. */
    public void read(FrontendReader.Unit unit, ByteBuf in, int index) {
        byte type = reader.type();
        boolean begins = unit != FrontendReader.Unit.PART;
        int end = index + reader.length();
        int text = begins ? index + HEADER_BYTES : index;
        if (begins) {
            scanner.reset();
            if (type == Protocol.PARSE || type == Protocol.BIND) {
                int first = stringEnd(in, text, end);
                name = type == Protocol.PARSE
                        ? name(in, text, first)
                        : name(in, first + 1, stringEnd(in, first + 1, end));
                text = first + 1;
            }
        }
        if ((type == Protocol.QUERY || type == Protocol.PARSE) && text < end) {
            scanner.scan(in, text, stringEnd(in, text, end) - text);
        }
        if (reader.ends()) {
            track(type);
        }
    }

    /** The bits of {@link SqlEffects} that the text of the last message has. */
    public int effects() {
        return scanner.effects();
    }

    private void track(byte type) {
        switch (type) {
            case Protocol.QUERY -> {
                scanner.end();
                responses.add(ResponseQueue.Kind.QUERY);
                tracker.query(scanner.verdict());
            }
            case Protocol.PARSE -> {
                scanner.end();
                responses.add(ResponseQueue.Kind.PARSE);
                tracker.parse(name, scanner.verdict());
            }
            case Protocol.BIND -> {
                responses.add(ResponseQueue.Kind.BIND);
                tracker.bind(name);
            }
            case Protocol.EXECUTE -> {
                responses.add(ResponseQueue.Kind.EXECUTE);
                tracker.execute();
            }
            case Protocol.FUNCTION_CALL -> {
                responses.add(ResponseQueue.Kind.FUNCTION);
                tracker.functionCall();
            }
            case Protocol.SYNC -> responses.add(ResponseQueue.Kind.SYNC);
            // A statement and a portal are both answered with RowDescription or NoData.
            case Protocol.DESCRIBE -> responses.add(ResponseQueue.Kind.DESCRIBE_PORTAL);
            case Protocol.CLOSE -> responses.add(ResponseQueue.Kind.CLOSE);
            case Protocol.COPY_DONE, Protocol.COPY_FAIL -> responses.add(ResponseQueue.Kind.COPY_END);
            case Protocol.TERMINATE -> tracker.terminate();
            default -> {}
        }
    }

    /** Returns the index of the zero that ends the string, or {@code end} if there is none. */
    public static int stringEnd(ByteBuf in, int from, int end) {
        int bytes = from < end ? in.indexOf(from, end, (byte) 0) : -1;
        return bytes < 0 ? end : bytes;
    }

    /** The name of a prepared statement. PostgreSQL ignores all but its first 63 bytes. */
    public static String name(ByteBuf in, int from, int to) {
        return string(in, from, Math.min(to, from + Protocol.MAX_NAME_BYTES));
    }

    /** Names are compared byte by byte, whatever their encoding. */
    public static String string(ByteBuf in, int from, int to) {
        return to <= from ? "" : in.toString(from, to - from, StandardCharsets.ISO_8859_1);
    }
}
