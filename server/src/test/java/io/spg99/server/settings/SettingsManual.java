package io.spg99.server.settings;

import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigResolveOptions;
import com.typesafe.config.ConfigValue;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The tables of docs/reference/settings.md, generated from the default settings and their comments. */
final class SettingsManual {

    private static final Pattern VARIABLE = Pattern.compile("\\$\\{\\?(SPG99_[A-Z0-9_]+)}");

    /** As many words as fit into a line of the page. */
    private static final Pattern LINE = Pattern.compile("(.{1,120})(?: |$)");

    /** By path of the setting. */
    private final Map<String, String> variables;

    private final StringBuilder text = new StringBuilder();

    private SettingsManual(Map<String, String> variables) {
        this.variables = variables;
    }

    static String tables() throws IOException {
        SettingsManual manual = new SettingsManual(variables());
        // The system properties and environment variables of this test must not reach the page.
        ConfigObject all = ConfigFactory.parseResources("spg99.conf")
                .withFallback(ConfigFactory.parseResources("reference.conf"))
                .withOnlyPath("spg99")
                .resolve(ConfigResolveOptions.defaults().setUseSystemEnvironment(false))
                .getObject("spg99");
        new TreeMap<>(all).forEach((name, part) -> manual.object("spg99." + name, (ConfigObject) part));
        return manual.text.toString();
    }

    /** Finds the setting of each environment variable, by parsing the files with each variable replaced by its name. */
    static Map<String, String> variables() throws IOException {
        ClassLoader loader = SettingsManual.class.getClassLoader();
        List<URL> files = new ArrayList<>(Collections.list(loader.getResources("reference.conf")));
        files.addAll(Collections.list(loader.getResources("spg99.conf")));
        Map<String, String> found = new TreeMap<>();
        for (URL file : files) {
            try (InputStream in = file.openStream()) {
                String source = new String(in.readAllBytes(), StandardCharsets.UTF_8);
                String marked = VARIABLE.matcher(source).replaceAll("\"$1\"");
                if (!marked.equals(source)) {
                    ConfigFactory.parseString(marked).resolve().entrySet().stream()
                            .filter(entry ->
                                    String.valueOf(entry.getValue().unwrapped()).startsWith("SPG99_"))
                            .forEach(entry -> found.put(
                                    entry.getKey(),
                                    String.valueOf(entry.getValue().unwrapped())));
                }
            }
        }
        return found;
    }

    private void object(String path, ConfigObject object) {
        List<Map.Entry<String, ConfigValue>> entries = object.entrySet().stream()
                .filter(entry -> isListed(path + "." + entry.getKey()))
                .sorted(Comparator.comparingInt(
                        entry -> entry.getValue().origin().lineNumber()))
                .toList();
        List<Map.Entry<String, ConfigValue>> leaves = entries.stream()
                .filter(entry -> !(entry.getValue() instanceof ConfigObject))
                .toList();
        if (areAlike(object)) {
            heading(path, object);
            matrix(path, entries);
            return;
        }
        if (!leaves.isEmpty()) {
            heading(path, object);
            text.append("| setting | default | meaning |\n|---|---|---|\n");
            leaves.forEach(leaf -> row(path + "." + leaf.getKey(), leaf.getKey(), leaf.getValue()));
            text.append('\n');
        }
        entries.stream()
                .filter(entry -> entry.getValue() instanceof ConfigObject)
                .forEach(entry -> object(path + "." + entry.getKey(), (ConfigObject) entry.getValue()));
    }

    /** Leaves out what no file can set, and Pekko's dispatchers, which are not for operators. */
    private static boolean isListed(String path) {
        return !path.endsWith("-dispatcher")
                && (!SettingsFile.DECIDED.containsKey(path) || SettingsFile.OPTIONS.contains(path));
    }

    private void heading(String path, ConfigObject object) {
        text.append("### `").append(path).append("`\n\n");
        String comment = comment(object);
        if (!comment.isEmpty()) {
            text.append(LINE.matcher(comment).replaceAll("$1\n")).append('\n');
        }
    }

    private void row(String path, String name, ConfigValue value) {
        List<String> meaning = new ArrayList<>();
        meaning.add(meaning(path, value));
        if (SettingsFile.DECIDED.containsKey(path)) {
            meaning.add("With `spg99 dev`, " + SettingsFile.DECIDED.get(path) + ".");
        }
        String variable = variables.containsKey(path) ? " (`" + variables.get(path) + "`)" : "";
        text.append("| `%s`%s | %s | %s |%n"
                .formatted(
                        name, variable, value(value), String.join(" ", meaning).strip()));
    }

    private static String meaning(String path, ConfigValue value) {
        String comment = comment(value);
        if (comment.isEmpty()) {
            throw new AssertionError(path + " needs a comment in its .conf file: the manual shows it as the meaning");
        }
        return comment;
    }

    private static String value(ConfigValue value) {
        String plain = String.valueOf(value.unwrapped());
        return plain.isEmpty() ? "empty" : "`" + plain + "`";
    }

    private static String comment(ConfigValue value) {
        return value.origin().comments().stream()
                .map(String::strip)
                .collect(Collectors.joining(" "))
                .replace("|", "\\|");
    }

    /** Several objects with the same settings, as profiles are, make one table. */
    private static boolean areAlike(ConfigObject object) {
        return object.size() > 1
                && object.values().stream().allMatch(ConfigObject.class::isInstance)
                && object.values().stream()
                                .map(value -> ((ConfigObject) value).keySet())
                                .distinct()
                                .count()
                        == 1;
    }

    private void matrix(String path, List<Map.Entry<String, ConfigValue>> objects) {
        ConfigObject first = (ConfigObject) objects.getFirst().getValue();
        text.append("| setting |");
        objects.forEach(object -> text.append(" `").append(object.getKey()).append("` |"));
        text.append(" meaning |\n|---|---|")
                .append("---|".repeat(objects.size()))
                .append('\n');
        first.keySet().stream().sorted().forEach(name -> {
            text.append("| `").append(name).append("` |");
            objects.forEach(object -> text.append(' ')
                    .append(value(Objects.requireNonNull(((ConfigObject) object.getValue()).get(name))))
                    .append(" |"));
            // Only the first object has comments.
            String setting = path + "." + objects.getFirst().getKey() + "." + name;
            text.append(' ')
                    .append(meaning(setting, Objects.requireNonNull(first.get(name))))
                    .append(" |\n");
        });
        text.append('\n');
    }
}
