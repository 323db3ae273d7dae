package io.spg99.catalog.access;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Says who gets a key by signing in, and what that key may do.
 *
 * @param revision differs after each change
 */
public record Grant(String id, String revision, String name, Terms terms, Instant createdAt) {

    /**
     * The part of a grant that its owner chooses. The fields from {@code scope} on become those of its keys.
     *
     * @param claims what a token of the provider must have, by the claim's name
     */
    public record Terms(
            String provider,
            Map<String, String> claims,
            KeyScope scope,
            Optional<String> tenantId,
            Optional<String> tenant,
            Optional<ApiKey.Parent> parent,
            Set<Permission> permissions,
            ApiKey.Limits limits,
            Duration keyLifetime) {

        public Terms {
            claims = Collections.unmodifiableMap(new TreeMap<>(claims));
            permissions = Set.copyOf(permissions);
        }
    }
}
