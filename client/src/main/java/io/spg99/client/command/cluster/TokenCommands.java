package io.spg99.client.command.cluster;

import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.io.Json;
import io.spg99.client.option.TimeOptions;
import java.util.List;
import java.util.stream.Stream;

/** {@code spg99 token create}: lets another machine join. */
public final class TokenCommands {

    private TokenCommands() {}

    public static List<Command> all() {
        return List.of(Command.of(
                        "token create",
                        "",
                        "Create a token with which 'spg99 join' adds one machine to the cluster.",
                        TokenCommands::create)
                .option("--roles WORDS", "The roles that the node may have, separated by commas (default: any).")
                .option("--valid TIME", "How long it is valid, or until when (default: 1h).")
                .examples("--roles compute,gateway --valid 10m"));
    }

    private static void create(Call call) {
        Json body = Json.object();
        call.value("--roles")
                .ifPresent(words -> body.with(
                        "roles",
                        Json.list(Stream.of(words.split("[, ]+")).map(Json::of).toList())));
        call.value("--valid").ifPresent(text -> body.with("expires_at", TimeOptions.future("--valid", text)));
        Json made = call.api().post("/v2/nodes/tokens", body);
        call.output().text(made.text("token"), made);
        call.say("The token is valid for one node (%s) until %s. It is not shown again."
                .formatted(made.text("roles"), made.text("expires_at")));
    }
}
