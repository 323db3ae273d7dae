package io.spg99.control.diff;

import com.github.difflib.DiffUtils;
import com.github.difflib.UnifiedDiffUtils;
import com.github.difflib.patch.Patch;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The differences between two schemas. Objects are compared one by one, so their order in the dumps does not matter.
 *
 * @param text      the hunks of a unified diff, each headed by its object instead of line numbers
 * @param truncated the text has reached its limit, and it and {@code changes} lack the rest
 */
public record SchemaDiff(List<Change> changes, String text, boolean truncated) {

    static final int MAX_CHARACTERS = 2 << 20;
    private static final int CONTEXT_LINES = 3;

    /** A longer object is shown as replaced, because the time of a comparison can grow with the square of its lines. */
    private static final int MAX_COMPARED_LINES = 5000;

    /** @param change added, removed or changed */
    public record Change(String change, String type, String name) {}

    public static SchemaDiff between(SchemaDump before, SchemaDump after) {
        Set<SchemaDump.Key> keys = new TreeSet<>(SchemaDump.Key.ORDER);
        keys.addAll(before.objects().keySet());
        keys.addAll(after.objects().keySet());
        List<Change> changes = new ArrayList<>();
        StringBuilder text = new StringBuilder();
        for (SchemaDump.Key key : keys) {
            String old = before.comparable(key, after);
            String now = after.comparable(key, before);
            if (old.equals(now)) {
                continue;
            }
            changes.add(new Change(
                    old.isEmpty() ? "added" : now.isEmpty() ? "removed" : "changed", key.type(), key.name()));
            String heading = "@@ " + key.type() + " " + key.name() + " @@";
            if (!hunks(old, now).allMatch(line -> append(text, line.startsWith("@@") ? heading : line))) {
                return new SchemaDiff(changes, text.toString(), true);
            }
        }
        return new SchemaDiff(changes, text.toString(), false);
    }

    /** Returns false if the line does not fit. */
    private static boolean append(StringBuilder text, String line) {
        boolean fits = text.length() + line.length() < MAX_CHARACTERS;
        if (fits) {
            text.append(line).append('\n');
        }
        return fits;
    }

    private static Stream<String> hunks(String old, String now) {
        if (old.isEmpty()
                || now.isEmpty()
                || Math.max(lines(old).count(), lines(now).count()) > MAX_COMPARED_LINES) {
            return Stream.concat(
                    Stream.of("@@"),
                    Stream.concat(lines(old).map("-"::concat), lines(now).map("+"::concat)));
        }
        List<String> original = lines(old).toList();
        Patch<String> patch = DiffUtils.diff(original, lines(now).toList());
        // The first two lines name the files.
        return UnifiedDiffUtils.generateUnifiedDiff("", "", original, patch, CONTEXT_LINES).stream()
                .skip(2);
    }

    /** A carriage return stays in its line, because it can be the only difference. */
    private static Stream<String> lines(String sql) {
        return sql.isEmpty() ? Stream.empty() : Pattern.compile("\n").splitAsStream(sql);
    }
}
