package io.spg99.client.transfer;

import static io.spg99.client.transfer.ImportFinding.Severity.BLOCKER;
import static io.spg99.client.transfer.ImportFinding.Severity.NOTE;
import static io.spg99.client.transfer.ImportFinding.Severity.WARNING;

import io.spg99.client.postgres.MajorVersions;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.settings.SortOrder;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The version, the extensions, the collations and the locale that a new database has. */
public final class TargetFacts {

    /** These extensions only connect a database to its provider's platform, and no import copies them. */
    public static final Set<String> PROVIDER_EXTENSIONS = Set.of("neon", "neon_utils", "rds_tools");

    /** Those of PostgreSQL's own extensions that the owner can create on every build. */
    public static final Set<String> CONTRIB = words("""
            amcheck autoinc bloom btree_gin btree_gist citext cube dblink dict_int dict_xsyn earthdistance fuzzystrmatch
            hstore insert_username intagg intarray isn lo ltree moddatetime pg_buffercache pg_freespacemap pg_prewarm
            pg_stat_statements pg_trgm pg_visibility pgcrypto pgrowlocks pgstattuple postgres_fdw refint seg sslinfo
            tablefunc tcn tsm_system_rows tsm_system_time unaccent uuid-ossp xml2""");

    private static final Set<String> BUILT_IN = Set.of("plpgsql", "spg99");

    /**
     * These extensions reach the server's files or processes, or need a background worker or a service of their
     * provider.
     */
    private static final Set<String> NEVER = words("""
            adminpack file_fdw pageinspect pg_surgery pg_walinspect plperlu plpython3u pltclu pg_net
            pglogical pgsodium supabase_vault pg_graphql citus aws_commons aws_s3 aws_lambda
            pg_logicalinspect""");

    /** This extension's catalog is consistent only if it is restored in a special mode. */
    private static final String TIMESCALE = "timescaledb";

    /** This extension can be created only while its library is preloaded. */
    private static final String PGAUDIT = "pgaudit";

    private static final String CREATABLE = """
            SELECT name FROM pg_available_extension_versions
            WHERE (trusted OR NOT superuser)
            AND (name <> 'pgaudit' OR EXISTS (SELECT FROM pg_settings WHERE name = 'pgaudit.log'))""";

    private static final Set<String> COLLATIONS = Set.of("default", "C", "POSIX", "ucs_basic", "unicode", "pg_c_utf8");

    private static final String LEAVE_OUT =
            "Leave them out with --exclude-extension, and what uses them with --exclude-schema, or"
                    + " drop them at the source.";

    private final boolean known;
    private final Set<String> extensions;
    private final Predicate<String> collations;
    private final Predicate<String> systemLocales;
    private final String locale;
    private final int major;

    private TargetFacts(
            boolean known,
            Set<String> extensions,
            Predicate<String> collations,
            Predicate<String> systemLocales,
            String locale,
            int major) {
        this.major = major;
        this.systemLocales = systemLocales;
        this.known = known;
        this.extensions = extensions;
        this.collations = collations;
        this.locale = locale;
    }

    /** Returns what every build has, for a check that creates no database. */
    public static TargetFacts assumed(String locale, int major) {
        return new TargetFacts(
                false,
                Stream.concat(CONTRIB.stream(), Stream.of(SourceJobs.EXTENSION)).collect(Collectors.toSet()),
                name -> COLLATIONS.contains(name)
                        || name.endsWith("-x-icu")
                        || (name.equals("pg_unicode_fast") && major >= MajorVersions.HAS_UNICODE_FAST),
                name -> name.matches("C(\\..*)?|POSIX"),
                locale,
                major);
    }

    /** The connection must stay open while the facts are used. */
    static TargetFacts of(Connection target) throws SQLException {
        return new TargetFacts(
                true,
                Set.copyOf(SmallQueries.strings(target, CREATABLE)),
                Set.copyOf(SmallQueries.strings(
                        target,
                        "SELECT collname FROM pg_collation WHERE collencoding IN (-1, pg_char_to_encoding('UTF8'))"))
                        ::contains,
                name -> hasLocale(target, name),
                SmallQueries.text(
                        target,
                        "SELECT coalesce(datlocale, 'C.UTF-8') FROM pg_database WHERE datname = current_database()"),
                target.getMetaData().getDatabaseMajorVersion());
    }

    private static boolean hasLocale(Connection target, String name) {
        try {
            SmallQueries.text(target, "SELECT set_config('lc_monetary', ?, true)", name);
            return true;
        } catch (SQLException e) {
            return false;
        }
    }

    public int major() {
        return major;
    }

    /** Whether these are the facts of a database that exists. */
    public boolean isKnown() {
        return known;
    }

    /** Whether the platform's machine is known to have this locale of the C library. */
    public boolean hasLocale(String name) {
        return systemLocales.test(name);
    }

    private static Set<String> words(String text) {
        return Set.of(text.split("\\s+"));
    }

    /** Returns what there is to say about a source that has these extensions. */
    public List<ImportFinding> extensions(Collection<String> names) {
        List<ImportFinding> findings = new ArrayList<>(ImportFinding.about(
                only(names, PROVIDER_EXTENSIONS::contains),
                NOTE,
                "extension",
                "The provider's own extensions are left out",
                ""));
        findings.addAll(ImportFinding.about(
                only(names, TIMESCALE::equals),
                BLOCKER,
                "extension",
                "An import cannot copy these extensions",
                "Use pg_dump and pg_restore, between timescaledb_pre_restore() and timescaledb_post_restore()."));
        List<String> missing = only(
                names,
                name -> !name.equals(TIMESCALE)
                        && !extensions.contains(name)
                        && !BUILT_IN.contains(name)
                        && !PROVIDER_EXTENSIONS.contains(name));
        findings.addAll(ImportFinding.about(
                only(missing, NEVER::contains), BLOCKER, "extension", "These extensions do not work here", LEAVE_OUT));
        findings.addAll(addable(
                only(missing, "vector"::equals),
                "'%s' on the platform's machines installs it.".formatted(MajorVersions.addCommand(major))));
        findings.addAll(addable(
                only(missing, TargetFacts::isPostgis),
                "'%s --postgis' on the platform's machines installs them.".formatted(MajorVersions.addCommand(major))));
        findings.addAll(
                addable(
                        only(missing, PGAUDIT::equals),
                        "It needs the operator's package and --preload-libraries pgaudit, or else --exclude-extension pgaudit."));
        findings.addAll(addable(
                only(
                        missing,
                        name -> !NEVER.contains(name)
                                && !Set.of("vector", PGAUDIT).contains(name)
                                && !isPostgis(name)),
                "The operator can install them, and list them in spg99.compute.extensions. " + LEAVE_OUT));
        return findings;
    }

    private static boolean isPostgis(String name) {
        return name.startsWith("postgis") || name.startsWith("address_standardizer");
    }

    private List<ImportFinding> addable(List<String> names, String advice) {
        return known
                ? ImportFinding.about(names, BLOCKER, "extension", "The new database lacks these extensions", advice)
                : ImportFinding.about(
                        names,
                        WARNING,
                        "extension",
                        "The import needs these extensions, which PostgreSQL itself lacks",
                        advice);
    }

    /** @param names the collations in {@code pg_catalog} that the source's objects name */
    public List<ImportFinding> collations(Collection<String> names) {
        return ImportFinding.about(
                only(names, collations.negate()),
                known ? BLOCKER : WARNING,
                "collation",
                known
                        ? "The new database lacks these collations"
                        : "The import needs these collations, which the platform has only if it has their locale",
                "At the source, change what uses them to an ICU collation such as \"en-US-x-icu\".");
    }

    /** @param source the locale of the source's default collation */
    public List<ImportFinding> sortOrder(String source) {
        return CommonFindings.sortOrder(source, locale);
    }

    /**
     * @param source a locale of the C library
     * @param partitioned the tables whose partitions are ranges of text in that order
     */
    public List<ImportFinding> otherLibrary(String source, Collection<String> partitioned) {
        return locale.equals(SortOrder.CODE_POINTS) ? List.of() : CommonFindings.otherLibrary(source, partitioned);
    }

    private static List<String> only(Collection<String> names, Predicate<String> wanted) {
        return names.stream().filter(wanted).sorted().toList();
    }
}
