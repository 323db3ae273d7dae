package io.spg99.compute.role;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Everything about a role that its databases have in common. {@code SUPERUSER} and {@code REPLICATION} are no part of
 * it. Each attribute, default and membership is one field, so that changes of different ones never conflict.
 *
 * @param fields {@code name}, {@code login}, {@code inherit}, {@code createdb}, {@code createrole}, {@code bypassrls},
 *     {@code connection_limit}, and if they are set {@code password} and {@code valid_until}; {@code "set NAME"} for a
 *     default; and {@code "in GROUP"} for a membership, with the options of its {@code GRANT}
 */
public record RoleDefinition(Map<String, String> fields) {

    private static final String DEFAULT = "set ";
    private static final String MEMBER = "in ";
    private static final ObjectMapper JSON = new ObjectMapper();

    public RoleDefinition {
        fields = Map.copyOf(fields);
    }

    public static RoleDefinition parse(String json) {
        try {
            return new RoleDefinition(JSON.readValue(json, new TypeReference<>() {}));
        } catch (JsonProcessingException quotesThePassword) {
            throw new IllegalArgumentException("the definition of a role is not an object of texts");
        }
    }

    /** The result has the password's verifier. */
    public String json() {
        return JSON.valueToTree(fields).toString();
    }

    public String name() {
        return Objects.requireNonNull(fields.get("name"));
    }

    public boolean is(String attribute) {
        return Boolean.parseBoolean(fields.get(attribute));
    }

    /** The Gateway can check only this kind of verifier. */
    boolean hasUsablePassword() {
        return fields.getOrDefault("password", "").startsWith("SCRAM-SHA-256$");
    }

    Optional<String> get(String field) {
        return Optional.ofNullable(fields.get(field));
    }

    Map<String, String> defaults() {
        return startingWith(DEFAULT);
    }

    /** Returns the options of each membership. A group is a shared role's ID, a predefined role's name, or an OID. */
    public Map<String, String> groups() {
        return startingWith(MEMBER);
    }

    private Map<String, String> startingWith(String prefix) {
        return fields.entrySet().stream()
                .filter(field -> field.getKey().startsWith(prefix))
                .collect(Collectors.toMap(field -> field.getKey().substring(prefix.length()), Map.Entry::getValue));
    }

    /** Renames the groups, and leaves out those for which the function has no name. */
    public RoleDefinition withGroups(Function<String, Optional<String>> renamed) {
        Map<String, String> changed = new HashMap<>(fields);
        changed.keySet().removeIf(field -> field.startsWith(MEMBER));
        groups().forEach((group, options) -> renamed.apply(group).ifPresent(to -> changed.put(MEMBER + to, options)));
        return new RoleDefinition(changed);
    }

    public RoleDefinition withGroup(String group, Optional<String> options) {
        return with(MEMBER + group, options);
    }

    RoleDefinition with(String field, Optional<String> value) {
        Map<String, String> changed = new HashMap<>(fields);
        changed.compute(field, (same, before) -> value.orElse(null));
        return new RoleDefinition(changed);
    }

    /**
     * Applies what one database has changed. If this definition has another value than that database had before, a
     * change elsewhere came in between and stays. So a change that is repeated after a crash undoes no later one.
     */
    public RoleDefinition merge(RoleDefinition before, RoleDefinition after) {
        Set<String> names = new HashSet<>(before.fields.keySet());
        names.addAll(after.fields.keySet());
        Map<String, String> merged = new HashMap<>(fields);
        for (String field : names) {
            if (get(field).equals(before.get(field))) {
                merged.compute(field, (same, current) -> after.fields.get(field));
            }
        }
        return new RoleDefinition(merged);
    }

    @Override
    public String toString() {
        return "RoleDefinition[name=" + name() + "]";
    }
}
