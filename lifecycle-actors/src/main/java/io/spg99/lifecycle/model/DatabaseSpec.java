package io.spg99.lifecycle.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.history.Preparation;
import java.util.Optional;

/**
 * The definition of a database: its names, its owner, its timeline and its settings.
 *
 * @param databaseId internal id; unique for ever
 * @param tenantId internal id of the owner
 * @param tenant the owner's name
 * @param roleName the owner's {@code pg_user}
 * @param timelineId as {@link TimelineId}; a plain string, so that the journal's form depends on no other module
 * @param from present for a branch
 * @param build the PostgreSQL build of the first timeline; empty for the source's, or the usual one of the bundled
 *     version
 */
public record DatabaseSpec(
        String databaseId,
        String name,
        String tenantId,
        String tenant,
        String roleName,
        Profile size,
        String timelineId,
        Tunables tunables,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Copy> from,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> build) {

    public DatabaseSpec withTimeline(String changed) {
        return new DatabaseSpec(databaseId, name, tenantId, tenant, roleName, size, changed, tunables, from, build);
    }

    public DatabaseSpec withName(String changed) {
        return new DatabaseSpec(
                databaseId, changed, tenantId, tenant, roleName, size, timelineId, tunables, from, build);
    }

    public DatabaseSpec withTenant(String changed) {
        return new DatabaseSpec(databaseId, name, tenantId, changed, roleName, size, timelineId, tunables, from, build);
    }

    public DatabaseSpec withBuild(Optional<String> chosen) {
        return new DatabaseSpec(databaseId, name, tenantId, tenant, roleName, size, timelineId, tunables, from, chosen);
    }

    public TimelineId timeline() {
        return new TimelineId(timelineId);
    }

    public DatabaseSpec withFrom(Copy copy) {
        return new DatabaseSpec(
                databaseId, name, tenantId, tenant, roleName, size, timelineId, tunables, Optional.of(copy), build);
    }

    /** Returns what is done to this branch at its creation and at every reset. */
    public Optional<Preparation> preparation() {
        return from.flatMap(Copy::preparation);
    }

    public DatabaseSpec withSize(Profile changed) {
        return new DatabaseSpec(
                databaseId, name, tenantId, tenant, roleName, changed, timelineId, tunables, from, build);
    }

    public DatabaseSpec with(Tunables changed) {
        return new DatabaseSpec(databaseId, name, tenantId, tenant, roleName, size, timelineId, changed, from, build);
    }
}
