package io.spg99.storage.agent;

import java.io.IOException;

/** Removes the passwords with which a database logs in to other servers. A seal removes those of subscriptions. */
public final class ForeignPasswords {

    /** Matches an option whose name says that it is a secret, for any wrapper. */
    private static final String SECRET = "'^[^=]*(password|passwd|pwd|secret|token|secret_(access_)?key)='";

    /** The statistics of a catalog quote its values, and the owner can read them. */
    private static final String FROM_STATISTICS = """
            DELETE FROM pg_statistic WHERE starelid = ANY (
                '{pg_user_mapping,pg_foreign_server,pg_foreign_data_wrapper,pg_foreign_table,pg_subscription}'::regclass[])""";

    public static final String REMOVE = String.join(
            ";",
            from("pg_user_mapping", "umoptions"),
            from("pg_foreign_server", "srvoptions"),
            from("pg_foreign_data_wrapper", "fdwoptions"),
            from("pg_foreign_table", "ftoptions"),
            FROM_STATISTICS);

    private ForeignPasswords() {}

    /** Writes nothing if the database has no such password. Blocks. */
    public static void remove(QuietSession session) throws IOException {
        // The first client of each copy waits for this. All objects with options depend on a wrapper, and few
        // databases have one.
        boolean hasWrapper = !session.run("SELECT 1 FROM pg_foreign_data_wrapper LIMIT 1", 100)
                .orThrow()
                .isEmpty();
        session.run(hasWrapper ? REMOVE : FROM_STATISTICS, 0).orThrow();
    }

    private static String from(String catalog, String column) {
        return """
                UPDATE %1$s SET %2$s = (SELECT array_agg(entry) FROM unnest(%2$s) entry WHERE entry !~* %3$s)
                WHERE EXISTS (SELECT FROM unnest(%2$s) entry WHERE entry ~* %3$s)""".formatted(catalog, column, SECRET);
    }
}
