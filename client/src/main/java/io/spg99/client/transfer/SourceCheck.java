package io.spg99.client.transfer;

import static io.spg99.client.transfer.ImportFinding.Severity.BLOCKER;
import static io.spg99.client.transfer.ImportFinding.Severity.NOTE;
import static io.spg99.client.transfer.ImportFinding.Severity.WARNING;

import io.spg99.base.text.Quoting;
import io.spg99.client.postgres.MajorVersions;
import io.spg99.client.postgres.SmallQueries;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Reads a source's catalogs, and finds what will not carry over. */
public final class SourceCheck {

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

    /**
     * The column with the locale of ICU or of the built-in provider has had two names. Alpine's C library accepts every
     * name, but sorts by code point.
     */
    private static final String LOCALE = """
            SELECT coalesce(to_jsonb(d) ->> 'datlocale', to_jsonb(d) ->> 'daticulocale',
                    CASE WHEN 'a' < 'B' THEN datcollate::text ELSE 'C' END)
            FROM pg_database d WHERE datname = current_database()""";

    private static final String USES_C_LIBRARY = """
            SELECT (coalesce(to_jsonb(d) ->> 'datlocprovider', 'c') = 'c' AND 'a' < 'B')::int
            FROM pg_database d WHERE datname = current_database()""";

    private static final String MONEY_COLUMNS = """
            WITH RECURSIVE holder (type) AS (
                SELECT 'money'::regtype::oid
                UNION
                SELECT outer_type FROM holder JOIN (
                    SELECT oid, unnest(ARRAY[typelem, typbasetype]) FROM pg_type
                    UNION ALL SELECT reltype, atttypid FROM pg_class c JOIN pg_attribute ON attrelid = c.oid
                        WHERE relkind = 'c') parts (outer_type, type) USING (type))
            SELECT c.oid::regclass || '.' || quote_ident(attname)
            FROM pg_attribute JOIN pg_class c ON c.oid = attrelid JOIN pg_namespace n ON n.oid = relnamespace
            WHERE atttypid IN (TABLE holder) AND relkind = 'r' AND NOT attisdropped AND :copied ORDER BY 1""";

    /** A rule, a default, a trigger or a policy has no schema, but its address begins with that of its table. */
    private static final String NEEDING_EXCLUDED = """
            WITH dependency AS (
                SELECT DISTINCT classid, objid, refclassid, refobjid FROM pg_depend
                WHERE objid >= 16384 AND refobjid >= 16384 AND deptype IN ('n', 'a')
                    AND classid NOT IN ('pg_publication_rel'::regclass, 'pg_default_acl'::regclass,
                        'pg_extension'::regclass)),
            excluded (class, oid) AS (
                SELECT refclassid, refobjid FROM dependency, pg_identify_object(refclassid, refobjid, 0) o
                WHERE o.schema IN (SELECT quote_ident(unnest(?::text[])))
                    AND NOT EXISTS (SELECT FROM pg_depend d
                        WHERE d.classid = dependency.refclassid AND d.objid = dependency.refobjid AND deptype = 'e')
                UNION SELECT classid, objid FROM pg_depend JOIN pg_extension e ON e.oid = refobjid
                WHERE deptype = 'e' AND extname = ANY (?))
            SELECT DISTINCT pg_describe_object(classid, objid, 0) || ' needs ' || pg_describe_object(class, x.oid, 0)
            FROM dependency JOIN excluded x ON (class, x.oid) = (refclassid, refobjid),
                pg_identify_object(classid, objid, 0) o, pg_identify_object_as_address(classid, objid, 0) address,
                pg_namespace n
            WHERE (quote_ident(n.nspname) = o.schema
                    OR o.type IN ('rule', 'default value', 'trigger', 'policy') AND n.nspname = object_names[1])
                AND :copied AND NOT EXISTS (SELECT FROM pg_depend d
                    WHERE d.classid = dependency.classid AND d.objid = dependency.objid AND deptype IN ('e', 'i')
                        AND o.type <> 'rule')
            ORDER BY 1""";

    private static final String UNREADABLE = """
            CASE WHEN c.relkind IN ('r', 'p', 'S') THEN NOT has_schema_privilege(n.oid, 'USAGE')
                OR NOT has_table_privilege(c.oid, 'SELECT') OR row_security_active(c.oid) END""";

    private static final String UNREADABLE_LARGE_OBJECTS = """
            SELECT oid FROM pg_largeobject_metadata WHERE NOT pg_has_role(lomowner, 'USAGE')
                AND NOT EXISTS (SELECT FROM aclexplode(lomacl) WHERE privilege_type = 'SELECT'
                    AND CASE WHEN grantee = 0 THEN true ELSE pg_has_role(grantee, 'USAGE') END)
            LIMIT 1000""";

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
    private final List<ImportFinding> findings = new ArrayList<>();

    /** These apply only if the new database is on 17. */
    private final List<ImportFinding> newerFeatures = new ArrayList<>();

    private final List<String> extensions;
    private final List<String> collations;
    private final String locale;
    private final boolean usesCLibrary;
    private final List<String> rangesOfText;
    private final List<String> moneyColumns;

    public SourceCheck(Connection source, ImportOptions options, Roles roles) throws SQLException {
        this.source = source;
        this.options = options;
        extensions = SmallQueries.strings(
                source, "SELECT extname FROM pg_extension WHERE extname <> ALL (?)", options.excludedExtensions());
        collations = inCopiedSchemas(COLLATIONS);
        locale = SmallQueries.text(source, LOCALE);
        usesCLibrary = SmallQueries.number(source, USES_C_LIBRARY) == 1;
        rangesOfText = relations("c.oid IN (SELECT partrelid FROM pg_partitioned_table"
                + " WHERE partstrat = 'r' AND 100 = ANY (partcollation))");
        moneyColumns = inCopiedSchemas(MONEY_COLUMNS);
        checkExclusions();
        checkObjects();
        checkPolicies(roles);
        checkAccess();
        checkUserSchemas(roles);
        findings.addAll(CommonFindings.encoding(SmallQueries.text(source, "SHOW server_encoding")));
        findings.addAll(CommonFindings.tablespaces(SmallQueries.strings(source, TABLESPACES)));
        findings.addAll(CommonFindings.unlogged(relations("c.relpersistence = 'u' AND c.relkind = 'r'")));
        findings.addAll(CommonFindings.replication(SmallQueries.strings(source, REPLICATION)));
    }

    public List<ImportFinding> findings(TargetFacts target) {
        List<ImportFinding> all = new ArrayList<>(target.extensions(extensions));
        all.addAll(target.collations(collations));
        all.addAll(target.sortOrder(locale));
        if (usesCLibrary) {
            all.addAll(target.otherLibrary(locale, rangesOfText));
        }
        all.addAll(findings);
        if (target.major() < MajorVersions.HAS_VIRTUAL_COLUMNS) {
            all.addAll(newerFeatures);
        }
        return all;
    }

    public String locale() {
        return locale;
    }

    public List<String> moneyColumns() {
        return moneyColumns;
    }

    /** @param query has {@code :copied} for the condition that its schema {@code n} is copied */
    private List<String> inCopiedSchemas(String query) throws SQLException {
        return SmallQueries.strings(source, query.replace(":copied", options.copiedSchema()));
    }

    private List<String> relations(String condition) throws SQLException {
        return relations(source, options, condition);
    }

    /** Returns the names of the copied relations {@code c} that meet a condition. */
    public static List<String> relations(Connection source, ImportOptions options, String condition)
            throws SQLException {
        return SmallQueries.strings(source, """
            SELECT c.oid::regclass::text FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
            WHERE %s AND %s AND (%s) ORDER BY 1
            """.formatted(
                        options.copiedSchema(), SmallQueries.outsideExtensions("pg_class", "c.oid"), condition));
    }

    /** Returns the tables such as cron.job, which pg_dump copies for an extension, at which it would fail. */
    static List<String> unreadableOfExtensions(Connection source, ImportOptions options) throws SQLException {
        return SmallQueries.strings(
                source, """
            SELECT c.oid::regclass::text
            FROM pg_extension JOIN pg_class c ON c.oid = ANY (extconfig) JOIN pg_namespace n ON n.oid = relnamespace
            WHERE extname <> ALL (?) AND %s AND %s ORDER BY 1
            """.formatted(options.copiedSchema(), UNREADABLE), options.excludedExtensions());
    }

    private void checkExclusions() throws SQLException {
        findings.addAll(ImportFinding.about(
                SmallQueries.strings(
                        source,
                        "SELECT unnest(?::text[]) EXCEPT SELECT nspname::text FROM pg_namespace"
                                + " UNION (SELECT unnest(?::text[]) EXCEPT SELECT extname::text FROM pg_extension)",
                        options.excludedSchemas(),
                        options.excludedExtensions()),
                WARNING,
                "option",
                "The source has no schemas or extensions with these excluded names",
                "Check their spelling."));
        if (!options.excludedSchemas().isEmpty()
                || !options.excludedExtensions().isEmpty()) {
            findings.addAll(ImportFinding.about(
                    SmallQueries.strings(
                            source,
                            NEEDING_EXCLUDED.replace(":copied", options.copiedSchema()),
                            options.excludedSchemas(),
                            options.excludedExtensions()),
                    BLOCKER,
                    "option",
                    "Objects that are copied need what is excluded",
                    "Exclude less, or drop those objects at the source."));
        }
    }

    private void checkObjects() throws SQLException {
        findings.addAll(ImportFinding.about(
                inCopiedSchemas(NEEDING_SUPERUSER),
                BLOCKER,
                "object",
                "Only a superuser can create these objects",
                "Drop or rewrite them at the source, or leave their schema out with --exclude-schema."));
        int major = source.getMetaData().getDatabaseMajorVersion();
        if (major >= MajorVersions.HAS_VIRTUAL_COLUMNS) {
            newerFeatures.addAll(ImportFinding.about(
                    inCopiedSchemas(NEWER_FEATURES),
                    BLOCKER,
                    "version",
                    "The new database would run PostgreSQL 17, which lacks what these tables use",
                    MajorVersions.howToImportInto(major) + " Or change them at the source."));
            newerFeatures.addAll(ImportFinding.about(
                    SmallQueries.strings(
                            source, "SELECT defaclrole::regrole FROM pg_default_acl WHERE defaclobjtype = 'L'"),
                    BLOCKER,
                    "version",
                    "PostgreSQL 17 has no default privileges for large objects, which these roles have",
                    MajorVersions.howToImportInto(major) + " Or revoke them at the source."));
        }
        findings.addAll(ImportFinding.about(
                SmallQueries.strings(
                        source,
                        "SELECT to_jsonb(d) ->> 'daticurules' FROM pg_database d"
                                + " WHERE datname = current_database() AND to_jsonb(d) ->> 'daticurules' <> ''"),
                Difference.SORT_ORDER,
                "collation",
                "The new database sorts without the source's own ICU rules",
                "Where they matter, use a collation with these rules."));
        findings.addAll(ImportFinding.about(
                relations("c.relkind = 'f'"),
                NOTE,
                "object",
                "These foreign tables arrive without rows",
                "Check that the platform can reach their servers."));
    }

    private void checkPolicies(Roles roles) throws SQLException {
        String mapped = SmallQueries.strings(source, "SELECT rolname FROM pg_roles").stream()
                .filter(roles::isMapped)
                .map(Quoting::literal)
                .collect(Collectors.joining(", ", "ARRAY[", "]::name[]"));
        findings.addAll(CommonFindings.hiddenRows(relations(Ownership.LIMITS_ONLY_NEW_OWNER.formatted(mapped))));
        findings.addAll(CommonFindings.rowsByName(relations(Ownership.LIMITS_OWNER_BY_NAME)));
    }

    private void checkAccess() throws SQLException {
        findings.addAll(ImportFinding.about(
                unreadableOfExtensions(source, options),
                BLOCKER,
                "access",
                "The source's user cannot read all rows of these tables and sequences of extensions",
                "Log in as a role that may read them and that no policy limits, or use --exclude-extension."));
        findings.addAll(ImportFinding.about(
                relations(UNREADABLE),
                BLOCKER,
                "access",
                "The source's user cannot read all rows of these tables and sequences",
                "Log in as a role that may read them and that no policy limits, or use --exclude-schema."));
        findings.addAll(ImportFinding.about(
                SmallQueries.strings(source, UNREADABLE_LARGE_OBJECTS),
                BLOCKER,
                "access",
                "The source's user cannot read these large objects",
                "Log in as their owner, or as a member of it."));
    }

    private void checkUserSchemas(Roles roles) throws SQLException {
        findings.addAll(ImportFinding.about(
                SmallQueries.strings(
                                source,
                                "SELECT nspname FROM pg_namespace n, pg_database WHERE datname = current_database()"
                                        + " AND nspname <> pg_get_userbyid(datdba) AND " + options.copiedSchema())
                        .stream()
                        .filter(roles::isMapped)
                        .toList(),
                WARNING,
                "role",
                "The owner has another name, so \"$user\" in its search_path does not find these schemas",
                "Name them with ALTER DATABASE ... SET search_path."));
    }
}
