package io.spg99.client.transfer;

import static io.spg99.client.transfer.ImportFinding.Severity.NOTE;
import static io.spg99.client.transfer.ImportFinding.Severity.WARNING;

import io.spg99.settings.SortOrder;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The findings that a server and a dump file have in common. Each method returns none if there is nothing to say. */
public final class CommonFindings {

    /** This locale sorts by code point, but changes the case of letters as ICU does. No setting has both properties. */
    private static final String UNICODE_FAST = "PG_UNICODE_FAST";

    private static final Set<String> CODE_POINT_ORDER = Set.of("C", "POSIX", "C.UTF-8", "C.utf8", UNICODE_FAST);

    private CommonFindings() {}

    public static List<ImportFinding> encoding(String encoding) {
        return switch (encoding) {
            case "UTF8" -> List.of();
            case "SQL_ASCII" ->
                List.of(new ImportFinding(
                        WARNING,
                        "encoding",
                        "The source has the encoding SQL_ASCII, so its text is read as UTF-8.",
                        "The import fails at the first value that is not valid UTF-8: correct it at the source."));
            default ->
                List.of(new ImportFinding(
                        NOTE,
                        "encoding",
                        "The source has the encoding %s, and its text is converted to UTF-8.".formatted(encoding),
                        "A client that expects %s must set client_encoding.".formatted(encoding)));
        };
    }

    /**
     * @param source the locale of the source's default collation, as its catalog or a dump spells it
     * @param target the new database's setting {@code locale}
     */
    static List<ImportFinding> sortOrder(String source, String target) {
        if (source.equals(UNICODE_FAST)) {
            return List.of(ImportFinding.of(
                    Difference.SORT_ORDER,
                    "collation",
                    "The source has the locale %s, which no database here can have. The new one has %s."
                            .formatted(source, target),
                    "With --locale C.UTF-8, the sort order stays, but upper, lower and regular expressions treat some"
                            + " characters differently: upper('ß') is not SS. With --locale und, it is SS, but a comes"
                            + " before B. On PostgreSQL 18, a column keeps both rules with COLLATE pg_unicode_fast."));
        }
        Optional<String> same = locale(source);
        if (same.equals(Optional.of(target))) {
            return List.of();
        }
        String order =
                target.equals(SortOrder.CODE_POINTS) ? "code point, so B comes before a" : "the locale " + target;
        String message =
                "The source sorts text by the locale %s. The new database sorts by %s.".formatted(source, order);
        // The new database gets a known locale unless the user has named another.
        return List.of(same.map(name -> new ImportFinding(
                        WARNING, "collation", message, "To keep the order, import with --locale %s.".formatted(name)))
                .orElseGet(() -> ImportFinding.of(
                        Difference.SORT_ORDER, "collation", message, "Import with a --locale of the same language.")));
    }

    /** Returns the setting {@code locale} that sorts like a source's default collation. */
    public static Optional<String> locale(String source) {
        return CODE_POINT_ORDER.contains(source) ? Optional.of(SortOrder.CODE_POINTS) : new SortOrder().parse(source);
    }

    static List<ImportFinding> otherLibrary(String source, Collection<String> partitioned) {
        List<ImportFinding> findings = new ArrayList<>(List.of(new ImportFinding(
                NOTE,
                "collation",
                ("The source sorts by the C library's %s, and the new database by ICU. Letters have the same order, but"
                                + " text with spaces, punctuation or symbols can come in another.")
                        .formatted(source),
                "Equality and unique keys are the same.")));
        findings.addAll(ImportFinding.about(
                partitioned,
                WARNING,
                "collation",
                "These tables are partitioned by ranges of text, and the import fails if ICU puts a row outside its range",
                "If it does, give the partition key an ICU collation at the source."));
        return findings;
    }

    /** @param tables those whose policies the source's owner has bypassed, but the new owner does not */
    public static List<ImportFinding> hiddenRows(Collection<String> tables) {
        return ImportFinding.about(
                tables,
                Difference.OTHER_ROWS,
                "role",
                "The source's owner passes all policies, but the new owner cannot, so it would see fewer rows of these tables",
                "Use NO FORCE ROW LEVEL SECURITY at the source, or let the application log in as a role with BYPASSRLS"
                        + " after the import.");
    }

    /** @param tables those whose policies limit the owner by the name of the user */
    public static List<ImportFinding> rowsByName(Collection<String> tables) {
        return ImportFinding.about(
                tables,
                Difference.OTHER_ROWS,
                "role",
                "The new owner has another name, so it would get other rows from the policies of these tables",
                "After the import, let the application log in under the name of the source's owner, as ROLE.OWNER.");
    }

    public static List<ImportFinding> tablespaces(Collection<String> names) {
        return ImportFinding.about(
                names,
                NOTE,
                "tablespace",
                "There is one kind of storage, so objects arrive without these tablespaces",
                "Remove TABLESPACE from your migrations.");
    }

    public static List<ImportFinding> unlogged(Collection<String> tables) {
        return ImportFinding.about(
                tables,
                WARNING,
                "unlogged",
                "A sleep would empty an unlogged table, so these arrive as ordinary tables",
                "If one may lose its rows, run SET spg99.durable_unlogged_tables = off and ALTER TABLE ... SET UNLOGGED afterwards.");
    }

    /** @param names each with its kind, such as "publication orders" */
    public static List<ImportFinding> replication(Collection<String> names) {
        return ImportFinding.about(
                names,
                WARNING,
                "replication",
                "Publications and subscriptions are left out",
                "Create those that you still need after the import.");
    }
}
