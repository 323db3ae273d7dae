package io.spg99.client.transfer.file;

import io.spg99.client.transfer.ImportOptions;
import io.spg99.client.transfer.Roles;
import io.spg99.client.transfer.TargetFacts;
import io.spg99.client.transfer.dump.DumpStatement;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** What an import does with a statement of a dump. {@code Restore} makes the same choices for an archive. */
enum StatementTreatment {
    RUN,
    COPY,
    INSERT,
    /** GRANT, REVOKE and ALTER DEFAULT PRIVILEGES. */
    PRIVILEGE,
    /** The statement runs after the roles are mapped. It refreshes a materialized view, or creates an event trigger. */
    LAST,
    /** A setting of the database, or of a role in it. */
    SETTING,
    /** The comment or a privilege of the database, which has another name here. */
    OF_DATABASE,
    LEAVE_OUT;

    /** Some builds of PostgreSQL 15 give each column this option, which only their own pg_dump hides. */
    private static final Pattern COLUMN_VERSION = Pattern.compile("\\(pg_attver=\\d+\\)");

    private static final Pattern COLUMN_VERSION_IN_LIST = Pattern.compile("pg_attver=\\d+, ?|, ?pg_attver=\\d+");

    /** PostgreSQL has removed these settings, or accepts only their default. psql goes on after the error. */
    private static final Set<String> OLD_SETTINGS = Set.of(
            "default_with_oids", "sql_inheritance", "add_missing_from", "regex_flavor", "operator_precedence_warning");

    static StatementTreatment of(DumpStatement statement, ImportOptions options) {
        if (statement.startsWith("INSERT INTO")) {
            return INSERT;
        }
        if (statement.isCopyFromStdin()) {
            return COPY;
        }
        if ((statement.startsWith("ALTER DATABASE") && statement.has(3, "SET"))
                || (statement.startsWith("ALTER ROLE") && statement.has(3, "IN DATABASE") && statement.has(6, "SET"))) {
            return SETTING;
        }
        if (isLeftOut(statement, options)) {
            return LEAVE_OUT;
        }
        if (statement.startsWith("COMMENT ON DATABASE") || (isPrivilege(statement) && databaseName(statement) > 0)) {
            return OF_DATABASE;
        }
        if (statement.startsWith("REFRESH MATERIALIZED VIEW") || isAbout(statement, "EVENT TRIGGER")) {
            return LAST;
        }
        return isPrivilege(statement) ? PRIVILEGE : RUN;
    }

    private static boolean isLeftOut(DumpStatement statement, ImportOptions options) {
        return (statement.has(1, "DATABASE") && !statement.startsWith("SELECT"))
                || isAbout(statement, "PUBLICATION")
                || isAbout(statement, "SUBSCRIPTION")
                || (statement.startsWith("ALTER EVENT TRIGGER") && statement.has(4, "OWNER TO"))
                || statement.startsWith("SECURITY LABEL")
                || statement.startsWith("SET default_tablespace")
                || statement.startsWith("SELECT * FROM pg_catalog . pg_restore_relation_stats")
                || statement.startsWith("SELECT * FROM pg_catalog . pg_restore_attribute_stats")
                || createsPublicSchema(statement)
                || setsOldSetting(statement)
                || definesPlpgsql(statement)
                || COLUMN_VERSION.matcher(columnOptions(statement)).matches()
                || extension(statement)
                        .filter(name -> options.excludedExtensions().contains(name)
                                || TargetFacts.PROVIDER_EXTENSIONS.contains(name))
                        .isPresent();
    }

    static boolean isPrivilege(DumpStatement statement) {
        return statement.startsWith("GRANT")
                || statement.startsWith("REVOKE")
                || statement.startsWith("ALTER DEFAULT PRIVILEGES");
    }

    private static boolean isAbout(DumpStatement statement, String kind) {
        return ((statement.startsWith("CREATE") || statement.startsWith("ALTER")) && statement.has(1, kind))
                || (statement.startsWith("COMMENT ON") && statement.has(2, kind));
    }

    /** Returns the index of the name after ON DATABASE, or -1. */
    static int databaseName(DumpStatement statement) {
        int on = statement.indexOf("ON DATABASE");
        return on < 0 || statement.has(on + 2, ".") ? -1 : on + 2;
    }

    /** Returns the extension that the statement creates or comments on. */
    static Optional<String> extension(DumpStatement statement) {
        if (statement.startsWith("CREATE EXTENSION")) {
            return Optional.of(statement.value(statement.has(2, "IF NOT EXISTS") ? 5 : 2));
        }
        return statement.startsWith("COMMENT ON EXTENSION") ? Optional.of(statement.value(3)) : Optional.empty();
    }

    private static boolean createsPublicSchema(DumpStatement statement) {
        return statement.startsWith("CREATE SCHEMA") && statement.value(2).equals("public");
    }

    private static boolean setsOldSetting(DumpStatement statement) {
        return statement.startsWith("SET") && OLD_SETTINGS.contains(statement.value(1));
    }

    /** Every database has this language, and it belongs to the platform. Before version 9.0, a dump created it. */
    static boolean definesPlpgsql(DumpStatement statement) {
        if (!statement.startsWith("CREATE") && !statement.startsWith("ALTER")) {
            return false;
        }
        int kind = statement.has(1, "OR REPLACE") ? 3 : 1;
        if (statement.has(kind, "FUNCTION")) {
            return statement
                    .value(statement.has(kind + 2, ".") ? kind + 3 : kind + 1)
                    .matches("plpgsql_(call_handler|validator)");
        }
        kind += statement.has(kind, "TRUSTED") ? 1 : 0;
        kind += statement.has(kind, "PROCEDURAL") ? 1 : 0;
        return (statement.has(kind, "LANGUAGE") || statement.has(kind, "EXTENSION"))
                && statement.value(kind + 1).equals("plpgsql");
    }

    /** Returns the parentheses of ALTER TABLE … ALTER COLUMN … SET (…), or the empty string. */
    private static String columnOptions(DumpStatement statement) {
        int last = statement.tokens().size() - 1;
        return statement.startsWith("ALTER")
                        && statement.has(last - 4, "ALTER COLUMN")
                        && statement.has(last - 1, "SET")
                ? statement.written(last)
                : "";
    }

    /** Whether pg_restore would fail at this statement, which the loader leaves out or changes. */
    static boolean stopsPgRestore(DumpStatement statement) {
        return createsPublicSchema(statement)
                || (statement.startsWith("CREATE UNLOGGED TABLE") && statement.contains("PARTITION BY"))
                || definesPlpgsql(statement)
                || columnOptions(statement).contains("pg_attver=");
    }

    /** Returns the text to send for a statement that is {@link #RUN}. */
    static String sql(DumpStatement statement, Roles roles) {
        if (statement.startsWith("CREATE UNLOGGED")) {
            return statement.replace(1, 1, "");
        }
        if (statement.has(1, "SESSION AUTHORIZATION")) {
            // A mapped role has none of the rights that it had at the source, so the owner acts for it.
            return statement.startsWith("RESET") || statement.has(3, "DEFAULT") || roles.isMapped(statement.value(3))
                    ? "RESET ROLE"
                    : statement.replace(1, 2, "ROLE");
        }
        return columnOptions(statement).isEmpty()
                ? statement.text()
                : COLUMN_VERSION_IN_LIST.matcher(statement.text()).replaceAll("");
    }
}
