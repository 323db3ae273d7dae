package io.spg99.client.each;

import io.spg99.client.each.ReadOnlyQuery.Column;
import io.spg99.client.each.ReadOnlyQuery.Kind;
import io.spg99.client.postgres.TransferFailure;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.postgresql.core.Oid;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/**
 * Reads the server's answer to one query, with the values in PostgreSQL's text form. It holds only a batch of narrow
 * rows, or a part of a wide one. Each method throws a {@link TransferFailure} for an error of the query.
 */
public final class QueryRows {

    /** A batch ends at this size, and a wider row is read in parts of this size. */
    static final int PART_BYTES = 64 << 10;

    private static final int BATCH_ROWS = 200;
    private static final int HEADER_BYTES = 5;
    private static final int LONGEST_CHARACTER = 4;

    private static final char DESCRIPTION = 'T';
    private static final char ROW = 'D';
    private static final char ERROR = 'E';
    private static final char COMPLETE = 'C';

    /** The other messages that end an answer: that of an empty query, and those that begin a COPY. */
    private static final String OTHER_ENDS = "IGHW";

    private final Runnable atEnd;
    private final List<Column> columns = new ArrayList<>();
    private DataInputStream in;

    /** The type and the length of the next message, whose header is read already. */
    private char type;

    private int length;

    /**
     * Returns when the first row or the end has arrived.
     *
     * @param atEnd runs when no more is needed from {@code answer}
     */
    public QueryRows(InputStream answer, Runnable atEnd) throws IOException {
        this.in = new DataInputStream(answer);
        this.atEnd = atEnd;
        advance();
        boolean hasRows = type == DESCRIPTION;
        if (hasRows) {
            readColumns();
            advance();
        }
        throwIfError();
        if (!hasRows) {
            throw notOneQuery();
        }
    }

    /** Skips notices and the other messages that are no part of the result. */
    private void advance() throws IOException {
        while (true) {
            type = (char) in.readUnsignedByte();
            length = in.readInt() - Integer.BYTES;
            if (type == DESCRIPTION || type == ROW || type == ERROR) {
                return;
            }
            in.skipNBytes(length);
            if (type == COMPLETE || OTHER_ENDS.indexOf(type) >= 0) {
                atEnd.run();
                return;
            }
        }
    }

    private void readColumns() throws IOException {
        ByteBuffer body = ByteBuffer.wrap(read(length));
        for (int left = body.getShort(); left > 0; left--) {
            int start = body.position();
            int end = start;
            while (body.get(end) != 0) {
                end++;
            }
            // The type follows the table and the number of the column. Its length, modifier and format follow it.
            int typeOid = body.getInt(end + 7);
            columns.add(
                    new Column(new String(body.array(), start, end - start, StandardCharsets.UTF_8), kind(typeOid)));
            body.position(end + 19);
        }
    }

    private static Kind kind(int type) {
        return switch (type) {
            case Oid.INT2, Oid.INT4, Oid.INT8, Oid.OID, Oid.FLOAT4, Oid.FLOAT8, Oid.NUMERIC -> Kind.NUMBER;
            case Oid.BOOL -> Kind.BOOLEAN;
            case Oid.JSON, Oid.JSONB -> Kind.JSON;
            default -> Kind.TEXT;
        };
    }

    /** A message can quote a value of any length, so only its beginning is read. */
    private void throwIfError() throws IOException {
        if (type != ERROR) {
            return;
        }
        ServerErrorMessage error =
                new ServerErrorMessage(new String(read(Math.min(length, PART_BYTES)), StandardCharsets.UTF_8) + "\0\0");
        boolean hasSeveralStatements =
                "42601".equals(error.getSQLState()) && "exec_parse_message".equals(error.getRoutine());
        throw hasSeveralStatements
                ? notOneQuery()
                : new TransferFailure(TransferFailure.reason(new PSQLException(error)));
    }

    private static TransferFailure notOneQuery() {
        return new TransferFailure("--sql takes one read-only statement that returns rows");
    }

    static TransferFailure lost(IOException cause) {
        return new TransferFailure(
                "the connection was lost" + (cause.getMessage() == null ? "" : ": " + cause.getMessage()));
    }

    private byte[] read(int count) throws IOException {
        byte[] bytes = new byte[count];
        in.readFully(bytes);
        return bytes;
    }

    public List<Column> columns() {
        return columns;
    }

    public boolean hasEnded() {
        return type == COMPLETE;
    }

    /** Whether the next row needs {@link #readWideRow}. */
    public boolean isAtWideRow() {
        return type == ROW && length > PART_BYTES;
    }

    /** Returns the next rows. The batch ends before a wide row, and so it can be empty. */
    public List<List<Optional<String>>> nextBatch() {
        List<List<Optional<String>>> batch = new ArrayList<>();
        try {
            throwIfError();
            for (int bytes = 0; type == ROW && !isAtWideRow() && batch.size() < BATCH_ROWS && bytes < PART_BYTES; ) {
                bytes += length;
                List<Optional<String>> row = new ArrayList<>();
                readRow((column, value) -> row.add(value.map(Iterator::next)));
                batch.add(row);
            }
            return batch;
        } catch (IOException e) {
            throw lost(e);
        }
    }

    /** Gives each column's index and the parts of its value, which must all be taken. A value has at least one part. */
    public void readWideRow(BiConsumer<Integer, Optional<Iterator<String>>> reader) {
        try {
            readRow(reader);
        } catch (IOException e) {
            throw lost(e);
        }
    }

    private void readRow(BiConsumer<Integer, Optional<Iterator<String>>> reader) throws IOException {
        int count = in.readShort();
        for (int column = 0; column < count; column++) {
            int bytes = in.readInt();
            reader.accept(column, bytes < 0 ? Optional.empty() : Optional.of(new Parts(bytes)));
        }
        advance();
    }

    private final class Parts implements Iterator<String> {

        private int left;
        private boolean begun;

        Parts(int bytes) {
            this.left = bytes;
        }

        @Override
        public boolean hasNext() {
            return !begun || left > 0;
        }

        /** A part ends with a whole character. */
        @Override
        public String next() {
            begun = true;
            try {
                int count = Math.min(left, PART_BYTES);
                byte[] bytes = new byte[count + LONGEST_CHARACTER];
                in.readFully(bytes, 0, count);
                int missing = Math.min(left - count, missingBytes(bytes, count));
                in.readFully(bytes, count, missing);
                left -= count + missing;
                return new String(bytes, 0, count + missing, StandardCharsets.UTF_8);
            } catch (IOException e) {
                throw lost(e);
            }
        }

        /**
         * In UTF-8, the first byte of a character of n bytes begins with n one bits. Each later byte begins with one.
         */
        private static int missingBytes(byte[] bytes, int count) {
            for (int present = 1; present < LONGEST_CHARACTER && present <= count; present++) {
                int ones = Integer.numberOfLeadingZeros(~bytes[count - present] << 24);
                if (ones != 1) {
                    return Math.max(0, Math.min(ones, LONGEST_CHARACTER) - present);
                }
            }
            return 0;
        }
    }

    /** Copies the rest of the answer to the spool, and then continues from there. */
    void moveTo(ResultSpool spool, Path directory, Runnable check) {
        byte[] buffer = new byte[PART_BYTES];
        try {
            while (true) {
                int bodyBytes = hasEnded() ? 0 : length;
                ByteBuffer.wrap(buffer).put((byte) type).putInt(Integer.BYTES + bodyBytes);
                spool.add(buffer, HEADER_BYTES, directory);
                for (int left = bodyBytes; left > 0; left -= PART_BYTES) {
                    check.run();
                    int count = Math.min(left, PART_BYTES);
                    in.readFully(buffer, 0, count);
                    spool.add(buffer, count, directory);
                }
                if (type != ROW) {
                    break;
                }
                advance();
            }
            atEnd.run();
            in = new DataInputStream(spool.read());
            advance();
        } catch (IOException e) {
            throw lost(e);
        }
    }
}
