package io.spg99.client.io;

import io.spg99.base.text.Sizes;
import java.lang.Character.UnicodeScript;
import java.text.DecimalFormat;
import java.text.DecimalFormatSymbols;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Formats the cells of a table for people, and aligns its columns on a terminal, whatever characters they contain. */
public final class Cells {

    /** The spaces between two columns. */
    static final int GAP = 2;

    private static final int SOME = 5;

    private static final Set<String> GOOD = Set.of("ready", "awake", "yes");
    private static final Set<String> BAD = Set.of("error", "FAILED");
    private static final Set<String> MOVING = Set.of("creating", "booting", "stopping", "deleting");

    private static final Set<UnicodeScript> WIDE = Set.of(
            UnicodeScript.HAN,
            UnicodeScript.HIRAGANA,
            UnicodeScript.KATAKANA,
            UnicodeScript.HANGUL,
            UnicodeScript.BOPOMOFO);

    private static final Pattern LINE_PART = Pattern.compile("[^\\n\\t]+");

    private static final Pattern API_KEY = Pattern.compile("spg99_[\\w-]{43}");

    private static final Pattern PASSWORD_IN_URL = Pattern.compile("(://[^\\s/:@]*:)[^\\s]*@");

    private Cells() {}

    /** Formats a value. The field's name tells which kind of value it is. */
    public static String text(String field, Json value) {
        if (value.isNull()) {
            return "-";
        }
        if (field.equals("import") && value.isObject()) {
            return plain(unfinishedImport(value));
        }
        if (field.equals("prepared") && value.isObject()) {
            return preparation(value);
        }
        if (field.equals("room") && value.isObject()) {
            return Sizes.format(value.number("left_bytes")) + " left";
        }
        if (field.equals("cpu") && value.isObject()) {
            return "%d%% of %s%s"
                    .formatted(
                            Math.round(100 * value.number("load")),
                            new DecimalFormat("0.##", DecimalFormatSymbols.getInstance(Locale.ROOT))
                                    .format(value.number("cpus")),
                            value.isTrue("shortage") ? " (short)" : "");
        }
        if (field.equals("max_wal_rate") || field.equals("wal_bytes_per_second")) {
            return Sizes.format(value.number()) + "/s";
        }
        if (field.equals("cpu_used")) {
            return String.format(Locale.ROOT, "%.2f", value.number());
        }
        if (field.endsWith("_bytes")) {
            return Sizes.format(value.number());
        }
        if (value.equals(Json.of(true)) || value.equals(Json.of(false))) {
            return value.isTrue() ? "yes" : "no";
        }
        String text = plain(value.text());
        // A time such as 2026-12-18T02:15:41.123456Z is cut to whole seconds.
        return field.endsWith("_at") || field.equals("at") || field.equals("since")
                ? text.replaceFirst("\\.\\d+Z$", "Z")
                : text;
    }

    /** An import that follows its source has an error while no change arrives. */
    public static Json importStatus(Json mark) {
        return mark.text("status").equals("following") && !mark.isNull("error")
                ? Json.of("stalled")
                : mark.get("status");
    }

    private static String unfinishedImport(Json mark) {
        return "%s (from %s)%s"
                .formatted(
                        mark.text("status"),
                        mark.text("source"),
                        mark.isNull("error") ? "" : ": " + mark.text("error"));
    }

    private static String preparation(Json prepared) {
        List<String> steps = new ArrayList<>();
        if (!prepared.isNull("required_prepare_sha256")) {
            steps.add("required script");
        }
        if (prepared.isTrue("schema_only")) {
            steps.add("schema only");
        }
        if (!prepared.isNull("prepare_sha256")) {
            steps.add("script");
        }
        return String.join(", ", steps);
    }

    /** Returns the first few names, and the number of the others. */
    public static String some(List<String> names) {
        return names.size() <= SOME
                ? String.join(", ", names)
                : "%s and %d more".formatted(String.join(", ", names.subList(0, SOME)), names.size() - SOME);
    }

    /**
     * Returns the text in one line and without terminal control characters, because much of it comes from strangers.
     */
    public static String plain(String text) {
        StringBuilder plain = new StringBuilder();
        text.codePoints().forEach(c -> {
            int type = Character.getType(c);
            if (Character.isWhitespace(c)) {
                plain.append(' ');
            } else if (type == Character.CONTROL || isDirection(c)) {
                plain.append('\uFFFD');
            } else {
                plain.appendCodePoint(c);
            }
        });
        return plain.toString();
    }

    /** Like {@link #plain}, but keeps line feeds and tabs. */
    public static String plainLines(String text) {
        return LINE_PART.matcher(text).replaceAll(part -> Matcher.quoteReplacement(plain(part.group())));
    }

    /** Like {@link #plain}, and without secrets: a message may repeat a key or a DSN that was typed as a name. */
    public static String message(String text) {
        return PASSWORD_IN_URL
                .matcher(API_KEY.matcher(plain(text)).replaceAll("spg99_…"))
                .replaceAll("$1…@");
    }

    public static boolean hasApiKey(String text) {
        return API_KEY.matcher(text).find();
    }

    /** Embeddings and isolates can reverse the text that follows them. */
    static boolean isDirection(int c) {
        return in(c, 0x202A, 0x202E) || in(c, 0x2066, 0x2069);
    }

    /** Aligns lines of cells, with two spaces between columns and none at the end. */
    public static String align(List<List<String>> lines, boolean colours) {
        return align(lines, new int[lines.isEmpty() ? 0 : lines.getFirst().size()], colours);
    }

    /** Continues a table. The {@code widths} are those of the earlier lines, and grow with these. */
    public static String align(List<List<String>> lines, int[] widths, boolean colours) {
        int columns = widths.length;
        for (List<String> line : lines) {
            for (int i = 0; i < columns; i++) {
                widths[i] = Math.max(widths[i], width(line.get(i)));
            }
        }
        StringBuilder text = new StringBuilder();
        for (List<String> line : lines) {
            int gap = 0;
            for (int i = 0; i < columns; i++) {
                text.repeat(" ", gap).append(colours ? coloured(line.get(i)) : line.get(i));
                gap = widths[i] - width(line.get(i)) + GAP;
            }
            text.append('\n');
        }
        return text.toString();
    }

    private static String coloured(String cell) {
        int colour = GOOD.contains(cell) ? 32 : BAD.contains(cell) ? 31 : MOVING.contains(cell) ? 33 : 0;
        return colour == 0 ? cell : "\033[" + colour + "m" + cell + "\033[0m";
    }

    /** Returns the number of columns that a terminal needs for the text. */
    static int width(String text) {
        return text.codePoints().map(Cells::width).sum();
    }

    private static int width(int c) {
        if (c < 0x300) {
            return 1;
        }
        return switch (Character.getType(c)) {
            case Character.NON_SPACING_MARK, Character.ENCLOSING_MARK, Character.FORMAT -> 0;
            default -> isWide(c) ? 2 : 1;
        };
    }

    private static boolean in(int c, int first, int last) {
        return c >= first && c <= last;
    }

    private static boolean isWide(int c) {
        boolean halfWidth = in(c, 0xFF61, 0xFFDC);
        boolean fullWidth = in(c, 0x3000, 0x303E) || in(c, 0xFF01, 0xFF60) || in(c, 0xFFE0, 0xFFE6);
        return !halfWidth && (fullWidth || WIDE.contains(UnicodeScript.of(c)) || Character.isEmojiPresentation(c));
    }
}
