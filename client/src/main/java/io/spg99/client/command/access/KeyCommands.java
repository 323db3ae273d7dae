package io.spg99.client.command.access;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.api.Server;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.option.TimeOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** {@code spg99 key …}. */
public final class KeyCommands {

    public static final String PERMISSIONS = "create_tenant, create_db, scale, delete";

    private KeyCommands() {}

    public static List<Command> all() {
        return List.of(
                Command.of("key list", "", "List the API keys, without their secrets.", KeyCommands::list)
                        .examples(""),
                Command.of(
                                "key create",
                                "NAME",
                                "Create an API key and print its secret, which is shown only once.",
                                KeyCommands::create)
                        .option("--tenant TENANT", "Limit the key to this tenant.")
                        .option(
                                "--branches-of TENANT/DB",
                                "Limit it to creating, resetting and deleting its own branches of DB.")
                        .option(
                                "--can WORDS",
                                "Its permissions, separated by commas: " + PERMISSIONS
                                        + "; or all (default: read-only).")
                        .option(
                                "--expires TIME",
                                "When it and its logins expire: a date, a time, or a duration such as 30d.")
                        .option("--sql ACCESS", "Limit it to temporary logins, with none, read, owner or role:NAME.")
                        .option(
                                "--lasting",
                                "With --expires or --sql owner: let it see stored passwords and create keys.")
                        .examples(
                                "monitoring",
                                "analyst --tenant acme --sql read --expires 30d",
                                "deploy --tenant acme --can create_db,delete --expires 30d",
                                "ci --branches-of acme/shop"),
                Command.of(
                                "key revoke",
                                "[ID]",
                                "Revoke an API key, or all keys of a person, immediately.",
                                KeyCommands::revoke)
                        .option("--person PERSON", "Revoke all keys, Console sessions and SQL logins of this person.")
                        .option("-y, --yes", "Do not ask for confirmation.")
                        .examples("\"$KEY_ID\"", "--person developer@example.com"),
                Command.of(
                                "key recover",
                                "[NAME]",
                                "Create an admin key without a key. Run it on a control node.",
                                KeyCommands::recover)
                        .option("--data DIR", "The data directory of the node, or of dev.")
                        .examples("", "alice --data /srv/spg99"));
    }

    private static void list(Call call) {
        List<Json> keys = call.api().all("/v2/keys");
        List<String> columns = new ArrayList<>(List.of(
                "ID=id", "NAME=name", "SCOPE=scope", "TENANT=tenant", "BRANCHES OF=database", "MAY=permissions"));
        if (keys.stream().anyMatch(key -> !key.isNull("sql"))) {
            columns.addAll(List.of("SQL=sql", "LASTING=lasting"));
        }
        if (keys.stream().anyMatch(key -> !key.isNull("person"))) {
            columns.add("PERSON=person");
        }
        columns.addAll(List.of("LAST USED=last_used_at", "EXPIRES=expires_at"));
        call.printList(keys, columns.toArray(String[]::new));
    }

    private static void create(Call call) {
        Json body = Json.object().with("name", call.argument(0));
        call.value("--tenant").ifPresent(tenant -> body.with("scope", "tenant").with("tenant", tenant));
        call.value("--branches-of").map(DatabaseName::parse).ifPresent(parent -> {
            if (call.has("--tenant") || call.has("--can")) {
                throw Failure.wrongCall("--branches-of decides what the key may do: leave out --tenant and --can");
            }
            body.with("tenant", parent.tenant()).with("database", parent.database());
        });
        call.value("--can").ifPresent(words -> body.with("permissions", permissions(words, call.has("--tenant"))));
        call.value("--expires").ifPresent(text -> body.with("expires_at", TimeOptions.future("--expires", text)));
        call.value("--sql").ifPresent(access -> body.with("sql", access.strip()));
        if (call.has("--lasting")) {
            body.with("lasting", true);
        }
        call.printOne(call.api().post("/v2/keys", body));
        call.say("The secret is not shown again.");
    }

    private static void recover(Call call) {
        Api api = call.value("--data")
                .map(data -> new Api(Server.ofData(call.caller().directory().resolve(data)), call.command()))
                .orElseGet(call::api);
        if (api.server().nodeSecret().isEmpty()) {
            throw Failure.notAllowed("cannot read secrets/node.secret of a running control node: run this command"
                    + " on one, as the user that runs the node, and name its data directory with --data DIR");
        }
        call.printOne(api.post(
                Api.RECOVERY_PATH,
                Json.object().with("name", call.optionalArgument(0).orElse("admin"))));
        call.say("The secret is not shown again. To use it, set SPG99_TOKEN or run 'spg99 login'.");
    }

    public static Json permissions(String words, boolean oneTenant) {
        if (words.equals("none")) {
            return Json.list(List.of());
        }
        String all = oneTenant ? PERMISSIONS.replace("create_tenant, ", "") : PERMISSIONS;
        return Json.list(Stream.of((words.equals("all") ? all : words).split("[, ]+"))
                .map(word -> Json.of(word.startsWith("can_") ? word : "can_" + word))
                .toList());
    }

    private static void revoke(Call call) {
        if (call.has("--person") == call.optionalArgument(0).isPresent()) {
            throw Failure.wrongCall("name either the ID of a key, or a person with --person");
        }
        if (call.has("--person")) {
            PeopleCommands.revoke(call, call.required("--person"));
            return;
        }
        if (call.argument(0).contains("@")) {
            throw Failure.wrongCall("the ID of a key has no '@': name a person with --person");
        }
        String path = Api.path("v2", "keys", call.argument(0));
        Json key = call.api().get(path);
        call.confirm("Revoke the API key '%s' on %s?".formatted(key.text("name"), call.serverUrl()));
        call.printOne(call.api().call("DELETE", path, Json.NULL));
    }
}
