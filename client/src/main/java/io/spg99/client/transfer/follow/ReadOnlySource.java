package io.spg99.client.transfer.follow;

import io.spg99.base.text.Quoting;
import io.spg99.client.postgres.Endpoint;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.postgres.TransferFailure;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/**
 * Makes the new sessions of a source read-only, so that a forgotten application gets an error and loses no write.
 *
 * <p>The publication's comment says that a cutover has done this. So a later command can undo it after the cutover was
 * killed, and never undoes a setting of the user's.
 */
record ReadOnlySource(Endpoint endpoint, SourceObjects objects) {

    private static final String SETTING = "default_transaction_read_only";
    private static final String RESET = "RESET " + SETTING;
    private static final String MARK = "A cutover has made this database read-only.";

    private static final String IS_STORED = """
            SELECT count(*) FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase, unnest(setconfig) pair
            WHERE datname = current_database() AND setrole = 0 AND pair ~* '^%s=(on|t|y|1)'""".formatted(SETTING);

    private static final String MAY_STORE =
            "SELECT pg_has_role(datdba, 'USAGE')::int FROM pg_database WHERE datname = current_database()";

    private static final String IS_MARKED =
            "SELECT count(*) FROM pg_publication WHERE pubname = ? AND obj_description(oid, 'pg_publication') = ?";

    /** Returns what the user must do if the source is writable and this session cannot change that. */
    static Optional<String> obstacle(Connection source) throws SQLException {
        return SmallQueries.number(source, IS_STORED) > 0 || SmallQueries.number(source, MAY_STORE) == 1
                ? Optional.empty()
                : Optional.of("Only the database's owner can make the source read-only. Before the cutover, stop the"
                        + " application and let that role run: "
                        + storing(source));
    }

    void begin(Connection source) throws SQLException {
        if (SmallQueries.number(source, IS_STORED) == 0) {
            // The driver runs the statements of one text in one transaction.
            SmallQueries.execute(source, storing(source) + comment(Quoting.literal(MARK)));
        }
    }

    /** Makes the source writable again if a cutover has made it read-only. */
    void undo(Connection source) throws SQLException {
        if (SmallQueries.number(source, IS_MARKED, objects.name(), MARK) > 0) {
            SmallQueries.execute(source, alter(name(source), RESET) + comment("NULL"));
        }
    }

    /** Does the same in a session of its own, and returns what the user must do if that fails. */
    Optional<String> tryToUndo() {
        try (Connection source = endpoint.connect()) {
            undo(source);
            return Optional.empty();
        } catch (SQLException | TransferFailure e) {
            return Optional.of("If a cutover has made %s read-only, undo that with: %s".formatted(endpoint, undoing()));
        }
    }

    /** Returns the statements with which the user makes the source writable. */
    String undoing() {
        return "BEGIN READ WRITE; %s COMMIT;".formatted(alter(endpoint.database(), RESET));
    }

    private static String name(Connection source) throws SQLException {
        return SmallQueries.text(source, "SELECT current_database()");
    }

    private static String storing(Connection source) throws SQLException {
        return alter(name(source), "SET " + SETTING + " = on");
    }

    private static String alter(String database, String change) {
        return "ALTER DATABASE %s %s;".formatted(Quoting.identifier(database), change);
    }

    private String comment(String text) {
        return "COMMENT ON PUBLICATION " + objects.name() + " IS " + text;
    }
}
