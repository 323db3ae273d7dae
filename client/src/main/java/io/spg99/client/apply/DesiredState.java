package io.spg99.client.apply;

import static io.spg99.client.apply.YamlFile.isNothing;
import static io.spg99.client.apply.YamlFile.line;
import static io.spg99.client.apply.YamlFile.text;
import static io.spg99.client.apply.YamlFile.wrong;

import io.spg99.client.io.Cells;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.io.ShellCaller;
import io.spg99.client.io.TextInput;
import io.spg99.client.option.PostgresOptions;
import io.spg99.client.option.SettingValues;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.Labels;
import io.spg99.settings.ValueType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/**
 * The tenants, databases and grants that the file of {@code spg99 apply} declares. The parser accepts lists or maps.
 * It rejects an invalid file, naming the line, before anything is changed.
 *
 * @param grants empty if the file leaves the grants alone
 * @param partial whether {@code --prune} leaves the other tenants and their grants alone
 */
public record DesiredState(List<Tenant> tenants, Optional<List<DesiredGrant>> grants, boolean partial) {

    private static final Pattern NAME = Pattern.compile("[A-Za-z_][A-Za-z0-9_$-]{0,62}");

    /** The Gateway's admin console and the agent's database have these names. */
    private static final Set<String> RESERVED = Set.of("spg99", "spg99-agent");

    /** The plan for this many new tenants and databases still fits into the client's heap. */
    private static final int MOST_OBJECTS = 100_000;

    /** A key of the top level that begins with this only holds anchors. */
    private static final String SHARED = "x-";

    private static final String FROM = "from";

    private static final Map<String, String> EXAMPLES =
            Map.of("tenant", "databases: [shop]", "database", "size: L2", "grant", "provider: company");

    /**
     * @param locale the sort order of its new databases, if the file names it
     * @param databases a parent comes before its branches
     */
    record Tenant(String name, Optional<Json> locale, List<Database> databases) {}

    /**
     * @param parent present for a branch
     * @param settings those that the file names, as the API takes them
     */
    record Database(String name, Optional<String> parent, Optional<String> formerName, Map<String, Json> settings) {}

    /** A mapping or a name in the file, and where it is. */
    record Entry(String name, Node content, int line) {}

    boolean resetsAny() {
        return tenants.stream()
                .flatMap(tenant -> tenant.databases().stream())
                .anyMatch(database -> database.settings().containsValue(SettingValues.RESET));
    }

    public static DesiredState parse(byte[] file) {
        Node root = YamlFile.read(file).orElseThrow(() -> Failure.failed("it is empty: it must name tenants"));
        if (!(root instanceof MappingNode map)) {
            throw wrong(line(root), "expected the fields tenants, grants");
        }
        map.getValue().removeIf(pair -> text(pair.getKeyNode()).startsWith(SHARED));
        Map<String, Node> top = fields(root, List.of("tenants", "grants", "partial", SHARED + "NAME for anchors"));
        if (!top.containsKey("tenants") && !top.containsKey("grants")) {
            throw wrong(line(root), "field 'tenants' is missing");
        }
        return new DesiredState(
                Optional.ofNullable(top.get("tenants"))
                        .map(DesiredState::tenants)
                        .orElse(List.of()),
                Optional.ofNullable(top.get("grants"))
                        .map(node -> entries(node, "grant").stream()
                                .map(DesiredGrant::parse)
                                .toList()),
                Optional.ofNullable(top.get("partial"))
                        .filter(node -> YamlFile.flag("partial", node))
                        .isPresent());
    }

    private static List<Tenant> tenants(Node node) {
        List<Tenant> tenants = new ArrayList<>();
        int objects = 0;
        for (Entry entry : entries(node, "tenant")) {
            Map<String, Node> fields = fields(entry.content(), List.of("name", "databases", "locale"));
            List<Database> databases = databases(entry, fields);
            objects += 1 + databases.size();
            requireRoom(objects, entry.line());
            tenants.add(new Tenant(
                    entry.name(), Optional.ofNullable(settings(fields).get("locale")), databases));
        }
        return List.copyOf(tenants);
    }

    private static void requireRoom(int objects, int line) {
        if (objects > MOST_OBJECTS) {
            throw wrong(line, String.format(Locale.ROOT, "the file has more than %,d names: split it", MOST_OBJECTS));
        }
    }

    private static List<Database> databases(Entry tenant, Map<String, Node> fields) {
        Node databases = fields.get("databases");
        List<Database> found = new ArrayList<>();
        if (databases != null) {
            for (Entry database : entries(databases, "database")) {
                if (RESERVED.contains(database.name())) {
                    throw wrong(
                            database.line(),
                            "'%s' is reserved for the platform: choose another".formatted(database.name()));
                }
                Map<String, Node> own = fields(
                        database.content(),
                        DatabaseSetting.fieldsAnd("name", FROM, PlannedRenames.FIELD, PostgresOptions.VERSION));
                Optional<String> parent = Optional.ofNullable(own.get(FROM)).map(node -> sibling(tenant, FROM, node));
                Optional<String> former = Optional.ofNullable(own.get(PlannedRenames.FIELD))
                        .map(node -> sibling(tenant, PlannedRenames.FIELD, node));
                found.add(new Database(database.name(), parent, former, settings(own)));
            }
        }
        return parentsFirst(tenant, found);
    }

    /**
     * A missing value is refused, because a value that a template has left empty must not give a customer an empty
     * database.
     */
    private static String sibling(Entry tenant, String field, Node node) {
        String name = isNothing(node) ? "" : text(node);
        String local = name.startsWith(tenant.name() + "/") ? name.substring(name.indexOf('/') + 1) : name;
        if (!NAME.matcher(local).matches()) {
            throw wrong(line(node), "%s must name a database of the tenant '%s'".formatted(field, tenant.name()));
        }
        return local;
    }

    private static List<Database> parentsFirst(Entry tenant, List<Database> databases) {
        Map<String, Database> waiting = new LinkedHashMap<>();
        databases.forEach(database -> waiting.put(database.name(), database));
        List<Database> ordered = new ArrayList<>();
        while (!waiting.isEmpty()) {
            List<Database> next = waiting.values().stream()
                    .filter(database ->
                            database.parent().filter(waiting::containsKey).isEmpty())
                    .toList();
            if (next.isEmpty()) {
                throw wrong(
                        tenant.line(),
                        "the fields 'from' of %s form a circle".formatted(Cells.some(List.copyOf(waiting.keySet()))));
            }
            ordered.addAll(next);
            next.forEach(database -> waiting.remove(database.name()));
        }
        return List.copyOf(ordered);
    }

    /** Reads named entries, either from a list of names or of maps with a name, or from a map by name. */
    private static List<Entry> entries(Node node, String kind) {
        List<Entry> entries = new ArrayList<>();
        switch (node) {
            case SequenceNode list -> list.getValue().forEach(item -> entries.add(named(item, kind)));
            case MappingNode map -> map.getValue().forEach(pair -> entries.add(keyed(pair, kind)));
            default -> {
                if (!isNothing(node)) {
                    throw wrong(line(node), "%ss must be a list, or a map by name".formatted(kind));
                }
            }
        }
        requireRoom(entries.size(), line(node));
        Map<String, Integer> lines = new LinkedHashMap<>();
        for (Entry entry : entries) {
            if (!NAME.matcher(entry.name()).matches()) {
                throw wrong(
                        entry.line(),
                        "'%s' cannot name a %s: use up to 63 letters, digits, _, - and $, and start with a letter or _"
                                .formatted(entry.name(), kind));
            }
            Integer before = lines.put(entry.name(), entry.line());
            if (before != null) {
                throw wrong(
                        entry.line(), "%s '%s' is already defined in line %d".formatted(kind, entry.name(), before));
            }
        }
        return entries;
    }

    private static Entry named(Node item, String kind) {
        if (item instanceof ScalarNode) {
            return new Entry(name(item, kind), item, line(item));
        }
        if (item instanceof MappingNode map) {
            for (NodeTuple pair : map.getValue()) {
                if (text(pair.getKeyNode()).equals("name")) {
                    return new Entry(name(pair.getValueNode(), kind), item, line(pair.getValueNode()));
                }
            }
        }
        throw wrong(line(item), "this %s has no name".formatted(kind));
    }

    private static Entry keyed(NodeTuple pair, String kind) {
        String name = name(pair.getKeyNode(), kind);
        Node content = pair.getValueNode();
        int line = line(pair.getKeyNode());
        if (content instanceof ScalarNode && !isNothing(content)) {
            throw wrong(
                    line,
                    "%s '%s' must be followed by fields, such as '%s', or by nothing"
                            .formatted(kind, name, EXAMPLES.get(kind)));
        }
        if (content instanceof MappingNode fields) {
            for (NodeTuple field : fields.getValue()) {
                if (text(field.getKeyNode()).equals("name")
                        && !name(field.getValueNode(), kind).equals(name)) {
                    throw wrong(
                            line(field.getKeyNode()), "%s '%s' has a second name: remove one".formatted(kind, name));
                }
            }
        }
        return new Entry(name, content, line);
    }

    /** Templates write null for a missing value, and YAML reads true and no as booleans: neither is meant as a name. */
    private static String name(Node node, String kind) {
        if (isNothing(node)) {
            throw wrong(line(node), "this %s has no name".formatted(kind));
        }
        if (node.getTag().equals(Tag.BOOL)) {
            throw wrong(
                    line(node),
                    "%s is a boolean and cannot name a %s: put it in quotes if it is meant as a name"
                            .formatted(text(node), kind));
        }
        return text(node);
    }

    private static Map<String, Json> settings(Map<String, Node> fields) {
        Map<String, Json> settings = new LinkedHashMap<>();
        fields.forEach((field, node) -> DatabaseSetting.named(field)
                .filter(setting -> !isAbsent(setting, node))
                .ifPresent(setting -> settings.put(field, value(setting, node))));
        Node version = fields.get(PostgresOptions.VERSION);
        if (version != null && !isNothing(version)) {
            String complaint =
                    "%s must be %s, not '%s'".formatted(PostgresOptions.VERSION, PostgresOptions.RULE, text(version));
            settings.put(
                    PostgresOptions.VERSION,
                    PostgresOptions.parse(text(version)).orElseThrow(() -> wrong(line(version), complaint)));
        }
        return settings;
    }

    /** A written null means the same as in the API. An empty value never changes a setting. */
    private static boolean isAbsent(DatabaseSetting setting, Node node) {
        return isNothing(node)
                && (text(node).isEmpty() || setting.type().nullValue().isEmpty());
    }

    private static Json value(DatabaseSetting setting, Node node) {
        if (isNothing(node)) {
            if (setting.type() instanceof ValueType.Addresses) {
                // Templates write null for a missing value, and that must not open a database to everyone.
                throw wrong(line(node), setting.field() + " is null: write any to allow all addresses, or remove it");
            }
            return Json.NULL;
        }
        if (setting == DatabaseSetting.LABELS && node instanceof MappingNode map) {
            return labels(map);
        }
        String text = node instanceof SequenceNode list
                ? setting.type()
                        .join(list.getValue().stream().map(YamlFile::text).toList())
                        .orElseGet(() -> text(node))
                : text(node);
        String complaint =
                "%s must be %s, not '%s'".formatted(setting.field(), SettingValues.rule(setting, text), text);
        return SettingValues.parse(setting, text).orElseThrow(() -> wrong(line(node), complaint));
    }

    /** The map is the database's whole set of labels, so that removing a line from the file removes its label. */
    private static Json labels(MappingNode map) {
        SortedMap<String, String> pairs = new TreeMap<>();
        for (NodeTuple pair : map.getValue()) {
            String name = text(pair.getKeyNode());
            Node value = pair.getValueNode();
            pairs.put(name, isNothing(value) ? "" : text(value));
        }
        try {
            return Json.of(new Labels(pairs).text());
        } catch (Labels.Invalid e) {
            throw wrong(line(map), e.reason());
        }
    }

    /** Returns the fields of a mapping, which must be known and unique. A plain name or an empty node has none. */
    static Map<String, Node> fields(Node node, List<String> known) {
        Map<String, Node> fields = new LinkedHashMap<>();
        if (node instanceof MappingNode map) {
            for (NodeTuple pair : map.getValue()) {
                String field = text(pair.getKeyNode()).replace('-', '_');
                int line = line(pair.getKeyNode());
                if (!known.contains(field)) {
                    throw wrong(
                            line, "unknown field '%s': valid fields are %s".formatted(field, String.join(", ", known)));
                }
                if (fields.put(field, pair.getValueNode()) != null) {
                    throw wrong(line, "field '%s' is given twice".formatted(field));
                }
            }
        } else if (!(node instanceof ScalarNode)) {
            throw wrong(line(node), "expected the fields " + String.join(", ", known));
        }
        return fields;
    }

    /** Reads a file, or standard input for {@code -}. */
    static DesiredState read(ShellCaller caller, String file) throws IOException {
        byte[] bytes = TextInput.bytes(caller, "--file", file, YamlFile.MAX_BYTES);
        try {
            return parse(bytes);
        } catch (Failure e) {
            throw e.about(file.equals("-") ? "standard input" : file);
        }
    }
}
