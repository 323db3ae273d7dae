package io.spg99.client;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** {@code spg99 apply}: says what differs from a file, then makes it so. */
final class ApplyCommand {

    /**
     * One difference, and the call that ends it.
     *
     * @param name of a tenant, or {@code TENANT/DB}
     */
    private record Change(String kind, String name, String details, String method, String path, Json body) {

        boolean deletes() {
            return method.equals("DELETE");
        }

        Json row() {
            return Json.object()
                    .with("change", kind)
                    .with("object", name.contains("/") ? "database" : "tenant")
                    .with("name", name)
                    .with("settings", details);
        }
    }

    private ApplyCommand() {}

    static Command command() {
        return Command.of("apply", "", "Makes tenants and databases as a file says.", ApplyCommand::run)
                .option("-f, --file FILE", "Names them in YAML or JSON; '-' is standard input.")
                .option("--dry-run", "Only say what differs.")
                .option("--prune", "Also delete every tenant and database that the file does not name.")
                .option("-y, --yes", "Do not ask before --prune deletes.");
    }

    private static void run(Call call) throws IOException {
        DesiredState wanted = DesiredState.read(call.caller(), call.required("--file"));
        if (call.has("--prune") && wanted.tenants().isEmpty()) {
            throw Failure.failed("the file names no tenant: --prune would delete everything there is");
        }
        String server = call.api().server().url();
        List<Change> changes = differences(call.api(), wanted, call.has("--prune"));
        call.output()
                .list(
                        changes.stream().map(Change::row).toList(),
                        "CHANGE=change",
                        "OBJECT=object",
                        "NAME=name",
                        "SETTINGS=settings");
        call.caller().out().flush();
        if (changes.isEmpty()) {
            call.caller().say("Nothing to change on " + server + ".");
            return;
        }
        if (call.has("--dry-run")) {
            call.caller().say("Nothing was changed on " + server + ": this is a dry run.");
            return;
        }
        List<String> doomed =
                changes.stream().filter(Change::deletes).map(Change::name).toList();
        if (!doomed.isEmpty()) {
            call.confirm("Delete %s on %s and all that they hold?".formatted(String.join(", ", doomed), server));
        }
        make(call, changes);
        call.caller().say("%d changed on %s.".formatted(changes.size(), server));
    }

    private static void make(Call call, List<Change> changes) {
        int made = 0;
        for (Change change : changes) {
            try {
                call.api().call(change.method(), change.path(), change.body());
            } catch (Failure e) {
                throw Failure.failed("%s %s: %s (%d of %d changes were made; call it again for the rest)"
                        .formatted(change.kind(), change.name(), e.getMessage(), made, changes.size()));
            }
            made++;
        }
    }

    private static List<Change> differences(Api api, DesiredState wanted, boolean prune) {
        Map<String, Json> tenants = byName(api.all("/v2/tenants"));
        List<Change> changes = new ArrayList<>();
        for (DesiredState.Tenant tenant : wanted.tenants()) {
            String path = Api.path("v2", "tenants", tenant.name());
            Map<String, Json> databases = Map.of();
            if (tenants.containsKey(tenant.name())) {
                databases = byName(api.all(path + "/dbs"));
            } else {
                Json body = Json.object().with("name", tenant.name());
                changes.add(new Change("create", tenant.name(), "", "POST", "/v2/tenants", body));
            }
            for (DesiredState.Database database : tenant.databases()) {
                difference(tenant.name(), database, databases.get(database.name()), changes);
            }
            if (prune) {
                List<String> named = tenant.databases().stream()
                        .map(DesiredState.Database::name)
                        .toList();
                databases.keySet().stream()
                        .filter(name -> !named.contains(name))
                        .forEach(name ->
                                changes.add(deletion(tenant.name() + "/" + name, "", path + Api.path("dbs", name))));
            }
        }
        if (prune) {
            List<String> named =
                    wanted.tenants().stream().map(DesiredState.Tenant::name).toList();
            tenants.keySet().stream().filter(name -> !named.contains(name)).forEach(name -> {
                String path = Api.path("v2", "tenants", name);
                List<String> lost = List.copyOf(byName(api.all(path + "/dbs")).keySet());
                String details = lost.isEmpty() ? "" : "with " + String.join(", ", lost);
                changes.add(deletion(name, details, path + "?cascade=true"));
            });
        }
        return changes;
    }

    private static Change deletion(String name, String details, String path) {
        return new Change("delete", name, details, "DELETE", path, Json.NULL);
    }

    private static void difference(
            String tenant, DesiredState.Database wanted, @Nullable Json found, List<Change> changes) {
        String name = tenant + "/" + wanted.name();
        String list = Api.path("v2", "tenants", tenant, "dbs");
        Json body = Json.object();
        if (found == null) {
            wanted.settings().forEach(body::with);
            String details = wanted.settings().entrySet().stream()
                    .map(setting -> setting.getKey() + " " + setting.getValue().text())
                    .collect(Collectors.joining(", "));
            changes.add(new Change("create", name, details, "POST", list, body.with("name", wanted.name())));
            return;
        }
        List<String> details = new ArrayList<>();
        wanted.settings().forEach((field, value) -> {
            Json now = found.get(field);
            if (!now.equals(value)) {
                body.with(field, value);
                details.add("%s %s -> %s".formatted(field, now.text(), value.text()));
            }
        });
        if (!details.isEmpty()) {
            changes.add(new Change(
                    "change", name, String.join(", ", details), "PATCH", list + Api.path(wanted.name()), body));
        }
    }

    private static Map<String, Json> byName(List<Json> objects) {
        Map<String, Json> byName = new LinkedHashMap<>();
        objects.stream()
                .filter(object -> !object.get("state").text().equals("deleting"))
                .forEach(object -> byName.put(object.get("name").text(), object));
        return byName;
    }
}
