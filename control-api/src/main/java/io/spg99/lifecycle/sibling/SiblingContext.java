package io.spg99.lifecycle.sibling;

import io.spg99.lifecycle.catalog.Catalog;
import io.spg99.lifecycle.catalog.SiblingRows;
import io.spg99.lifecycle.database.Databases;
import java.util.function.BooleanSupplier;

/**
 * What the handlers of all statements work with.
 *
 * @param onlyNode tells whether this node is the whole platform
 * @param enabled  whether the operator lets SQL manage databases
 */
public record SiblingContext(
        Catalog catalog, Databases databases, TenantApi api, BooleanSupplier onlyNode, boolean enabled) {

    public static final String SETTING = "spg99.lifecycle.databases-by-sql";

    SiblingRows rows() {
        return catalog.siblings();
    }
}
