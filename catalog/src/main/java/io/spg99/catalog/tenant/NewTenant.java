package io.spg99.catalog.tenant;

import io.spg99.catalog.secret.Credentials;

/** A tenant that was just made, with its credentials. */
public record NewTenant(Tenant tenant, Credentials credentials) {}
