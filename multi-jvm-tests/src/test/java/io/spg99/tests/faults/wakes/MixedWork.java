package io.spg99.tests.faults.wakes;

import static io.spg99.testrules.Jdbc.execute;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.tests.support.FirstColumn;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;

/** What the client of {@link MixedWakesIT} does while the database is awake, and what it knows about the result. */
final class MixedWork {

    enum Kind {
        READ,
        UPDATE,
        INSERT,
        DELETE_AND_VACUUM,
        REPLACE_TABLE,
        TRUNCATE,
        VACUUM_FULL,
        UNLOGGED,
        NEXTVAL,
        PREPARE,
        FINISH_PREPARED
    }

    /** The table {@code large} has this many rows, and a few of them fill a block. */
    static final int ROWS = 10_000;

    private static final String COLUMNS = " (id int PRIMARY KEY, n int, body text)";
    private static final String ROWS_FROM =
            " SELECT id, id %% 97, repeat(md5(id::text), 12) FROM generate_series(%d, %d) id ON CONFLICT DO NOTHING";

    private static final String TABLES = "SELECT relname FROM pg_class"
            + " WHERE relnamespace = 'public'::regnamespace AND relkind = 'r' AND relpersistence = 'p'";

    private static final String PREPARED = "SELECT gid FROM pg_prepared_xacts ORDER BY gid";

    /** What a restore brings back, besides the rows. */
    record Moment(long sequence, List<String> prepared) {}

    final Set<Kind> done = EnumSet.noneOf(Kind.class);

    private final Random random;
    private final List<Kind> deck = new ArrayList<>();
    private final List<String> prepared = new ArrayList<>();
    private long sequence;
    private boolean mayHaveGap;
    private int names = 1000;

    MixedWork(Random random, Connection session) throws SQLException {
        this.random = random;
        execute(session, "CREATE EXTENSION amcheck; CREATE SEQUENCE numbers");
        for (String table : List.of("large", "small", "replaced", "promised")) {
            execute(session, "CREATE TABLE " + table + COLUMNS + "; CREATE INDEX ON " + table + " (n)");
        }
        execute(session, "INSERT INTO large" + ROWS_FROM.formatted(1, ROWS));
        execute(
                session,
                "BEGIN; SET LOCAL spg99.durable_unlogged_tables = off; CREATE UNLOGGED TABLE fleeting" + COLUMNS
                        + "; COMMIT");
        take(Kind.NEXTVAL, session);
    }

    /** Takes every kind once before it repeats one. */
    Kind takeNext(Connection session) throws SQLException {
        if (deck.isEmpty()) {
            deck.addAll(List.of(Kind.values()));
            Collections.shuffle(deck, random);
        }
        Kind kind = deck.removeLast();
        take(kind, session);
        done.add(kind);
        return kind;
    }

    void take(Kind kind, Connection session) throws SQLException {
        int from = 1 + random.nextInt(ROWS);
        String someRows = ROWS_FROM.formatted(from, from + 100);
        switch (kind) {
            case READ -> rows(session, from, from + 100);
            case UPDATE -> execute(session, "UPDATE large SET n = n + 1 WHERE id %% 499 = %d".formatted(from % 499));
            case INSERT -> execute(session, "INSERT INTO small" + someRows);
            case DELETE_AND_VACUUM -> {
                // The vacuum cuts the new blocks off again.
                execute(session, "INSERT INTO large" + ROWS_FROM.formatted(ROWS + 1, ROWS + 200));
                execute(session, "DELETE FROM large WHERE id > %d OR id = %d".formatted(ROWS, from));
                execute(session, "VACUUM large");
            }
            case REPLACE_TABLE ->
                execute(
                        session,
                        "DROP TABLE replaced; CREATE TABLE replaced" + COLUMNS + "; INSERT INTO replaced" + someRows);
            case TRUNCATE -> execute(session, "TRUNCATE small; INSERT INTO small" + someRows);
            case VACUUM_FULL -> execute(session, random.nextBoolean() ? "VACUUM FULL small" : "VACUUM FULL large");
            case UNLOGGED -> execute(session, "INSERT INTO fleeting" + someRows);
            case NEXTVAL -> nextValue(session);
            case PREPARE -> prepare(session);
            case FINISH_PREPARED -> {
                if (prepared.isEmpty()) {
                    prepare(session);
                }
                execute(
                        session,
                        (random.nextBoolean() ? "COMMIT" : "ROLLBACK") + " PREPARED '" + prepared.removeFirst() + "'");
            }
        }
    }

    private void nextValue(Connection session) throws SQLException {
        long next = FirstColumn.number(session, "SELECT nextval('numbers')");
        assertTrue(next == sequence + 1 || (mayHaveGap && next > sequence), "after " + sequence + " came " + next);
        sequence = next;
        mayHaveGap = false;
    }

    private void prepare(Connection session) throws SQLException {
        names++;
        execute(session, "BEGIN; INSERT INTO promised" + ROWS_FROM.formatted(names, names));
        execute(session, "PREPARE TRANSACTION 'promise_" + names + "'");
        prepared.add("promise_" + names);
    }

    /** A sequence may skip values after an end that was not orderly. */
    void allowGap() {
        mayHaveGap = true;
    }

    Moment moment() {
        return new Moment(sequence, List.copyOf(prepared));
    }

    void returnTo(Moment moment) {
        sequence = moment.sequence();
        prepared.clear();
        prepared.addAll(moment.prepared());
        allowGap();
    }

    /** Checks what a branch cannot tell, because it rolls prepared transactions back. */
    void checkNewServer(Connection session) throws SQLException {
        assertEquals(prepared, FirstColumn.strings(session, PREPARED), "the prepared transactions");
        assertEquals(0, FirstColumn.number(session, "SELECT count(*) FROM fleeting"), "the unlogged rows");
    }

    /** Returns a checksum of each logged table. That of the large one covers only this range of keys. */
    static Map<String, String> rows(Connection session, int from, int to) throws SQLException {
        Map<String, String> sums = new TreeMap<>();
        for (String table : FirstColumn.strings(session, TABLES)) {
            String range = table.equals("large") ? " WHERE id BETWEEN " + from + " AND " + to : "";
            String sum = "SELECT count(*) || ' ' || coalesce(sum(hashtext(t::text)), 0) FROM " + table + " t" + range;
            sums.put(table, FirstColumn.text(session, sum));
        }
        return sums;
    }
}
