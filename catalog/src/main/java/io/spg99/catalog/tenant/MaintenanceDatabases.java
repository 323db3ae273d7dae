package io.spg99.catalog.tenant;

import java.util.List;

/**
 * Tools log in to these databases to manage the others. They are created at their first login, and no plan counts them.
 */
public final class MaintenanceDatabases {

    public static final String POSTGRES = "postgres";

    public static final List<String> NAMES = List.of(POSTGRES, "template1");

    private MaintenanceDatabases() {}
}
