package io.spg99.client.apply;

import io.spg99.client.api.Api;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.command.access.GrantCommands;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** {@code spg99 inventory}: prints the platform's present state as a file for {@code spg99 apply}. */
public final class InventoryCommand {

    private InventoryCommand() {}

    public static Command command() {
        return Command.of(
                        "inventory",
                        "[TENANT]",
                        "Print the tenants, databases and grants as a file for 'spg99 apply'.",
                        InventoryCommand::run)
                .option("--tenant LIST", "Only these tenants, with commas.")
                .examples("", "acme", "--tenant acme,demo");
    }

    private static void run(Call call) {
        Optional<List<String>> named = call.argumentOrTenant()
                .map(list -> Stream.of(list.split(",", -1)).map(String::strip).toList());
        Api api = call.api();
        String scope = api.get("/v2/keys/current").text("scope");
        if (scope.equals("branches")) {
            throw api.forbidden("a branch key sees only its own branches: use a key for the whole tenant");
        }
        SortedMap<String, Json> tenants = tenants(api, named);
        boolean partial = named.isPresent() || scope.equals("tenant");
        Inventory inventory = new Inventory(api);
        Json file = partial ? Json.object().with("partial", true) : Json.object();
        file.with("tenants", inventory.tenants(tenants, PresentState.databases(api, tenants.keySet())));
        if (scope.equals("global")) {
            List<Json> grants = api.all(GrantCommands.PATH).stream()
                    .filter(grant -> !partial || tenants.containsKey(grant.text("tenant")))
                    .toList();
            file.with(
                    "grants", inventory.grants(grants, api.get("/v2/providers").items("items")));
        } else {
            call.say("The file has no grants, because only a global API key can apply them.");
        }
        String text = call.output().format().equals("json") ? YamlText.asJson(file) : YamlText.of(file);
        call.output().raw(text);
        call.caller().out().flush();
        inventory.notes().forEach(call::say);
        try {
            DesiredState.parse(text.getBytes(StandardCharsets.UTF_8));
        } catch (Failure e) {
            throw e.about("'spg99 apply' would refuse this file");
        }
    }

    private static SortedMap<String, Json> tenants(Api api, Optional<List<String>> named) {
        Map<String, Json> all = Json.byName(PresentState.living(PresentState.tenants(api)));
        SortedMap<String, Json> tenants = new TreeMap<>(all);
        named.ifPresent(names -> {
            names.stream().filter(name -> !all.containsKey(name)).forEach(name -> {
                throw Failure.failed("there is no tenant '%s': 'spg99 tenant list' shows them".formatted(name));
            });
            tenants.keySet().retainAll(names);
        });
        return tenants;
    }
}
