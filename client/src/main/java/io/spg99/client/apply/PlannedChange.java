package io.spg99.client.apply;

import io.spg99.client.io.Json;

/**
 * One difference between a file and a platform, and the request that removes it.
 *
 * @param name    the name of a tenant or a grant, or {@code TENANT/DB}
 * @param details for people
 */
record PlannedChange(Kind kind, String name, String details, String path, Json body) {

    enum Kind {
        CREATE_TENANT("create", "POST", "can_create_tenant"),
        CHANGE_TENANT("change", "PATCH", "can_create_db"),
        CREATE_DATABASE("create", "POST", "can_create_db"),
        CHANGE_DATABASE("change", "PATCH", "can_scale"),
        RENAME_DATABASE("rename", "POST", "can_delete"),
        DELETE_DATABASE("delete", "DELETE", "can_delete"),
        DELETE_TENANT("delete", "DELETE", "can_delete"),
        CREATE_GRANT("create", "PUT", "can_create_db"),
        CHANGE_GRANT("change", "PUT", "can_create_db"),
        DELETE_GRANT("delete", "DELETE", "can_delete");

        final String verb;
        final String method;
        final String permission;

        Kind(String verb, String method, String permission) {
            this.verb = verb;
            this.method = method;
            this.permission = permission;
        }
    }

    boolean isOfGrant() {
        return kind == Kind.CREATE_GRANT || kind == Kind.CHANGE_GRANT || kind == Kind.DELETE_GRANT;
    }

    /** Returns true if it deletes data. */
    boolean deletes() {
        return kind == Kind.DELETE_DATABASE || kind == Kind.DELETE_TENANT;
    }

    boolean createsBranch() {
        return kind == Kind.CREATE_DATABASE && body.has("from");
    }

    /** Returns the change's name in messages. */
    String title() {
        return kind.verb + (isOfGrant() ? " grant " : " ") + name;
    }

    Json row() {
        return Json.object()
                .with("change", kind.verb)
                .with("object", isOfGrant() ? "grant" : name.contains("/") ? "database" : "tenant")
                .with("name", name)
                .with("settings", details);
    }
}
