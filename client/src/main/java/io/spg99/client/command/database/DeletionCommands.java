package io.spg99.client.command.database;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.command.Watch;
import io.spg99.client.command.transfer.FollowCommands;
import io.spg99.client.command.transfer.ImportApi;
import io.spg99.client.database.DatabaseListing;
import io.spg99.client.database.DatabaseSummary;
import io.spg99.client.database.DatabaseTable;
import io.spg99.client.database.KeptDatabases;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.option.LabelSelector;
import io.spg99.settings.DatabaseSetting;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** {@code spg99 db delete}, {@code db undelete} and {@code db list --deleted}. */
public final class DeletionCommands {

    private DeletionCommands() {}

    public static Command delete() {
        return Watch.optional(Command.of(
                                "db delete",
                                "TENANT/DB",
                                "Delete a database with its history. Its branches stay.",
                                DeletionCommands::delete)
                        .option("--force", "Delete it even if it has clients or subscriptions.")
                        .option("--purge", "Remove its data for good, also if it is deleted already.")
                        .option(
                                ErasureCommand.OPTION,
                                "With --purge: also its branches and deleted copies, with a receipt.")
                        .option("--dry-run", "With --with-branches: only list them, or show the receipt again.")
                        .option("--count N", "With --with-branches: how many databases you expect. --yes needs it.")
                        .option("--if-exists", "Succeed if there is no such database.")
                        .option("-y, --yes", "Do not ask for confirmation."))
                .examples(
                        "acme/shop",
                        "acme/shop --force --yes",
                        "acme/shop --purge",
                        "acme/shop --purge --with-branches --wait");
    }

    public static Command undelete() {
        return Command.of(
                        "db undelete",
                        "TENANT/DB",
                        "Bring a deleted database back, with its history and roles, but no temporary login.",
                        DeletionCommands::undelete)
                .option("--name NAME", "A new name for it, if another database has the old one.")
                .option("--tenant NAME", "A new name for its deleted tenant, if that name is taken.")
                .examples("acme/shop", "acme/shop --name old_shop");
    }

    static void list(Call call) {
        if (call.has("--state") || call.has("--watch") || call.has(DatabaseListing.CHANGED_SINCE)) {
            throw Failure.wrongCall("--deleted does not work with --state, --watch or --changed-since");
        }
        String path = call.argumentOrTenant()
                .map(tenant -> Api.path("v2", "tenants", tenant, "dbs"))
                .orElse("/v2/dbs");
        LabelSelector labels = LabelSelector.of(call);
        List<Json> found = call.api().all(labels.addTo(Api.query(path, "deleted", "true"))).stream()
                .filter(labels::matches)
                .map(database -> call.output().isTable() ? DatabaseTable.showLabels(database) : database)
                .toList();
        List<String> columns = List.of(
                "DATABASE=tenant/name",
                "DELETED=deleted_at",
                "KEPT UNTIL=" + KeptDatabases.PURGE_AT,
                "STORAGE=storage_bytes",
                "ID=id");
        if (DatabaseListing.isShort(call)) {
            // Only the ID tells two deleted databases of one name apart.
            call.output().listNarrow(found, List.of(columns.get(0), columns.get(4), columns.get(1), columns.get(2)));
        } else {
            Stream<String> optional = DatabaseTable.used(List.of(DatabaseTable.LABELS), found);
            call.printList(found, Stream.concat(columns.stream(), optional).toArray(String[]::new));
        }
        if (found.isEmpty()) {
            call.say("No deleted database%s is kept on %s."
                    .formatted(labels.isEmpty() ? "" : " with " + labels, call.serverUrl()));
        }
    }

    private static void undelete(Call call) {
        Json body = Json.object();
        call.value("--name").ifPresent(name -> body.with("name", name));
        call.value("--tenant").ifPresent(tenant -> body.with("tenant", tenant));
        Json back = call.api().post(call.database().path() + "/undelete", body);
        call.say("Undeleted %s/%s. The next connection wakes it.".formatted(back.text("tenant"), back.text("name")));
        if (back.has("jobs") && !back.isTrue("jobs")) {
            call.say("Its scheduled jobs are off. 'spg99 db set %s/%s --jobs on' turns them on."
                    .formatted(back.text("tenant"), back.text("name")));
        }
        DatabaseSummary.print(call.output(), back);
    }

    private static void delete(Call call) {
        if (ErasureCommand.isWanted(call)) {
            ErasureCommand.run(call);
            return;
        }
        DatabaseName name = call.database();
        boolean purge = call.has("--purge");
        Optional<Json> kept =
                purge && call.api().find(name.path()).isEmpty() ? lastDeleted(call, name) : Optional.empty();
        if (kept.isPresent()) {
            purgeDeleted(call, name, kept.get());
            return;
        }
        Json database = call.has("--if-exists")
                ? call.api().find(name.path()).orElse(Json.NULL)
                : call.api().get(name.path());
        if (database.isNull()) {
            call.say("There is no database %s, so nothing was deleted.".formatted(name));
            return;
        }
        requireUnprotected(database);
        String staying = branchesThatStay(call, database);
        call.confirm("Delete database %s on %s and all its data%s?%s"
                .formatted(name, call.serverUrl(), purge ? ", for good" : "", staying.isEmpty() ? "" : " " + staying));
        if (!database.isNull(ImportApi.FIELD)) {
            FollowCommands.beforeDeletion(call, database);
        }
        String force = call.has("--force") || isFollowing(database) ? "true" : "";
        String path = Api.query(DatabaseName.pathById(database), "force", force, "purge", purge ? "true" : "");
        // An earlier deletion may have ended since the database was read.
        Json deleted = call.has("--if-exists")
                ? call.api().deleteIfExists(path).orElse(database)
                : call.api().call("DELETE", path, Json.NULL);
        if (Watch.wanted(call)) {
            Watch.gone(call, database, deleted);
        }
        call.output()
                .text(
                        (Watch.wanted(call) ? "Deleted %s%s." : "Deleting %s%s.")
                                .formatted(name, purge ? " for good" : ""),
                        deleted);
        if (!staying.isEmpty()) {
            call.say(staying);
        }
        if (!purge) {
            KeptDatabases.sayHowLong(call, name, deleted);
        }
    }

    /**
     * The session that has cleaned the source of such an import may still count as a client. An unfinished import has
     * no branches, so forcing its erasure ends the clients of no other database.
     */
    static boolean isFollowing(Json database) {
        return database.get(ImportApi.FIELD).text("status").equals("following");
    }

    /** Fails before anybody is asked to confirm what the server would refuse. */
    public static void requireUnprotected(Json database) {
        if (database.get(DatabaseSetting.PROTECTED.field()).isTrue()) {
            throw Failure.failed("%1$s/%2$s is protected: 'spg99 db set %1$s/%2$s --protected off' allows its deletion"
                    .formatted(database.text("tenant"), database.text("name")));
        }
    }

    private static Optional<Json> lastDeleted(Call call, DatabaseName name) {
        return KeptDatabases.of(call.api(), name.tenant()).stream()
                .filter(database -> database.text("name").equals(name.database())
                        || database.text("id").equals(name.database()))
                .findFirst();
    }

    /** The request names the ID, so that it cannot hit a database that has taken the name meanwhile. */
    private static void purgeDeleted(Call call, DatabaseName name, Json database) {
        String id = database.text("id");
        // The whole command may be a repetition.
        if (database.isTrue("purge_needs_id") && !name.database().equals(id)) {
            throw Failure.failed(
                    ("nothing was purged, because this could be a repeated command for a later database of this name:"
                                    + " 'spg99 db delete %s/%s --purge' purges the one that was deleted at %s")
                            .formatted(name.tenant(), id, database.text("deleted_at")));
        }
        String staying = branchesThatStay(call, database);
        call.confirm("Remove the data of %s on %s for good? It was deleted at %s. %s"
                .formatted(name, call.serverUrl(), database.text("deleted_at"), staying)
                .strip());
        Json purged = call.api().call("DELETE", Api.query(DatabaseName.pathById(database), "purge", "true"), Json.NULL);
        call.output().text("Removing the data of %s for good.".formatted(name), purged);
        if (!staying.isEmpty()) {
            call.say(staying);
        }
    }

    /** Returns sentences, or nothing if the database has no branches. */
    private static String branchesThatStay(Call call, Json database) {
        if (!call.has("--purge")) {
            return liveBranches(call, database);
        }
        DatabaseName name = new DatabaseName(call.database().tenant(), database.text("id"));
        // The purge itself explains why a key may not read this, and it also works for more branches than an erasure.
        Api.Answer plan = call.api().send("GET", name.path() + ErasureCommand.PATH, "");
        if (!plan.good()) {
            return database.isNull("deleted_at") ? liveBranches(call, database) : "";
        }
        List<String> branches = plan.json().items("databases").stream()
                .skip(1)
                .filter(branch -> branch.text("state").matches("live|deleted"))
                .map(branch -> branch.text("name") + (branch.text("state").equals("live") ? "" : " (deleted)"))
                .toList();
        return branches.isEmpty()
                ? ""
                : "Its branches stay, with their data: %s. 'spg99 db delete %s --purge %s' purges them too."
                        .formatted(Cells.some(branches), name, ErasureCommand.OPTION);
    }

    private static String liveBranches(Call call, Json database) {
        DatabaseName name = call.database();
        List<String> branches = call.api().all(Api.query(name.listPath(), "parent", name.database())).stream()
                .filter(branch -> branch.get("parent_id").equals(database.get("id")))
                .filter(branch -> !branch.text("state").equals("deleting"))
                .map(branch -> branch.text("name"))
                .toList();
        return branches.isEmpty() ? "" : "Its branches stay, with their data: %s.".formatted(Cells.some(branches));
    }
}
