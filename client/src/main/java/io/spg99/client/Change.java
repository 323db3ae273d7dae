package io.spg99.client;

/**
 * One difference between a file and a platform, and the request that removes it.
 *
 * @param name    the name of a tenant, or {@code TENANT/DB}
 * @param details for people
 */
record Change(Kind kind, String name, String details, String path, Json body) {

    enum Kind {
        CREATE_TENANT("create", "POST", "can_create_tenant"),
        CREATE_DATABASE("create", "POST", "can_create_db"),
        CHANGE_DATABASE("change", "PATCH", "can_scale"),
        DELETE_DATABASE("delete", "DELETE", "can_delete"),
        DELETE_TENANT("delete", "DELETE", "can_delete");

        final String verb;
        final String method;
        final String permission;

        Kind(String verb, String method, String permission) {
            this.verb = verb;
            this.method = method;
            this.permission = permission;
        }
    }

    boolean deletes() {
        return kind == Kind.DELETE_DATABASE || kind == Kind.DELETE_TENANT;
    }

    boolean createsBranch() {
        return kind == Kind.CREATE_DATABASE && body.has("from");
    }

    /** How messages name it. */
    String title() {
        return kind.verb + " " + name;
    }

    Json row() {
        return Json.object()
                .with("change", kind.verb)
                .with("object", name.contains("/") ? "database" : "tenant")
                .with("name", name)
                .with("settings", details);
    }
}
