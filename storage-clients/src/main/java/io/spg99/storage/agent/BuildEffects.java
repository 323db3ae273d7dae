package io.spg99.storage.agent;

import io.spg99.base.file.ClassPathText;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The objects of a database that an upgrade or a change of build affects, and the sentences that tell a user so. */
public record BuildEffects(List<Found> all) {

    /** The most objects that are listed of one kind. The last entry counts those that are left out. */
    private static final int MOST_OF_A_KIND = 10;

    private static final int MOST_INDEXES = 50;

    private static final String QUERY = ClassPathText.read(BuildEffects.class, "build-effects.sql");

    private static final List<String> UNITS = List.of("KiB", "MiB", "GiB", "TiB");

    /** The most serious kind comes first. A sentence gets the object's name and its detail. */
    public enum Kind {
        PUBLISHED_TABLE("The published table %s refuses updates and deletes on the new version, because its replica"
                + " identity has a generated column. Give it a key of ordinary columns as its replica identity, or set"
                + " publish_generated_columns = stored on its publications afterwards."),
        STORED_WORDS("Searches can miss stored values of the column %s, because text search then converts some letters"
                + " differently, such as Σ, İ or a Turkish I. Compute the values again afterwards."),
        PARTITION_BOUNDS("Rows of the table %s stay in their partitions, although the new build can order or convert"
                + " the text of its key differently. Check afterwards that they are within their bounds."),
        GENERATED_COLUMN("The generated column %s keeps its stored values, although the new build can compute other"
                + " ones for some text. Updating a row's text computes its value again."),
        INVALID_INDEX("The invalid index %s is dropped. Create it again if you need it."),
        EXTENSION("The extension %s keeps its version, because its update fails: %s. Remove the cause afterwards, and"
                + " run ALTER EXTENSION … UPDATE."),
        REBUILT_INDEX("The index %s (%s) is rebuilt while clients wait."),
        /** Only recently assigned letters affect this index, so it is not rebuilt. The result has a list of its own. */
        AFFECTED_INDEX("");

        private final String sentence;

        Kind(String sentence) {
            this.sentence = sentence;
        }

        String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** @param name quoted and qualified as SQL needs it */
    public record Found(Kind kind, String name, long bytes, String detail) {

        /** Reads a row of {@link BuildEffects#query}. */
        public static Found read(ResultSet row) throws SQLException {
            long bytes = row.getLong(3);
            return new Found(
                    Kind.valueOf(row.getString(1).toUpperCase(Locale.ROOT)), row.getString(2), bytes, size(bytes));
        }
    }

    public BuildEffects {
        all = all.stream()
                .distinct()
                .sorted(Comparator.comparing(Found::kind)
                        .thenComparing(Comparator.comparingLong(Found::bytes).reversed())
                        .thenComparing(Found::name))
                .toList();
    }

    /**
     * Any role can run the query, with the search path {@code pg_catalog}. Turn JIT off, or compiling it takes seconds.
     *
     * @param isUpgrade the query must then run on the old version
     * @param icuChanges whether the two builds have different versions of ICU
     */
    public static String query(boolean isUpgrade, boolean icuChanges) {
        return QUERY.replace(":is_upgrade", String.valueOf(isUpgrade))
                .replace(":icu_changes", String.valueOf(icuChanges));
    }

    public BuildEffects plus(List<Found> more) {
        return new BuildEffects(Stream.concat(all.stream(), more.stream()).toList());
    }

    public List<String> names(Kind kind) {
        return of(kind).stream().map(Found::name).toList();
    }

    /** Returns the first objects of each kind, and of the indexes the largest. */
    public List<BuildEffect> describe() {
        List<BuildEffect> effects = new ArrayList<>();
        for (Kind kind : Kind.values()) {
            List<Found> found = kind == Kind.AFFECTED_INDEX ? List.of() : of(kind);
            int listed = Math.min(found.size(), kind == Kind.REBUILT_INDEX ? MOST_INDEXES : MOST_OF_A_KIND);
            for (int i = 0; i < listed; i++) {
                Found object = found.get(i);
                String rest = i == listed - 1 ? rest(kind, found.subList(listed, found.size())) : "";
                effects.add(new BuildEffect(
                        kind.word(), object.name(), kind.sentence.formatted(object.name(), object.detail()) + rest));
            }
        }
        return effects;
    }

    private List<Found> of(Kind kind) {
        return all.stream().filter(found -> found.kind() == kind).toList();
    }

    private static String rest(Kind kind, List<Found> rest) {
        if (rest.isEmpty()) {
            return "";
        }
        String total = size(rest.stream().mapToLong(Found::bytes).sum());
        return " The same holds for %d more%s."
                .formatted(rest.size(), kind == Kind.REBUILT_INDEX ? " (" + total + " in all)" : "");
    }

    private static String size(long bytes) {
        long number = bytes / 1024;
        int unit = 0;
        for (; number >= 10 * 1024 && unit < UNITS.size() - 1; unit++) {
            number /= 1024;
        }
        return number + " " + UNITS.get(unit);
    }
}
