package io.spg99.catalog.tenant;

import java.time.Instant;
import java.util.Optional;

/** An account pays for its tenants' usage. The catalog has exactly one. */
public record Account(
        String id,
        String plan,
        Optional<String> email,
        Optional<String> name,
        Optional<String> company,
        Instant createdAt) {

    public static final String ONLY = "acc_default";
}
