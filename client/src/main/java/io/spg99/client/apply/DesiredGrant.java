package io.spg99.client.apply;

import static io.spg99.client.apply.YamlFile.isNothing;
import static io.spg99.client.apply.YamlFile.line;
import static io.spg99.client.apply.YamlFile.text;
import static io.spg99.client.apply.YamlFile.wrong;

import io.spg99.base.time.Durations;
import io.spg99.client.command.access.KeyCommands;
import io.spg99.client.io.Json;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.SequenceNode;

/**
 * A grant in the file of {@code spg99 apply}. The file states it completely: a field that is left out has its default.
 *
 * @param terms the fields as the API shows them; {@code key_lifetime} is null for the provider's default
 */
record DesiredGrant(String name, Json terms) {

    private static final List<String> FIELDS = List.of(
            "name", "provider", "claims", "tenant", "branches_of", "scope", "can", "sql", "lasting", "key_lifetime");

    private static final List<Json> PERMISSIONS =
            KeyCommands.permissions("all", false).items();

    static DesiredGrant parse(DesiredState.Entry entry) {
        Map<String, Node> fields = DesiredState.fields(entry.content(), FIELDS);
        // An empty value that a template has left must not widen a grant.
        fields.forEach((field, node) -> {
            if (isNothing(node)) {
                throw wrong(line(node), "field '%s' has no value: give it one, or remove it".formatted(field));
            }
        });
        Json terms = Json.object()
                .with("provider", text(required(entry, fields, "provider")))
                .with("claims", claims(required(entry, fields, "claims")));
        addScope(entry, fields, terms);
        return new DesiredGrant(
                entry.name(),
                terms.with("permissions", permissions(fields, terms.text("scope")))
                        .with(
                                "sql",
                                optional(fields, "sql").map(DesiredGrant::sql).orElse("none"))
                        .with(
                                "lasting",
                                optional(fields, "lasting")
                                        .map(node -> YamlFile.flag("lasting", node))
                                        .orElse(false))
                        .with(
                                "key_lifetime",
                                optional(fields, "key_lifetime")
                                        .map(DesiredGrant::lifetime)
                                        .orElse(Json.NULL)));
    }

    private static Node required(DesiredState.Entry entry, Map<String, Node> fields, String field) {
        return optional(fields, field)
                .orElseThrow(
                        () -> wrong(entry.line(), "grant '%s' lacks the field '%s'".formatted(entry.name(), field)));
    }

    private static Optional<Node> optional(Map<String, Node> fields, String field) {
        return Optional.ofNullable(fields.get(field));
    }

    private static Json claims(Node node) {
        if (!(node instanceof MappingNode map) || map.getValue().isEmpty()) {
            throw wrong(line(node), "claims must name at least one claim with its value, as in {groups: shop}");
        }
        Json claims = Json.object();
        for (NodeTuple pair : map.getValue()) {
            String name = text(pair.getKeyNode());
            if (isNothing(pair.getValueNode()) || text(pair.getValueNode()).isBlank()) {
                throw wrong(line(pair.getKeyNode()), "the claim '%s' needs exactly one value".formatted(name));
            }
            claims.with(name, text(pair.getValueNode()));
        }
        return claims;
    }

    private static void addScope(DesiredState.Entry entry, Map<String, Node> fields, Json terms) {
        long given = Stream.of("tenant", "branches_of", "scope")
                .filter(fields::containsKey)
                .count();
        if (given == 0) {
            throw wrong(
                    entry.line(),
                    "grant '%s' needs a scope: add tenant, branches_of, or 'scope: account' for all tenants"
                            .formatted(entry.name()));
        }
        if (given > 1) {
            throw wrong(entry.line(), "a grant has only one of the fields tenant, branches_of and scope");
        }
        terms.with("scope", Json.NULL).with("tenant", Json.NULL).with("database", Json.NULL);
        optional(fields, "scope").ifPresent(node -> {
            if (!List.of("account", "global").contains(text(node))) {
                throw wrong(line(node), "scope must be account or global; for less, use tenant or branches_of");
            }
            terms.with("scope", text(node));
        });
        optional(fields, "tenant")
                .ifPresent(node -> terms.with("scope", "tenant").with("tenant", text(node)));
        optional(fields, "branches_of").ifPresent(node -> {
            String[] parts = text(node).split("/", -1);
            if (parts.length != 2) {
                throw wrong(line(node), "branches_of must name a database as TENANT/DB");
            }
            terms.with("scope", "branches").with("tenant", parts[0]).with("database", parts[1]);
        });
    }

    /** Returns the permissions in the order in which the API shows them. */
    private static Json permissions(Map<String, Node> fields, String scope) {
        Node node = fields.get("can");
        if (node == null) {
            return KeyCommands.permissions(scope.equals("branches") ? "all" : "none", true);
        }
        if (scope.equals("branches")) {
            throw wrong(line(node), "branches_of decides what the keys may do: remove can");
        }
        String words = node instanceof SequenceNode list
                ? list.getValue().stream().map(YamlFile::text).collect(Collectors.joining(","))
                : text(node);
        boolean oneTenant = scope.equals("tenant");
        List<Json> given = KeyCommands.permissions(words.isEmpty() ? "none" : words, oneTenant)
                .items();
        if (!KeyCommands.permissions("all", oneTenant).items().containsAll(given)) {
            throw wrong(
                    line(node),
                    "can takes " + KeyCommands.PERMISSIONS + " or all; a tenant's grant cannot create tenants");
        }
        return Json.list(PERMISSIONS.stream().filter(given::contains).toList());
    }

    private static String sql(Node node) {
        if (!text(node).matches("none|read|owner|role:.+")) {
            throw wrong(line(node), "sql must be none, read, owner or role:NAME");
        }
        return text(node);
    }

    private static Json lifetime(Node node) {
        return Durations.parseWithUnit(text(node))
                .filter(time -> time.toSeconds() > 0 && time.compareTo(Duration.ofDays(1)) <= 0)
                .map(time -> Json.of(Durations.format(time)))
                .orElseThrow(() -> wrong(line(node), "key_lifetime must be a duration from 1s to 24h, such as 8h"));
    }
}
