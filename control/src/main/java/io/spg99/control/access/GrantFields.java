package io.spg99.control.access;

import static java.util.concurrent.CompletableFuture.completedStage;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.time.Durations;
import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.Grant;
import io.spg99.catalog.access.KeyScope;
import io.spg99.catalog.access.Permission;
import io.spg99.catalog.access.SqlAccess;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.JsonBody;
import io.spg99.control.openid.ProviderSettings;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;

/** Reads a grant from a request. Its scope and permissions follow the rules of a key. */
record GrantFields(KeyFields keys, List<ProviderSettings> providers) {

    static final List<String> NAMES = List.of(
            "name",
            "provider",
            "claims",
            "scope",
            "tenant",
            "database",
            "permissions",
            "sql",
            "lasting",
            "key_lifetime");

    private static final Set<Permission> OF_BRANCH_KEYS =
            Set.of(Permission.CAN_CREATE_DB, Permission.CAN_SCALE, Permission.CAN_DELETE);

    /** Nothing tells the platform that a person has left, so this bounds how long they keep their access. */
    private static final Duration LONGEST_LIFETIME = Duration.ofDays(1);

    private static final int MOST_CLAIMS = 20;
    private static final Pattern CLAIM_TEXT = Pattern.compile("[^\\p{Cc}\\p{Cs}]{1,500}");

    CompletionStage<Grant.Terms> read(JsonBody body) {
        ProviderSettings provider = provider(body);
        Map<String, String> claims = claims(body, provider);
        KeyScope scope = body.word("scope", KeyScope::parse, KeyFields.SCOPES).orElse(KeyFields.defaultScope(body));
        Set<Permission> permissions = permissions(body, scope);
        ApiKey.Limits limits = new ApiKey.Limits(
                KeyFields.sqlAccess(body).orElse(SqlAccess.NONE),
                body.bool("lasting").orElse(false));
        Duration lifetime = lifetime(body).orElse(provider.usualKeyLifetime());
        Optional<String> database = body.label("database");
        if (database.isPresent() != (scope == KeyScope.BRANCHES)) {
            throw ApiError.field("database", "must name the parent with scope branches, and is allowed only then");
        }
        if (scope == KeyScope.ACCOUNT && !body.has("scope")) {
            throw ApiError.badField(
                            "scope",
                            "a grant needs a scope: name its tenant in field \"tenant\", or set field \"scope\" to account for"
                                    + " all tenants")
                    .mentioning("tenant");
        }
        return keys.tenant(scope, body)
                .thenCompose(tenant -> parent(tenant, database)
                        .thenApply(parent -> new Grant.Terms(
                                provider.name(),
                                claims,
                                scope,
                                tenant.map(Tenant::id),
                                tenant.map(Tenant::name),
                                parent,
                                permissions,
                                limits,
                                lifetime)));
    }

    private CompletionStage<Optional<ApiKey.Parent>> parent(Optional<Tenant> tenant, Optional<String> database) {
        return database.isEmpty()
                ? completedStage(Optional.empty())
                : keys.parent(tenant.orElseThrow(), database.get())
                        .thenApply(spec -> Optional.of(new ApiKey.Parent(spec.databaseId(), spec.name())));
    }

    private ProviderSettings provider(JsonBody body) {
        if (providers.isEmpty()) {
            throw ApiError.badField(
                    "provider", "this platform has no provider: add one to " + ProviderSettings.PATH + " first");
        }
        return body.word(
                        "provider",
                        name -> providers.stream()
                                .filter(known -> known.name().equals(name))
                                .findFirst(),
                        providers.stream().map(ProviderSettings::name).toList())
                .orElseThrow(() -> JsonBody.missing("provider"));
    }

    /** A number or a boolean counts as its text, because YAML turns an unquoted ID into a number. */
    private static Map<String, String> claims(JsonBody body, ProviderSettings provider) {
        JsonNode given = body.tree().path("claims");
        if (body.has("claims") && !given.isObject()) {
            throw ApiError.field("claims", "must be an object, like {\"groups\": \"shop\"}");
        }
        Map<String, String> claims = new HashMap<>();
        given.forEachEntry((name, value) -> {
            if (!(value.isTextual() || value.isIntegralNumber() || value.isBoolean())
                    || !isClaimText(name)
                    || !isClaimText(value.asText())) {
                throw ApiError.field(
                        "claims", "must give each claim one value; names and values are lines of 1 to 500 characters");
            }
            if (value.asText().contains("*")) {
                throw ApiError.field(
                        "claims",
                        "must not contain *, because there are no wildcards: name a group or a repository_id");
            }
            claims.put(name, value.asText());
        });
        if (claims.size() > MOST_CLAIMS) {
            throw ApiError.field("claims", "must not have more than " + MOST_CLAIMS + " claims");
        }
        if (!provider.identifying().anyIn(claims)) {
            throw ApiError.field("claims", provider.ruleOfClaims());
        }
        return claims;
    }

    private static boolean isClaimText(String text) {
        return !text.isBlank() && CLAIM_TEXT.matcher(text).matches();
    }

    private static Set<Permission> permissions(JsonBody body, KeyScope scope) {
        Set<Permission> given = Set.copyOf(body.words("permissions", Permission::parse, KeyFields.PERMISSIONS));
        if (scope == KeyScope.TENANT && given.contains(Permission.CAN_CREATE_TENANT)) {
            throw ApiError.badField(
                    "permissions",
                    "a grant for one tenant cannot have can_create_tenant: leave it out, or name no tenant and choose the scope account");
        }
        if (scope != KeyScope.BRANCHES) {
            return given;
        }
        if (!given.isEmpty() && !given.equals(OF_BRANCH_KEYS)) {
            throw ApiError.badField(
                    "permissions", "a grant for branches has fixed permissions: leave out field \"permissions\"");
        }
        return OF_BRANCH_KEYS;
    }

    private static Optional<Duration> lifetime(JsonBody body) {
        return body.value(
                "key_lifetime",
                text -> Durations.parseWithUnit(text)
                        .map(time -> Duration.ofSeconds(time.toSeconds()))
                        .filter(time -> !time.isZero() && time.compareTo(LONGEST_LIFETIME) <= 0),
                "must be a duration with a unit, from 1s to 24h, such as 30m or 8h");
    }
}
