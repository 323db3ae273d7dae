package io.spg99.lifecycle.operation;

import io.spg99.lifecycle.catalog.DatabaseRow;
import io.spg99.lifecycle.catalog.Tenant;

/** A database that the caller may see. */
public record Found(Tenant tenant, DatabaseRow row) {

    public String id() {
        return row.spec().databaseId();
    }
}
