package io.spg99.catalog.tenant;

import java.time.Instant;

/**
 * A tenant as it is listed.
 *
 * @param deleting whether its databases are being deleted; the tenant is removed with the last of them
 */
public record Tenant(String id, String name, String pgUser, boolean deleting, Instant createdAt) {}
