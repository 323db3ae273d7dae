package io.spg99.control.rule;

import io.spg99.catalog.database.DatabaseRow;
import io.spg99.catalog.tenant.Tenant;

/** A database that the caller may see. */
public record FoundDatabase(Tenant tenant, DatabaseRow row) {

    public String id() {
        return row.spec().databaseId();
    }
}
