package io.spg99.client;

import java.util.List;

/** {@code spg99 tenant …}. Passwords are printed by {@code credentials} only, so that they do not get into logs by the way. */
final class TenantCommands {

    /** The fields that are known to hold no password. A newer server may send it in further ones. */
    private static final List<String> SHOWN = List.of("id", "name", "pg_user", "state", "created_at");

    private TenantCommands() {}

    static List<Command> all() {
        return List.of(
                Command.of("tenant list", "", "Lists tenants.", TenantCommands::list),
                Command.of(
                        "tenant create",
                        "TENANT",
                        "Makes a tenant: a user, a password, databases.",
                        TenantCommands::create),
                Command.of(
                        "tenant show",
                        "TENANT",
                        "A tenant, without its password.",
                        call -> call.output().one(call.api().get(path(call)))),
                Command.of("tenant delete", "TENANT", "Deletes a tenant.", TenantCommands::delete)
                        .option("--cascade", "With all of its databases.")
                        .option("-y, --yes", "Do not ask."),
                Command.of(
                        "tenant credentials",
                        "TENANT",
                        "User, password and the form of its DSNs.",
                        call -> call.output().one(call.api().get(path(call) + "/credentials"))),
                Command.of("tenant rotate", "TENANT", "Gives it a new password.", TenantCommands::rotate)
                        .option("-y, --yes", "Do not ask."));
    }

    private static String path(Call call) {
        return Api.path("v2", "tenants", call.argument(0));
    }

    private static void list(Call call) {
        List<Json> tenants = call.api().all("/v2/tenants");
        call.output().list(tenants, "TENANT=name", "USER=pg_user", "STATE=state", "CREATED=created_at");
        if (tenants.isEmpty()) {
            call.caller()
                    .say("No tenant on " + call.api().server().url() + ". 'spg99 tenant create TENANT' makes one.");
        }
    }

    private static Json withoutSecrets(Json tenant) {
        tenant.fields().keySet().retainAll(SHOWN);
        return tenant;
    }

    private static void create(Call call) {
        String name = call.argument(0);
        Json made = call.api().post("/v2/tenants", Json.object().with("name", name));
        call.output().one(withoutSecrets(made));
        call.caller()
                .say("'spg99 tenant credentials %s' shows its password, 'spg99 db create %s/DB' makes a database."
                        .formatted(name, name));
    }

    private static void delete(Call call) {
        String cascade = call.has("--cascade") ? "true" : "";
        call.api().get(path(call));
        call.confirm("Delete tenant %s%s on %s?"
                .formatted(
                        call.argument(0),
                        cascade.isEmpty() ? "" : " with all of its databases",
                        call.api().server().url()));
        call.output().one(call.api().call("DELETE", Api.query(path(call), "cascade", cascade), Json.NULL));
    }

    private static void rotate(Call call) {
        call.api().get(path(call));
        call.confirm("Give tenant %s on %s a new password? New connections with the old one are refused."
                .formatted(call.argument(0), call.api().server().url()));
        call.output().one(withoutSecrets(call.api().post(path(call) + "/credentials/rotate", Json.NULL)));
        call.caller().say("'spg99 tenant credentials %s' shows the new password.".formatted(call.argument(0)));
    }
}
