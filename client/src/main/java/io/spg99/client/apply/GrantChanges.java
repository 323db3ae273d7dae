package io.spg99.client.apply;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.apply.PlannedChange.Kind;
import io.spg99.client.command.access.GrantCommands;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.settings.IdentifyingClaims;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Finds how the grants of a platform differ from those in the file of {@code spg99 apply}. */
final class GrantChanges {

    private GrantChanges() {}

    /**
     * @param prunes says whether a grant is deleted if the file does not name it
     * @param others the file's changes of tenants and databases
     */
    static List<PlannedChange> of(
            Api api, List<DesiredGrant> wanted, Predicate<Json> prunes, List<PlannedChange> others) {
        Map<String, Json> existing = Json.byName(api.all(GrantCommands.PATH));
        Map<String, Json> providers = Json.byName(api.get("/v2/providers").items("items"));
        List<PlannedChange> changes = new ArrayList<>();
        for (DesiredGrant grant : wanted) {
            try {
                requireScope(api, grant.terms(), others);
                Json provider = provider(grant.terms(), providers);
                requireOwner(grant.terms(), provider);
                difference(
                                grant.name(),
                                withLifetime(grant.terms(), provider),
                                Optional.ofNullable(existing.remove(grant.name())))
                        .ifPresent(changes::add);
            } catch (Failure e) {
                throw e.about("grant " + grant.name());
            }
        }
        existing.forEach((name, grant) -> {
            if (prunes.test(grant)) {
                changes.add(new PlannedChange(Kind.DELETE_GRANT, name, "", path(name), Json.NULL));
            }
        });
        return changes;
    }

    private static Json provider(Json terms, Map<String, Json> providers) {
        Json provider = providers.get(terms.text("provider"));
        if (provider == null) {
            throw Failure.failed("the server has no provider '%s'%s"
                    .formatted(
                            terms.text("provider"),
                            providers.isEmpty() ? "" : ", but only " + String.join(", ", providers.keySet())));
        }
        return provider;
    }

    /** Release 0.6.0 lists no claims, and decides by itself. */
    private static void requireOwner(Json terms, Json provider) {
        IdentifyingClaims identifying = new IdentifyingClaims(
                provider.items("identifying_claims").stream().map(Json::text).toList());
        Map<String, String> claims = new HashMap<>();
        terms.get("claims").fields().forEach((name, value) -> claims.put(name, value.text()));
        if (!identifying.forms().isEmpty() && !identifying.anyIn(claims)) {
            throw Failure.failed("claims " + identifying.rule());
        }
    }

    private static Json withLifetime(Json terms, Json provider) {
        Json body = Json.object();
        terms.fields().forEach(body::with);
        return terms.isNull("key_lifetime") ? body.with("key_lifetime", provider.get("key_lifetime")) : body;
    }

    /** The grant's tenant or database must exist when the file has been applied. */
    private static void requireScope(Api api, Json terms, List<PlannedChange> others) {
        if (terms.isNull("tenant")) {
            return;
        }
        String tenant = terms.text("tenant");
        String name = terms.isNull("database") ? tenant : tenant + "/" + terms.text("database");
        PlannedRenames.newName(others, tenant, terms.text("database")).ifPresent(later -> {
            throw Failure.failed("the file renames '%s': write %s".formatted(name, later));
        });
        if (others.stream()
                .anyMatch(change -> change.deletes() && List.of(tenant, name).contains(change.name()))) {
            throw Failure.failed("--prune would delete its %s: name that in the file".formatted(name));
        }
        if (others.stream().noneMatch(change -> change.name().equals(name))
                && api.find(DatabaseName.pathOfEither(name)).isEmpty()) {
            throw Failure.failed("'%s' is neither in the file nor on the server".formatted(name));
        }
    }

    private static Optional<PlannedChange> difference(String name, Json wanted, Optional<Json> found) {
        String details = GrantCommands.FIELDS.stream()
                .filter(field -> found.isPresent()
                        ? !found.get().get(field).equals(wanted.get(field))
                        : !wanted.text(field).isEmpty())
                .map(field -> field + " "
                        + found.map(old -> text(old, field) + " -> ").orElse("") + text(wanted, field))
                .collect(Collectors.joining(", "));
        Kind kind = found.isPresent() ? Kind.CHANGE_GRANT : Kind.CREATE_GRANT;
        return details.isEmpty()
                ? Optional.empty()
                : Optional.of(new PlannedChange(kind, name, details, path(name), wanted));
    }

    private static String text(Json grant, String field) {
        String text = field.equals("claims") ? GrantCommands.claimsText(grant.get(field)) : grant.text(field);
        return text.isEmpty() ? "none" : text;
    }

    private static String path(String name) {
        return GrantCommands.PATH + Api.path(name);
    }
}
