package io.spg99.tests.client;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Turns the examples of a page into one shell script. docs/internals/testing.md describes the comments that a page can have. */
final class GuidePage {

    /** The languages of output and of files, which nobody runs. */
    private static final Set<String> DATA = Set.of("text", "diff", "json", "hocon");

    private static final String SETUP = "<!-- setup:(?<setup>.*?)-->";
    private static final String MARK = "(?<mark><!-- not run: \\w[^\n]*-->\\s*)?";
    private static final String BLOCK =
            "^(?<indent> *)(?<fence>`{3,}|~{3,})(?<language>[^\n]*)\n(?<code>.*?)^ *\\k<fence>$";

    private static final String OUTPUT = "(?:\\s*^ *```text\n(?<output>.*?)^ *```$)?";

    private static final Pattern PART = Pattern.compile("(?sm)" + SETUP + "|" + MARK + BLOCK + OUTPUT);

    /** A part of the script, the line of the page at which it begins, and the output that the page shows for it. */
    record Step(long line, String commands, Optional<ShownOutput> output) {}

    private GuidePage() {}

    /** @throws IllegalArgumentException if a block can neither run nor has a mark */
    static List<Step> steps(String page) {
        List<Step> steps = new ArrayList<>();
        Matcher part = PART.matcher(page);
        while (part.find()) {
            long line = page.substring(0, part.start() + 1).lines().count();
            if (part.group("setup") != null) {
                steps.add(new Step(line, part.group("setup").strip() + "\n", Optional.empty()));
            } else if (part.group("mark") == null && !DATA.contains(part.group("language"))) {
                String code = part.group("code").replaceAll("(?m)^" + part.group("indent"), "");
                Optional<ShownOutput> output =
                        Optional.ofNullable(part.group("output")).map(ShownOutput::new);
                steps.add(new Step(line, commands(part.group("language"), code, line), output));
            }
        }
        return steps;
    }

    private static String commands(String language, String code, long line) {
        return switch (language) {
            case "sh" -> code;
            case "sql" -> "psql \"$DSN\" <<'END_OF_BLOCK'\n" + code + "END_OF_BLOCK\n";
            default ->
                throw new IllegalArgumentException(
                        "the block at line %d cannot run: give it the language sh, sql or text, or the mark <!-- not run: REASON -->"
                                .formatted(line));
        };
    }
}
