package io.spg99.client.transfer.file;

import static io.spg99.client.transfer.ImportFinding.Severity.BLOCKER;
import static io.spg99.client.transfer.ImportFinding.Severity.WARNING;

import io.spg99.client.transfer.ImportFinding;
import io.spg99.client.transfer.TargetFacts;
import io.spg99.client.transfer.dump.DumpStatement;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Finds columns of the type money whose text is not that of the locale C. A dump does not say under which lc_monetary
 * it was made, and PostgreSQL would read "$ 12,50" as 1,250 dollars.
 */
final class MoneyText {

    /** pg_dump writes each column on a line of its own. */
    private static final Pattern COLUMN =
            Pattern.compile("(?m)^\\s+(\"(?:[^\"]|\"\")++\"|[^\\s\"]++) \"?money\"?(?=[ ,]|$)");

    private static final Pattern NAME_IN_LIST = Pattern.compile("\"(?:[^\"]|\"\")++\"|[^\\s,()\"]++");
    private static final Pattern IN_C = Pattern.compile("-?\\$?[\\d,]+\\.\\d\\d|-?\\d+(\\.\\d+)?|\\\\N");
    private static final int SAMPLE_BYTES = 1 << 20;

    private final Map<String, List<String>> columns = new HashMap<>();
    private final Set<String> foreign = new TreeSet<>();

    /** The first rows of one COPY. */
    final class Sample {

        private final ByteArrayOutputStream rows = new ByteArrayOutputStream();
        private final Map<Integer, String> fields;

        private Sample(Map<Integer, String> fields) {
            this.fields = fields;
        }

        void write(byte[] bytes, int offset, int length) {
            if (!fields.isEmpty() && rows.size() < SAMPLE_BYTES) {
                rows.write(bytes, offset, length);
            }
        }

        void examine() {
            String text = rows.toString(StandardCharsets.UTF_8);
            text.substring(0, text.lastIndexOf('\n') + 1)
                    .lines()
                    .map(row -> row.split("\t", -1))
                    .forEach(values -> fields.forEach((index, column) -> {
                        if (index < values.length
                                && !IN_C.matcher(values[index]).matches()) {
                            foreign.add(column);
                        }
                    }));
        }
    }

    void addObject(DumpStatement statement) {
        int table = statement.indexOf("TABLE");
        if (statement.startsWith("CREATE") && table > 0 && statement.text().contains("money")) {
            columns.put(
                    statement.qualifiedName(table + (statement.has(table + 1, "IF NOT EXISTS") ? 4 : 1)),
                    COLUMN.matcher(statement.text())
                            .results()
                            .map(found -> found.group(1))
                            .toList());
        }
    }

    Sample sampleOf(DumpStatement copy) {
        Map<Integer, String> fields = new HashMap<>();
        String table = copy.qualifiedName(1);
        int last = copy.tokens().size() - 1;
        if (columns.containsKey(table) && copy.has(last - 1, "FROM STDIN")) {
            List<String> listed = NAME_IN_LIST
                    .matcher(copy.written(last - 2))
                    .results()
                    .map(MatchResult::group)
                    .toList();
            columns.get(table).stream()
                    .filter(listed::contains)
                    .forEach(column -> fields.put(listed.indexOf(column), table + "." + column));
        }
        return new Sample(fields);
    }

    /** @param stored the lc_monetary that the dump stores for its database, under which it is then loaded */
    List<ImportFinding> findings(Optional<String> stored, TargetFacts target) {
        Optional<String> locale = stored.filter(name -> !name.matches("C(\\..*)?|POSIX"));
        if (locale.filter(target::hasLocale).isPresent()) {
            return List.of();
        }
        return ImportFinding.about(
                foreign,
                locale.isEmpty() || target.isKnown() ? BLOCKER : WARNING,
                "setting",
                "These money columns would get other values, because they are written in "
                        + locale.map(name -> "the locale " + name + ", which the platform must have")
                                .orElse("a locale that the file does not name"),
                "Import from the server's DSN, which tells its lc_monetary.");
    }
}
