package io.spg99.client.transfer.server;

import io.spg99.base.text.Quoting;
import io.spg99.client.io.Progress;
import io.spg99.client.postgres.ClientPrograms;
import io.spg99.client.postgres.Endpoint;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.postgres.TransferFailure;
import io.spg99.client.transfer.DefinitionHash;
import io.spg99.client.transfer.ImportFinding;
import io.spg99.client.transfer.ImportOptions;
import io.spg99.client.transfer.Money;
import io.spg99.client.transfer.Roles;
import io.spg99.client.transfer.SourceSettings;
import io.spg99.client.transfer.TransferTarget;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;

/** What a source has outside its dump: roles, settings, and the comment and privileges of the database itself. */
public final class RolesAndSettings {

    private static final String ROLE = "role ";
    private static final String SETTINGS = "the settings";
    private static final String PROPERTIES = "the privileges and the comment of the database";

    private final Roles roles;
    private final SourceSettings settings;
    private final DatabaseProperties properties;
    private final Money money;

    /** @param programs without them, the settings lack those of the server */
    public RolesAndSettings(
            Connection source, Endpoint endpoint, Optional<ClientPrograms> programs, ImportOptions options)
            throws SQLException {
        roles = Roles.of(source, options);
        properties = DatabaseProperties.of(source);
        SourceSettings stored = SourceSettings.of(source, roles);
        ServerSettings server = programs.isPresent()
                ? ServerSettings.of(
                        source,
                        endpoint,
                        programs.get(),
                        stored.namesFor(SmallQueries.text(source, "SELECT session_user")))
                : new ServerSettings(List.of(), Money.IN_C);
        settings = stored.over(server.settings()).withOwners(source, roles);
        money = server.money();
    }

    public Roles roles() {
        return roles;
    }

    SourceSettings settings() {
        return settings;
    }

    DatabaseProperties properties() {
        return properties;
    }

    Money money() {
        return money;
    }

    /** Returns a hash for each part, by a name for the user. */
    public Map<String, String> hashes() {
        Map<String, String> hashes = new TreeMap<>();
        roles.definitions()
                .forEach((name, text) ->
                        hashes.put(ROLE + name, text.equals(Roles.MAPPED) ? text : DefinitionHash.of(text)));
        hashes.put(SETTINGS, DefinitionHash.of(settings.arriving(roles).toString()));
        hashes.put(PROPERTIES, DefinitionHash.of(properties.toString()));
        return hashes;
    }

    /**
     * Returns the names of the parts that the target must get again.
     *
     * @param before the {@link #hashes} of what the target has; an empty text for a part that is unknown
     * @throws TransferFailure if the owner has taken the objects of a role that must now keep them, or the reverse
     */
    public List<String> changesSince(Map<String, String> before, String advice) {
        Map<String, String> now = hashes();
        TreeSet<String> parts = new TreeSet<>(before.keySet());
        parts.addAll(now.keySet());
        List<String> changes = new ArrayList<>();
        for (String part : parts) {
            String old = before.getOrDefault(part, "");
            boolean isMapped = Roles.MAPPED.equals(now.get(part));
            if (!old.isEmpty() && now.containsKey(part) && old.equals(Roles.MAPPED) != isMapped) {
                throw new TransferFailure("the %s has become or has ceased to be an administrator of the source: %s"
                        .formatted(part, "undo that, or " + advice));
            }
            if (!isMapped && !old.equals(Roles.MAPPED) && !Objects.equals(before.get(part), now.get(part))) {
                changes.add(part);
            }
        }
        return changes;
    }

    /** Returns hashes for a target of which only the names of its roles are known. */
    public static Map<String, String> unknownHashes(Connection target) throws SQLException {
        Map<String, String> hashes = new TreeMap<>();
        for (String role : SmallQueries.strings(target, "SELECT rolname FROM pg_roles WHERE rolname <> current_user")) {
            if (!Roles.isReserved(role)) {
                hashes.put(ROLE + role, "");
            }
        }
        return hashes;
    }

    /** @param changes from {@link #changesSince} */
    public void update(TransferTarget target, List<String> changes, Progress progress) throws SQLException {
        List<String> names = changes.stream()
                .filter(part -> part.startsWith(ROLE))
                .map(part -> part.substring(ROLE.length()))
                .toList();
        try (Connection connection = target.connect()) {
            roles.update(connection, target.owner(), names);
            if (changes.contains(PROPERTIES)) {
                properties.apply(target, roles);
            }
            Map<String, String> remaining = roles.definitions();
            SmallQueries.inTransaction(
                    connection,
                    names.stream()
                            .filter(name -> !remaining.containsKey(name))
                            .map(name -> "DROP ROLE IF EXISTS " + Quoting.identifier(name))
                            .toList());
        }
        List<String> locked =
                roles.withoutPassword().stream().filter(names::contains).toList();
        if (!locked.isEmpty()) {
            progress.say("warning (role): The passwords of these roles do not arrive, so set them with ALTER ROLE: "
                    + ImportFinding.some(locked) + ".");
        }
        if (changes.contains(SETTINGS)) {
            settings.replace(target, roles, progress);
        }
    }
}
