package io.spg99.client.command.access;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** {@code spg99 grant …}. */
public final class GrantCommands {

    public static final String PATH = "/v2/grants";

    /** The fields of a grant that a request sets. */
    public static final List<String> FIELDS = List.of(
            "provider", "claims", "scope", "tenant", "database", "permissions", "sql", "lasting", "key_lifetime");

    private GrantCommands() {}

    public static List<Command> all() {
        return List.of(
                Command.of(
                                "grant list",
                                "",
                                "List the grants, which say who gets a key by signing in.",
                                GrantCommands::list)
                        .examples(""),
                withTerms(Command.of(
                                "grant create",
                                "NAME",
                                "Let the people or CI jobs with certain claims sign in.",
                                GrantCommands::create))
                        .examples(
                                "dev --provider company --claim groups=shop --tenant shop --can scale --sql read",
                                "ci --provider github --claim repository_id=4711 --branches-of shop/main --sql owner"),
                Command.of("grant show", "NAME", "Show a grant.", GrantCommands::show)
                        .examples("dev"),
                withTerms(Command.of(
                                "grant set", "NAME", "Change a grant, which revokes its keys.", GrantCommands::set))
                        .option("--no-lasting", "Take --lasting back.")
                        .option("--remove-claim LIST", "No longer require the claims with these names.")
                        .examples("dev --sql none", "dev --claim groups=shop-leads --key-lifetime 4h"),
                Command.of("grant delete", "NAME", "Delete a grant, and revoke its keys.", GrantCommands::delete)
                        .option("-y, --yes", "Do not ask for confirmation.")
                        .examples("dev"));
    }

    private static Command withTerms(Command command) {
        return command.option("--provider NAME", "The provider, as the settings of the control nodes name it.")
                .option(
                        "--claim " + Command.Option.PAIR,
                        "A claim that the token must have. Repeat it to require more.")
                .option("--tenant TENANT", "Limit its keys to this tenant.")
                .option("--branches-of TENANT/DB", "Limit its keys to their own branches of DB.")
                .option("--scope account|global", "Let its keys see all tenants.")
                .option(
                        "--can WORDS",
                        "Their permissions: " + KeyCommands.PERMISSIONS + "; or all, or none (the default).")
                .option("--sql ACCESS", "Their SQL: none (the default), read, owner or role:NAME.")
                .option("--lasting", "With --sql owner: let them see stored passwords and create keys.")
                .option("--key-lifetime TIME", "How long a key lasts, at most 24h (default: 8h, or 1h for CI).");
    }

    private static String path(Call call) {
        return PATH + Api.path(call.argument(0));
    }

    private static void list(Call call) {
        List<Json> grants = call.api().all(PATH);
        call.printList(
                grants.stream().map(grant -> shown(call, grant)).toList(),
                "NAME=name",
                "PROVIDER=provider",
                "CLAIMS=claims",
                "SCOPE=scope",
                "TENANT=tenant",
                "BRANCHES OF=database",
                "MAY=permissions",
                "SQL=sql",
                "LASTING=lasting",
                "KEYS LAST=key_lifetime");
        if (grants.isEmpty()) {
            call.say("There is no grant, so nobody can sign in.");
        }
        grants.forEach(grant -> warnIfTooWide(call, grant));
    }

    private static void show(Call call) {
        Json grant = call.api().get(path(call));
        print(call, grant);
        warnIfTooWide(call, grant);
    }

    private static void warnIfTooWide(Call call, Json grant) {
        if (grant.get("too_wide").isTrue()) {
            call.say("The grant '%s' admits nobody, because none of its claims names an owner. Add one with:"
                            .formatted(grant.text("name"))
                    + " spg99 grant set " + grant.text("name") + " --claim NAME=VALUE");
        }
    }

    private static void print(Call call, Json grant) {
        call.printOne(shown(call, grant));
    }

    private static Json shown(Call call, Json grant) {
        return call.output().isTable() ? grant.with("claims", claimsText(grant.get("claims"))) : grant;
    }

    public static String claimsText(Json claims) {
        return claims.fields().entrySet().stream()
                .map(claim -> claim.getKey() + "=" + claim.getValue().text())
                .collect(Collectors.joining(" "));
    }

    private static void create(Call call) {
        call.required("--provider");
        call.required("--claim");
        Json body = Json.object().with("name", call.argument(0)).with("claims", Json.object());
        if (!withOptions(call, body).has("scope")) {
            throw Failure.wrongCall(
                    "a grant needs a scope: add --tenant TENANT, --branches-of TENANT/DB, or --scope account for all"
                            + " tenants");
        }
        print(call, call.api().post(PATH, body));
    }

    private static void set(Call call) {
        if (call.command().options().stream().noneMatch(option -> call.has(option.name()))) {
            throw Failure.wrongCall("name what to change, for example: spg99 grant set dev --sql read");
        }
        Json old = call.api().get(path(call));
        Json body = Json.object();
        FIELDS.forEach(field -> body.with(field, Json.parse(old.get(field).line())));
        call.value("--remove-claim").stream()
                .flatMap(names -> Stream.of(names.split(",", -1)))
                .forEach(name -> {
                    if (!body.get("claims").has(name.strip())) {
                        throw Failure.failed("the grant has no claim '%s'".formatted(name));
                    }
                    body.get("claims").remove(List.of(name.strip()));
                });
        Json changed = call.api().call("PUT", path(call), withOptions(call, body));
        boolean same = changed.equals(old);
        print(call, changed);
        call.say(
                same
                        ? "The grant was like this already."
                        : "Its keys are revoked, so their holders must sign in again.");
    }

    /** A claim is added to the others, because replacing them all could admit more people by mistake. */
    private static Json withOptions(Call call, Json body) {
        call.value("--provider").ifPresent(provider -> body.with("provider", provider));
        addClaims(call, body.get("claims"));
        setScope(call, body);
        call.value("--can")
                .ifPresent(words -> body.with(
                        "permissions",
                        KeyCommands.permissions(words, body.text("scope").equals("tenant"))));
        call.value("--sql").ifPresent(access -> body.with("sql", access.strip()));
        call.value("--key-lifetime").ifPresent(time -> body.with("key_lifetime", time));
        if (call.has("--lasting") && call.has("--no-lasting")) {
            throw Failure.wrongCall("give either --lasting or --no-lasting");
        }
        if (call.has("--lasting") || call.has("--no-lasting")) {
            body.with("lasting", call.has("--lasting"));
        }
        return body;
    }

    private static void addClaims(Call call, Json claims) {
        Json given = Json.object();
        call.value("--claim").stream()
                .flatMap(text -> Stream.of(text.split("\n", -1)))
                .forEach(pair -> {
                    int equals = pair.indexOf('=');
                    if (equals < 1 || equals == pair.length() - 1) {
                        throw Failure.wrongCall("--claim needs a name and a value, as in --claim groups=shop");
                    }
                    String name = pair.substring(0, equals).strip();
                    if (given.has(name)) {
                        throw Failure.wrongCall(
                                "--claim %s is given twice: a claim has one value, so create a grant for each"
                                        .formatted(name));
                    }
                    given.with(name, pair.substring(equals + 1).strip());
                });
        given.fields().forEach(claims::with);
    }

    private static void setScope(Call call, Json body) {
        long given = Stream.of("--tenant", "--branches-of", "--scope")
                .filter(call::has)
                .count();
        if (given > 1) {
            throw Failure.wrongCall("give only one of --tenant, --branches-of and --scope");
        }
        if (given == 0) {
            return;
        }
        // The fixed permissions for branches must not come to apply to a whole tenant.
        if (call.has("--branches-of") || body.text("scope").equals("branches")) {
            body.with("permissions", Json.NULL);
        }
        body.with("tenant", Json.NULL).with("database", Json.NULL);
        call.value("--scope").ifPresent(scope -> body.with("scope", scope));
        call.value("--tenant").ifPresent(tenant -> body.with("scope", "tenant").with("tenant", tenant));
        call.value("--branches-of").map(DatabaseName::parse).ifPresent(parent -> {
            if (call.has("--can")) {
                throw Failure.wrongCall("--branches-of decides what the keys may do: leave out --can");
            }
            body.with("scope", "branches").with("tenant", parent.tenant()).with("database", parent.database());
        });
    }

    private static void delete(Call call) {
        Json grant = call.api().get(path(call));
        call.confirm(
                "Delete the grant '%s' on %s, and revoke its keys?".formatted(grant.text("name"), call.serverUrl()));
        print(call, call.api().call("DELETE", path(call), Json.NULL));
        call.say("The grant is deleted, and its keys are revoked.");
    }
}
