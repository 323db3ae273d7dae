package io.spg99.client.command.access;

import io.spg99.client.api.Api;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import java.util.List;
import java.util.stream.Collectors;

/** {@code spg99 people}, and {@code spg99 key revoke --person}. */
public final class PeopleCommands {

    private PeopleCommands() {}

    public static Command list() {
        return Command.of(
                        "people",
                        "",
                        "List the people and CI jobs that have a key from a sign-in.",
                        PeopleCommands::list)
                .examples("");
    }

    private static void list(Call call) {
        List<Json> people = call.api().all("/v2/people");
        call.printList(
                call.output().isTable()
                        ? people.stream().map(PeopleCommands::row).toList()
                        : people,
                "PERSON=person",
                "GRANTS=grants",
                "KEYS=key_count",
                "SQL LOGINS=logins",
                "ISSUER=issuer");
        if (people.isEmpty()) {
            call.say("Nobody has a key from a sign-in.");
        }
    }

    private static Json row(Json person) {
        return person.with(
                "grants",
                person.items("keys").stream()
                        .map(key -> key.text("grant"))
                        .distinct()
                        .sorted()
                        .collect(Collectors.joining(", ")));
    }

    static void revoke(Call call, String person) {
        if (person.isBlank()) {
            throw Failure.wrongCall("--person needs a name: 'spg99 people' lists them");
        }
        call.confirm("Revoke all keys, sessions and SQL logins of %s on %s?".formatted(person, call.serverUrl()));
        call.printOne(call.api().call("DELETE", Api.path("v2", "people", person), Json.NULL));
        call.say("They can sign in again unless you disable them at the provider, or change their grants.");
    }
}
