package io.spg99.gateway.session;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.spg99.pgwire.SqlEffects;
import io.spg99.pgwire.SqlScanner;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The result of the query for a session's state. */
public final class SessionReport {

    /** The tenant's own statement_timeout may be too short for the query. */
    private static final String WITHOUT_LIMIT = "SET LOCAL statement_timeout = 0;";

    /**
     * The question to a backend that tracks everything else. One row for each thing: its kind, a name, a value. The
     * questions run with the client's rights and search_path, so they name the schema of each function and operator.
     */
    private static final String TEMPORARY = WITHOUT_LIMIT + """
            SELECT 't', '', '' WHERE EXISTS (SELECT FROM pg_catalog.pg_depend \
            WHERE refclassid OPERATOR(pg_catalog.=) '2615' \
            AND refobjid OPERATOR(pg_catalog.=) pg_catalog.pg_my_temp_schema())""";

    /**
     * Names and values are in hexadecimal UTF-8, so nothing depends on the client's encoding. PostgreSQL has the text
     * of the whole query for each PREPARE in it. Beyond 1 MiB of texts the rows say only that there is more.
     */
    private static final String HELD = TEMPORARY + """
             UNION ALL SELECT 'l', pg_catalog.encode(pg_catalog.convert_to(c, 'UTF8'), 'hex'), '' \
            FROM pg_catalog.pg_listening_channels() c \
            UNION ALL SELECT CASE WHEN fits THEN 'p' ELSE 'x' END, \
            pg_catalog.encode(pg_catalog.convert_to(name, 'UTF8'), 'hex'), \
            CASE WHEN fits THEN pg_catalog.encode(pg_catalog.convert_to(statement, 'UTF8'), 'hex') ELSE '' END \
            FROM (SELECT name, statement, pg_catalog.sum(pg_catalog.octet_length(statement)) \
            OVER (ROWS UNBOUNDED PRECEDING) OPERATOR(pg_catalog.<=) 1048576 AS fits \
            FROM pg_catalog.pg_prepared_statements WHERE from_sql) s""";

    private final List<String> channels = new ArrayList<>();
    private final Map<String, String> prepared = new HashMap<>();
    private final Set<PinReason> reasons = EnumSet.noneOf(PinReason.class);

    /** Returns the query for the state that this backend does not report by itself. */
    public static String question(ServerSession server) {
        return server.tracks() ? TEMPORARY : HELD;
    }

    /** Parses the rows of the answer. */
    public static SessionReport of(List<List<String>> rows) {
        SessionReport report = new SessionReport();
        rows.forEach(report::row);
        return report;
    }

    private void row(List<String> columns) {
        String name = text(columns.get(1));
        String value = text(columns.get(2));
        switch (columns.get(0)) {
            case "l" -> channels.add(name);
            case "p" -> {
                if (canBePrepared(value)) {
                    prepared.put(name, value);
                } else {
                    reasons.add(PinReason.STATEMENT);
                }
            }
            case "x" -> reasons.add(PinReason.MEMORY);
            case "t" -> reasons.add(PinReason.TEMPORARY_OBJECT);
            default -> reasons.add(PinReason.NOT_UNDERSTOOD);
        }
    }

    private static String text(String hexadecimal) {
        return new String(HexFormat.of().parseHex(hexadecimal), StandardCharsets.UTF_8);
    }

    /**
     * PostgreSQL keeps the text that it was sent. That text can be sent again only if it is in ASCII, and has nothing
     * but the PREPARE.
     */
    private static boolean canBePrepared(String sql) {
        ByteBuf bytes = Unpooled.wrappedBuffer(sql.getBytes(StandardCharsets.UTF_8));
        SqlScanner scanner = new SqlScanner();
        scanner.scan(bytes, 0, bytes.readableBytes());
        scanner.end();
        return scanner.statements() == 1
                && (scanner.effects() & SqlEffects.PREPARE) != 0
                && (scanner.effects() & SqlEffects.OPAQUE) == 0
                && sql.chars().allMatch(c -> c < 0x80);
    }

    /** Returns the channels on which the session listens. */
    public List<String> channels() {
        return List.copyOf(channels);
    }

    /** The statements of SQL's PREPARE that can be prepared again: text by name. */
    public Map<String, String> prepared() {
        return Map.copyOf(prepared);
    }

    public Set<PinReason> reasons() {
        return reasons;
    }
}
