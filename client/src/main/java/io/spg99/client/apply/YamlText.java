package io.spg99.client.apply;

import io.spg99.client.io.Json;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Writes text that {@link YamlFile} reads back unchanged. The library's emitter cannot: it leaves a no-break space as it
 * is. Each database and each grant gets one line, so that {@code grep} and a diff show it with its name.
 */
final class YamlText {

    /** No version of YAML reads these as anything but text. A number with a unit, such as 10GB, is among them. */
    private static final Pattern PLAIN = Pattern.compile(
            "(?i)(?!(?:y|n|yes|no|on|off|true|false|null)$)[a-z_][\\w$./@-]*|[1-9]\\d*[dhmskgt][a-z0-9/]*");

    /** The reader would change or refuse some of these characters, and people cannot see the others. */
    private static final Pattern INVISIBLE = Pattern.compile("[[\\p{Z}\\p{C}]&&[\\x7f-\\x{ffff}]]");

    /** YAML needs a question mark before a key of more than 1024 characters. */
    private static final int LONGEST_SIMPLE_KEY = 1000;

    private YamlText() {}

    /** @param file has its tenants, databases and grants in maps by name */
    static String of(Json file) {
        StringBuilder text = new StringBuilder();
        file.fields().forEach((field, value) -> append(text, "", field, value, field.equals("tenants") ? 3 : 1));
        return text.toString();
    }

    static String asJson(Json file) {
        return visible(file.pretty()) + "\n";
    }

    /** @param levels how many levels of maps have a line for each key */
    private static void append(StringBuilder text, String indent, String key, Json value, int levels) {
        text.append(indent).append(quoted(key)).append(':');
        if (levels == 0 || value.fields().isEmpty()) {
            text.append(' ').append(inOneLine(value)).append('\n');
        } else {
            text.append('\n');
            value.fields().forEach((name, part) -> append(text, indent + "  ", name, part, levels - 1));
        }
    }

    private static String inOneLine(Json value) {
        return switch (value.node().getNodeType()) {
            case OBJECT ->
                value.fields().entrySet().stream()
                        .map(field -> key(field.getKey()) + ": " + inOneLine(field.getValue()))
                        .collect(Collectors.joining(", ", "{", "}"));
            case ARRAY -> value.items().stream().map(YamlText::inOneLine).collect(Collectors.joining(", ", "[", "]"));
            case STRING -> quoted(value.text());
            default -> value.line();
        };
    }

    private static String key(String name) {
        String key = quoted(name);
        return key.length() > LONGEST_SIMPLE_KEY ? "? " + key : key;
    }

    /** A string of JSON is also one of YAML. */
    private static String quoted(String text) {
        return PLAIN.matcher(text).matches() ? text : visible(Json.of(text).line());
    }

    private static String visible(String json) {
        return INVISIBLE
                .matcher(json)
                .replaceAll(found -> "\\\\u%04X".formatted((int) found.group().charAt(0)));
    }
}
