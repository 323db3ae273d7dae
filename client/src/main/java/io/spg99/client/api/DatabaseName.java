package io.spg99.client.api;

import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;

/** A database as users name it: {@code TENANT/DATABASE}. */
public record DatabaseName(String tenant, String database) {

    public static DatabaseName parse(String text) {
        String[] parts = text.split("/", -1);
        if (parts.length != 2 || parts[0].isBlank() || parts[1].isBlank()) {
            throw Failure.wrongCall("'%s' is not a database name: write TENANT/DATABASE, as 'spg99 db list' shows them"
                    .formatted(text));
        }
        return new DatabaseName(parts[0], parts[1]);
    }

    /** Returns the path of a database, or of a tenant if the name has no slash. */
    public static String pathOfEither(String name) {
        return name.contains("/") ? parse(name).path() : Api.path("v2", "tenants", name);
    }

    public String path() {
        return Api.path("v2", "tenants", tenant, "dbs", database);
    }

    /** Returns the path of all databases of its tenant. */
    public String listPath() {
        return Api.path("v2", "tenants", tenant, "dbs");
    }

    @Override
    public String toString() {
        return tenant + "/" + database;
    }

    /** A request that names the ID cannot reach another database, also if it is sent again after a lost answer. */
    public static String pathById(Json database) {
        return new DatabaseName(database.text("tenant"), database.text("id")).path();
    }
}
