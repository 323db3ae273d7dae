package io.spg99.client;

import java.util.List;
import java.util.stream.Stream;

/** {@code spg99 key …}. */
final class KeyCommands {

    private static final String PERMISSIONS = "create_tenant, create_db, scale, delete";

    private KeyCommands() {}

    static List<Command> all() {
        return List.of(
                Command.of("key list", "", "Lists API keys, without their secrets.", KeyCommands::list),
                Command.of(
                                "key create",
                                "NAME",
                                "Makes an API key, and prints its secret this once.",
                                KeyCommands::create)
                        .option("--tenant TENANT", "A key for this tenant only.")
                        .option("--can WORDS", "What it may do but look, with commas: " + PERMISSIONS + "; or all.")
                        .option("--expires TIME", "When it ends: a date, a time, or a duration like 30d."),
                Command.of("key revoke", "ID", "Ends an API key at once.", KeyCommands::revoke)
                        .option("-y, --yes", "Do not ask."));
    }

    private static void list(Call call) {
        call.output()
                .list(
                        call.api().all("/v2/keys"),
                        "ID=id",
                        "NAME=name",
                        "SCOPE=scope",
                        "TENANT=tenant",
                        "MAY=permissions",
                        "LAST USED=last_used_at",
                        "EXPIRES=expires_at");
    }

    private static void create(Call call) {
        Json body = Json.object().with("name", call.argument(0));
        call.value("--tenant").ifPresent(tenant -> body.with("scope", "tenant").with("tenant", tenant));
        call.value("--can").ifPresent(words -> body.with("permissions", permissions(words, call.has("--tenant"))));
        call.value("--expires").ifPresent(text -> body.with("expires_at", Times.future("--expires", text)));
        call.output().one(call.api().post("/v2/keys", body));
        call.caller().say("The secret is not shown again.");
    }

    private static Json permissions(String words, boolean oneTenant) {
        String all = oneTenant ? PERMISSIONS.replace("create_tenant, ", "") : PERMISSIONS;
        return Json.list(Stream.of((words.equals("all") ? all : words).split("[, ]+"))
                .map(word -> Json.of(word.startsWith("can_") ? word : "can_" + word))
                .toList());
    }

    private static void revoke(Call call) {
        String path = Api.path("v2", "keys", call.argument(0));
        Json key = call.api().get(path);
        call.confirm("Revoke the API key '%s' on %s?"
                .formatted(key.get("name").text(), call.api().server().url()));
        call.output().one(call.api().call("DELETE", path, Json.NULL));
    }
}
