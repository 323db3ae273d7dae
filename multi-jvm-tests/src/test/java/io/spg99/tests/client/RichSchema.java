package io.spg99.tests.client;

import io.spg99.tests.support.SourceServer;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.Objects;

/** A database with every common kind of object, from {@code import/rich.sql}. */
public final class RichSchema {

    /** The password of the role {@code shop_reader}. */
    public static final String READER_PASSWORD = "reader-password";

    private RichSchema() {}

    /** Creates the database, and its roles unless the server has them. */
    public static synchronized void create(SourceServer server, String database) throws IOException, SQLException {
        server.createDatabase(database, "");
        try (InputStream script = Objects.requireNonNull(RichSchema.class.getResourceAsStream("/import/rich.sql"))) {
            server.execute(
                    database,
                    new String(script.readAllBytes(), StandardCharsets.UTF_8)
                            .replace(":database", '"' + database + '"'));
        }
    }
}
