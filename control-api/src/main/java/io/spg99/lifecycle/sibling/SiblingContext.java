package io.spg99.lifecycle.sibling;

import io.spg99.lifecycle.catalog.Catalog;
import io.spg99.lifecycle.catalog.SiblingRows;

/**
 * What the handlers of all statements work with.
 *
 * @param enabled whether the operator lets SQL manage databases
 */
public record SiblingContext(Catalog catalog, TenantApi api, boolean enabled) {

    public static final String SETTING = "spg99.lifecycle.databases-by-sql";

    SiblingRows rows() {
        return catalog.siblings();
    }
}
