package io.spg99.client.command.database;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.command.transfer.FollowCommands;
import io.spg99.client.database.KeptDatabases;
import io.spg99.client.io.Json;
import java.util.List;

/** {@code spg99 tenant …}. Only {@code credentials} prints passwords, so that they stay out of logs. */
public final class TenantCommands {

    private static final String LOCALE = "locale";
    private static final String LOCALE_OPTION = "--locale";

    /** The fields that are known to hold no password. A newer server may send it in further ones. */
    private static final List<String> SHOWN = List.of("id", "name", "pg_user", "state", "created_at", LOCALE);

    private TenantCommands() {}

    public static List<Command> all() {
        return List.of(
                Command.of("tenant list", "", "List the tenants.", TenantCommands::list)
                        .examples(""),
                Command.of(
                                "tenant create",
                                "TENANT",
                                "Create a tenant, which owns databases and has a user and password.",
                                TenantCommands::create)
                        .option(LOCALE_OPTION + " LOCALE", "The sort order of its new databases, such as en-US.")
                        .examples("acme", "acme --locale en-US"),
                Command.of(
                                "tenant set",
                                "TENANT",
                                "Change the sort order of a tenant's new databases.",
                                TenantCommands::set)
                        .option(LOCALE_OPTION + " LOCALE", "A locale such as en-US, or default.")
                        .examples("acme --locale en-US"),
                Command.of(
                                "tenant show",
                                "TENANT",
                                "Show a tenant, without its password.",
                                call -> call.printOne(call.api().get(path(call))))
                        .examples("acme"),
                Command.of("tenant delete", "TENANT", "Delete a tenant.", TenantCommands::delete)
                        .option("--cascade", "Also delete all its databases.")
                        .option("--purge", "Remove the data of its databases for good, also of deleted ones.")
                        .option("-y, --yes", "Do not ask for confirmation.")
                        .examples("acme", "acme --cascade --yes"),
                Command.of(
                                "tenant credentials",
                                "TENANT",
                                "Show a tenant's user, password and DSN template.",
                                call -> call.printOne(call.api().get(path(call) + "/credentials")))
                        .examples("acme"),
                Command.of("tenant rotate", "TENANT", "Give a tenant a new password.", TenantCommands::rotate)
                        .option("-y, --yes", "Do not ask for confirmation.")
                        .examples("acme"));
    }

    private static String path(Call call) {
        return Api.path("v2", "tenants", call.argument(0));
    }

    private static void list(Call call) {
        List<Json> tenants = call.api().all("/v2/tenants");
        call.printList(tenants, "TENANT=name", "USER=pg_user", "STATE=state", "CREATED=created_at");
        if (tenants.isEmpty()) {
            call.say("No tenant on " + call.serverUrl() + ". 'spg99 tenant create TENANT' creates one.");
        }
    }

    private static Json withoutSecrets(Json tenant) {
        tenant.retain(SHOWN);
        return tenant;
    }

    private static void create(Call call) {
        String name = call.argument(0);
        Json body = Json.object().with("name", name);
        call.value(LOCALE_OPTION).ifPresent(locale -> body.with(LOCALE, locale));
        Json made = call.api().post("/v2/tenants", body);
        String password = whoSeesPassword(made, name, "its");
        call.printOne(withoutSecrets(made));
        call.say("%s 'spg99 db create %s/DB' creates a database.".formatted(password, name));
    }

    private static String whoSeesPassword(Json answer, String tenant, String which) {
        return answer.has("pg_password")
                ? "'spg99 tenant credentials %s' shows %s password.".formatted(tenant, which)
                : "Only a lasting key can see %s password.".formatted(which);
    }

    private static void set(Call call) {
        call.printOne(call.api().call("PATCH", path(call), Json.object().with(LOCALE, call.required(LOCALE_OPTION))));
    }

    private static void delete(Call call) {
        String cascade = call.has("--cascade") ? "true" : "";
        String purge = call.has("--purge") ? "true" : "";
        // A purge also finds a tenant that is deleted already.
        Json tenant = purge.isEmpty()
                ? call.api().get(path(call))
                : call.api().find(path(call)).orElse(Json.NULL);
        call.confirm("Delete tenant %s%s on %s%s?"
                .formatted(
                        call.argument(0),
                        cascade.isEmpty() ? "" : " with all of its databases",
                        call.serverUrl(),
                        purge.isEmpty() ? "" : ", and remove all its data for good"));
        List<Json> databases =
                cascade.isEmpty() || tenant.isNull() ? List.of() : call.api().all(path(call) + "/dbs");
        String path = tenant.isNull() ? path(call) : pathById(tenant);
        Json deleted = call.api().call("DELETE", Api.query(path, "cascade", cascade, "purge", purge), Json.NULL);
        call.printOne(call.output().isTable() ? withoutSecrets(Json.parse(deleted.line())) : deleted);
        FollowCommands.sayWhatRemains(call, databases);
        if (purge.isEmpty() && !databases.isEmpty()) {
            KeptDatabases.sayHowLong(call, deleted);
        }
    }

    /** See {@link DatabaseName#pathById}. */
    public static String pathById(Json tenant) {
        return Api.path("v2", "tenants", tenant.text("id"));
    }

    private static void rotate(Call call) {
        call.api().get(path(call));
        call.confirm("Give tenant %s on %s a new password? New connections with the old one are refused."
                .formatted(call.argument(0), call.serverUrl()));
        Json rotated = call.api().post(path(call) + "/credentials/rotate", Json.NULL);
        String password = whoSeesPassword(rotated, call.argument(0), "the new");
        call.printOne(withoutSecrets(rotated));
        call.say(password);
    }
}
