package io.spg99.client.command.monitoring;

import io.spg99.client.api.Api;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The command {@code clients}, which lists and ends the clients of all Gateways. It never wakes a database. */
public final class ClientsCommand {

    /** The API's largest page. */
    private static final int PAGE = 500;

    private static final String LOGIN = "LOGIN=login_id";
    private static final String PERSON = "PERSON=person";

    private static final String[] COLUMNS = {
        "ID=id",
        "DATABASE=database",
        "ROLE=role",
        LOGIN,
        PERSON,
        "PROCESS=process",
        "ADDRESS=address",
        "APPLICATION=application_name",
        "STATE=state",
        "MODE=pool_mode",
        "PINNED=pinned",
        "LAST REQUEST=last_request_at"
    };

    private ClientsCommand() {}

    public static Command command() {
        return Command.of(
                        "clients",
                        "TENANT[/DB]",
                        "List the connected clients of a tenant or a database, or end one.",
                        ClientsCommand::run)
                .option("--end ID", "End the database's client with this ID, and roll its transaction back.")
                .examples("acme/shop", "acme", "acme/shop --end 1a2b3c4d5e6-7f-2c");
    }

    private static void run(Call call) {
        boolean ofDatabase = call.argument(0).contains("/");
        if (!call.has("--end")) {
            list(
                    call,
                    (ofDatabase ? call.database().path() : Api.path("v2", "tenants", call.argument(0))) + "/clients");
        } else if (ofDatabase) {
            end(call, call.required("--end"));
        } else {
            throw Failure.wrongCall("--end needs the client's database: write TENANT/DB");
        }
    }

    private static void end(Call call, String id) {
        call.api().call("DELETE", call.database().path() + Api.path("clients", id), Json.NULL);
        call.output().text("Ended client " + id + ".", Json.object().with("id", id));
    }

    private static void list(Call call, String path) {
        List<Json> clients = new ArrayList<>();
        int missing = 0;
        Json page;
        do {
            String after = clients.isEmpty() ? "" : clients.getLast().text("id");
            page = call.api().get(Api.query(path, "limit", "" + PAGE, "after", after));
            clients.addAll(page.items("items"));
            missing = Math.max(missing, (int) page.number("missing_gateways"));
        } while (page.items("items").size() == PAGE);
        if (call.output().isTable()) {
            clients.forEach(client -> client.with("pinned", pins(client)));
        }
        boolean hasLogin = clients.stream().anyMatch(client -> !client.isNull("login_id"));
        boolean hasPerson = clients.stream().anyMatch(client -> !client.isNull("person"));
        call.printList(
                clients,
                Stream.of(COLUMNS)
                        .filter(column -> hasLogin || !column.equals(LOGIN))
                        .filter(column -> hasPerson || !column.equals(PERSON))
                        .toArray(String[]::new));
        if (missing > 0) {
            call.say("The list may be incomplete. Gateways that did not answer: " + missing);
        } else if (clients.isEmpty()) {
            call.say("No client is connected.");
        }
    }

    private static Json pins(Json client) {
        List<Json> pins = client.items("pinned");
        return pins.isEmpty()
                ? Json.NULL
                : Json.of(pins.stream().map(Json::text).collect(Collectors.joining(",")));
    }
}
