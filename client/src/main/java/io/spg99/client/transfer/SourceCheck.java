package io.spg99.client.transfer;

import static io.spg99.client.transfer.Finding.Severity.BLOCKER;
import static io.spg99.client.transfer.Finding.Severity.NOTE;
import static io.spg99.client.transfer.Finding.Severity.WARNING;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Reads a source's catalogs, and finds what will not carry over. */
final class SourceCheck {

    static final int OLDEST_MAJOR = 12;
    static final int NEWEST_MAJOR = 18;

    /** Objects from the first user OID on, with their schema, that the owner cannot create. */
    private static final String NEEDING_SUPERUSER = """
            SELECT pg_describe_object(o.class, o.oid, 0) FROM (
                SELECT 'pg_proc'::regclass, p.oid, p.pronamespace FROM pg_proc p JOIN pg_language l ON l.oid = p.prolang
                    WHERE (NOT l.lanpltrusted OR p.proleakproof) AND p.prokind <> 'a'
                UNION ALL SELECT 'pg_type'::regclass, oid, typnamespace FROM pg_type WHERE typtype = 'b' AND typelem = 0
                UNION ALL SELECT 'pg_opfamily'::regclass, oid, opfnamespace FROM pg_opfamily
                UNION ALL SELECT 'pg_ts_parser'::regclass, oid, prsnamespace FROM pg_ts_parser
                UNION ALL SELECT 'pg_ts_template'::regclass, oid, tmplnamespace FROM pg_ts_template
                UNION ALL SELECT 'pg_am'::regclass, oid, NULL FROM pg_am
                UNION ALL SELECT 'pg_foreign_data_wrapper'::regclass, oid, NULL FROM pg_foreign_data_wrapper
                UNION ALL SELECT 'pg_cast'::regclass, oid, NULL FROM pg_cast WHERE castmethod = 'b'
            ) AS o (class, oid, schema) LEFT JOIN pg_namespace n ON n.oid = o.schema
            WHERE o.oid >= 16384 AND (n.oid IS NULL OR :copied)
                AND NOT EXISTS (SELECT FROM pg_depend
                    WHERE classid = o.class AND objid = o.oid AND deptype IN ('e', 'i'))
            ORDER BY 1""";

    /** What version 18 has added to tables, and version 17 cannot read. */
    private static final String NEWER_FEATURES = """
            SELECT format('%s (%s)', c.oid::regclass, f.feature) FROM (
                SELECT attrelid, 'virtual generated column' FROM pg_attribute WHERE attgenerated = 'v'
                UNION SELECT conrelid, 'NOT ENFORCED' FROM pg_constraint WHERE NOT conenforced
                UNION SELECT conrelid, 'WITHOUT OVERLAPS or PERIOD' FROM pg_constraint WHERE conperiod
                UNION SELECT conrelid, 'NOT NULL that is NOT VALID or NO INHERIT' FROM pg_constraint
                    WHERE contype = 'n' AND (NOT convalidated OR connoinherit)
                UNION SELECT conrelid, 'NOT NULL on an inherited column' FROM pg_constraint k
                    JOIN pg_attribute a ON a.attrelid = k.conrelid AND a.attnum = k.conkey[1]
                    JOIN pg_class t ON t.oid = k.conrelid
                    WHERE contype = 'n' AND conislocal AND NOT attislocal AND NOT relispartition
                UNION SELECT adrelid, 'uuidv4() or uuidv7()' FROM pg_attrdef
                    WHERE pg_get_expr(adbin, adrelid) ~ '(^|[^.\\w])uuidv[47]\\('
            ) AS f (relation, feature) JOIN pg_class c ON c.oid = f.relation
                JOIN pg_namespace n ON n.oid = c.relnamespace
            WHERE :copied ORDER BY 1""";

    /** Collations that the source's operating system has provided. PostgreSQL's own have no entries in pg_depend. */
    private static final String COLLATIONS = """
            SELECT DISTINCT l.collname FROM pg_depend d JOIN pg_collation l ON l.oid = d.refobjid,
                pg_identify_object(d.classid, d.objid, d.objsubid) o
                    LEFT JOIN pg_namespace n ON quote_ident(n.nspname) = o.schema
            WHERE d.classid <> 0 AND d.refclassid = 'pg_collation'::regclass
                AND l.collnamespace = 'pg_catalog'::regnamespace
                AND (n.oid IS NULL OR :copied)""";

    /** The column with the locale of ICU or of the built-in provider has had two names. */
    private static final String LOCALE = """
            SELECT coalesce(to_jsonb(d) ->> 'datlocale', to_jsonb(d) ->> 'daticulocale', datcollate::text)
            FROM pg_database d WHERE datname = current_database()""";

    private static final String TABLESPACES = """
            SELECT spcname FROM pg_tablespace WHERE spcname !~ '^pg_' AND oid IN (SELECT reltablespace FROM pg_class
                UNION SELECT dattablespace FROM pg_database WHERE datname = current_database()) ORDER BY 1""";

    /** The publication of an import that follows its source is the import's own. */
    private static final String REPLICATION = """
            SELECT 'publication ' || pubname FROM pg_publication WHERE pubname !~ '^spg99_'
            UNION ALL SELECT 'subscription ' || subname FROM pg_subscription
            WHERE subdbid = (SELECT oid FROM pg_database WHERE datname = current_database()) ORDER BY 1""";

    private final Connection source;
    private final ImportOptions options;
    private final List<Finding> findings = new ArrayList<>();
    private final List<String> extensions;
    private final List<String> collations;
    private final String locale;

    SourceCheck(Connection source, ImportOptions options, Roles roles) throws SQLException {
        this.source = source;
        this.options = options;
        extensions = Sql.strings(
                source, "SELECT extname FROM pg_extension WHERE extname <> ALL (?)", options.excludedExtensions());
        collations = inCopiedSchemas(COLLATIONS);
        locale = Sql.text(source, LOCALE);
        checkExclusions();
        checkObjects();
        checkAccess();
        checkUserSchemas(roles);
        findings.addAll(Findings.encoding(Sql.text(source, "SHOW server_encoding")));
        findings.addAll(Findings.tablespaces(Sql.strings(source, TABLESPACES)));
        findings.addAll(Findings.unlogged(relations("c.relpersistence = 'u' AND c.relkind = 'r'")));
        findings.addAll(Findings.replication(Sql.strings(source, REPLICATION)));
    }

    List<Finding> findings(TargetFacts target) {
        List<Finding> all = new ArrayList<>(target.extensions(extensions));
        all.addAll(target.collations(collations));
        all.addAll(target.sortOrder(locale));
        all.addAll(findings);
        return all;
    }

    /** @param query has {@code :copied} for the condition that its schema {@code n} is copied */
    private List<String> inCopiedSchemas(String query) throws SQLException {
        return Sql.strings(source, query.replace(":copied", options.copiedSchema()));
    }

    private List<String> relations(String condition) throws SQLException {
        return Sql.strings(
                source, """
            SELECT c.oid::regclass::text FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
            WHERE %s AND %s AND (%s) ORDER BY 1
            """.formatted(options.copiedSchema(), Sql.outsideExtensions("pg_class", "c.oid"), condition));
    }

    private void checkExclusions() throws SQLException {
        findings.addAll(Finding.about(
                Sql.strings(
                        source,
                        "SELECT unnest(?::text[]) EXCEPT SELECT nspname::text FROM pg_namespace"
                                + " UNION (SELECT unnest(?::text[]) EXCEPT SELECT extname::text FROM pg_extension)",
                        options.excludedSchemas(),
                        options.excludedExtensions()),
                WARNING,
                "option",
                "The source has no schemas or extensions with these excluded names",
                "Check their spelling."));
    }

    private void checkObjects() throws SQLException {
        findings.addAll(Finding.about(
                inCopiedSchemas(NEEDING_SUPERUSER),
                BLOCKER,
                "object",
                "Only a superuser can create these objects",
                "Drop or rewrite them at the source, or leave their schema out with --exclude-schema."));
        if (source.getMetaData().getDatabaseMajorVersion() > ClientPrograms.PLATFORM_MAJOR) {
            findings.addAll(Finding.about(
                    inCopiedSchemas(NEWER_FEATURES),
                    BLOCKER,
                    "version",
                    "Databases here run PostgreSQL 17, which lacks what these tables use",
                    "Change them at the source."));
            findings.addAll(Finding.about(
                    Sql.strings(source, "SELECT defaclrole::regrole FROM pg_default_acl WHERE defaclobjtype = 'L'"),
                    BLOCKER,
                    "version",
                    "PostgreSQL 17 has no default privileges for large objects, which these roles have",
                    "Revoke them at the source."));
        }
        findings.addAll(Finding.about(
                relations("c.relrowsecurity AND c.relforcerowsecurity"),
                NOTE,
                "role",
                "The owner is not a superuser, so the policies of these tables apply to it too",
                "If it must see all rows, add a policy for it."));
        findings.addAll(Finding.about(
                relations("c.relkind = 'f'"),
                NOTE,
                "object",
                "These foreign tables arrive without rows",
                "Check that the platform can reach their servers."));
    }

    private void checkAccess() throws SQLException {
        List<String> unreadable = relations("""
                CASE WHEN c.relkind IN ('r', 'p', 'S') THEN NOT has_schema_privilege(n.oid, 'USAGE')
                    OR NOT has_table_privilege(c.oid, 'SELECT') OR row_security_active(c.oid) END""");
        findings.addAll(Finding.about(
                unreadable,
                BLOCKER,
                "access",
                "The source's user cannot read all rows of these tables and sequences",
                "Log in as a role that may read them and that no policy limits, or use --exclude-schema."));
    }

    private void checkUserSchemas(Roles roles) throws SQLException {
        findings.addAll(Finding.about(
                Sql.strings(source, "SELECT nspname FROM pg_namespace n WHERE " + options.copiedSchema()).stream()
                        .filter(roles::isMapped)
                        .toList(),
                WARNING,
                "role",
                "The owner has another name, so \"$user\" in its search_path does not find these schemas",
                "Name them with ALTER DATABASE ... SET search_path."));
    }
}
