package io.spg99.client.database;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.io.Json;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;

/** Tells the user about deleted databases whose data is kept. */
public final class KeptDatabases {

    public static final String PURGE_AT = "purge_at";

    private KeptDatabases() {}

    /** Returns a tenant's kept databases, the last deleted first; none if the key cannot list them. */
    public static List<Json> of(Api api, String tenant) {
        String list = Api.query(Api.path("v2", "tenants", tenant, "dbs"), "deleted", "true");
        return firstPage(api, tenant).isPresent()
                ? api.all(list).stream()
                        .filter(database -> !database.isNull(PURGE_AT))
                        .toList()
                : List.of();
    }

    /** Returns why the tenant gets no new database, if its deleted ones take too much storage. */
    public static Optional<String> whyNoRoom(Api api, String tenant) {
        return firstPage(api, tenant).map(page -> page.text("creation_refused")).filter(reason -> !reason.isEmpty());
    }

    private static Optional<Json> firstPage(Api api, String tenant) {
        Api.Answer answer = api.send(
                "GET", Api.query(Api.path("v2", "tenants", tenant, "dbs"), "deleted", "true", "limit", "1"), "");
        return answer.good() ? Optional.of(Json.parse(answer.text())) : Optional.empty();
    }

    /** Returns a sentence if a deleted database had this name, because a new one under that name lacks its data. */
    public static Optional<String> reminder(List<Json> kept, DatabaseName name, boolean isBranch) {
        return kept.stream()
                .filter(database -> database.text("name").equals(name.database()))
                .findFirst()
                .map(database ->
                        ("The new %1$s is %2$s. A deleted one is kept until %3$s: 'spg99 db undelete %1$s' brings it back,"
                                        + " with --name and --tenant for names that are taken by then.")
                                .formatted(name, isBranch ? "a copy of its parent" : "empty", until(database)));
    }

    /** Says until when the database in the answer to a deletion is kept. */
    public static void sayHowLong(Call call, DatabaseName name, Json deleted) {
        if (!deleted.isNull(PURGE_AT)) {
            call.say("'spg99 db undelete %s' brings it back until %s.".formatted(name, until(deleted)));
        } else if (deleted.has(PURGE_AT)) {
            call.say("The deletion of %s is final.".formatted(name));
        }
    }

    /** The same for each database in the answer to a tenant's deletion. */
    public static void sayHowLong(Call call, Json tenant) {
        for (Json database : tenant.items("databases")) {
            sayHowLong(call, new DatabaseName(tenant.text("name"), database.text("name")), database);
        }
        if (tenant.number("databases_not_listed") > 0) {
            call.say("'spg99 db list --deleted' shows all of its databases that can be undeleted, and until when.");
        }
    }

    private static Instant until(Json database) {
        return Instant.parse(database.text(PURGE_AT)).truncatedTo(ChronoUnit.SECONDS);
    }
}
