package io.spg99.client;

import java.util.List;
import java.util.stream.Stream;

/** {@code spg99 token create}: lets another machine join. */
final class TokenCommands {

    private TokenCommands() {}

    static List<Command> all() {
        return List.of(Command.of(
                        "token create",
                        "",
                        "Makes a token with which one machine joins the platform: 'spg99 join' takes it there.",
                        TokenCommands::create)
                .option("--roles WORDS", "Roles that its node may have, with commas (default: any).")
                .option("--valid TIME", "How long it is good, or until when (default: 1h)."));
    }

    private static void create(Call call) {
        Json body = Json.object();
        call.value("--roles")
                .ifPresent(words -> body.with(
                        "roles",
                        Json.list(Stream.of(words.split("[, ]+")).map(Json::of).toList())));
        call.value("--valid").ifPresent(text -> body.with("expires_at", Times.future("--valid", text)));
        Json made = call.api().post("/v2/nodes/tokens", body);
        call.output().text(made.get("token").text(), made);
        call.caller()
                .say("For one node (%s), until %s. It is not shown again."
                        .formatted(
                                made.get("roles").text(), made.get("expires_at").text()));
    }
}
