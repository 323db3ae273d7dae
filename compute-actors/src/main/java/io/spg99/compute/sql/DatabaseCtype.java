package io.spg99.compute.sql;

import io.spg99.base.file.ClassPathText;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.storage.agent.AgentSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Databases from older base images have the LC_CTYPE {@code C}, with which text search and pg_trgm recognize only ASCII
 * letters. If nothing depends on it, it becomes {@code C.UTF-8} before the first client is admitted. Otherwise indexes
 * must be rebuilt, which can take long, so the owner chooses when by calling {@code spg99.renew_ctype()}.
 */
public final class DatabaseCtype {

    private static final Logger LOG = LoggerFactory.getLogger(DatabaseCtype.class);

    private static final String LIBRARY = "spg99_ctype";

    private static final String OLD =
            "SELECT EXISTS (SELECT FROM pg_database WHERE datname = ? AND datctype = 'C' AND datlocprovider = 'b')";

    /** Gateways may have connected already, and end at once. */
    private static final String OPTIONS = "-c lock_timeout=5s";

    private static final String IS_FREE = "SELECT NOT EXISTS (SELECT FROM spg99.ctype_dependents())";

    private static final String RENEW = "SELECT spg99.renew_ctype()";

    private DatabaseCtype() {}

    /** Puts the library where PostgreSQL looks for those of extensions. */
    public static void installLibrary(PostgresBinaries binaries) throws IOException {
        Path libraries = binaries.libraries();
        Path place = libraries.resolve(LIBRARY + ".so");
        Path aside = libraries.resolve("." + LIBRARY + "-" + UUID.randomUUID());
        Files.copy(binaries.platformLibrary(LIBRARY), aside, StandardCopyOption.COPY_ATTRIBUTES);
        Files.move(aside, place, StandardCopyOption.ATOMIC_MOVE);
    }

    /** @param connection to any database of the server */
    static boolean isOld(Connection connection, GenerationSpec spec) throws SQLException {
        try (PreparedStatement query = connection.prepareStatement(OLD)) {
            query.setString(1, spec.databaseName());
            try (ResultSet row = query.executeQuery()) {
                return row.next() && row.getBoolean(1);
            }
        }
    }

    /** Changes the LC_CTYPE, or lets the owner do so. A failure does not prevent the start. Blocks. */
    static void renew(GenerationSpec spec, Path socket) {
        try (Connection connection = AgentSession.open(socket, spec.databaseName(), OPTIONS, AgentSession.WORK_LIMIT)) {
            connection.setAutoCommit(false);
            try (Statement statement = connection.createStatement()) {
                statement.execute(ClassPathText.read(DatabaseCtype.class, "ctype.sql"));
                connection.commit();
                boolean free = isFree(statement);
                if (free) {
                    statement.execute(RENEW);
                }
                connection.commit();
                LOG.info(
                        free
                                ? "the database's LC_CTYPE is C.UTF-8 now: database={}"
                                : "the database's LC_CTYPE stays C, because indexes depend on it,"
                                        + " until its owner renews it: database={}",
                        spec.databaseId());
            }
        } catch (SQLException e) {
            LOG.warn(
                    "the database's LC_CTYPE stays C, its owner can renew it: database={} reason={}",
                    spec.databaseId(),
                    e.toString());
        }
    }

    private static boolean isFree(Statement statement) throws SQLException {
        try (ResultSet row = statement.executeQuery(IS_FREE)) {
            return row.next() && row.getBoolean(1);
        }
    }
}
