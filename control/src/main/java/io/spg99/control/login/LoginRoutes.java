package io.spg99.control.login;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.SqlAccess;
import io.spg99.catalog.access.TemporaryLoginRows;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.JsonBody;
import io.spg99.control.http.PathTargets;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.control.rule.FoundDatabase;
import io.spg99.control.rule.Refused;
import io.spg99.control.rule.SqlNeed;
import io.spg99.gateway.login.TemporaryLogin;
import io.spg99.lifecycle.model.DatabaseSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/** Creates, lists and revokes temporary logins. Only a new login for a role wakes the database. */
public record LoginRoutes(
        PathTargets targets, TemporaryLoginRows logins, DatabaseCredentials credentials, LoginRoles roles) {

    private static final String EXPIRES_IN = "expires_in";
    private static final String SQL = "sql";

    private static final Pattern ID = Pattern.compile("[0-9a-f]{" + TemporaryLogin.ID_LENGTH + "}");

    public List<Route> routes() {
        String path = "/v2/tenants/{tenant}/dbs/{database}/logins";
        return List.of(
                Route.post(path, this::create)
                        .forBranchKeys()
                        .needsSql(SqlNeed.ANY)
                        .optionalBody(List.of(EXPIRES_IN, SQL)),
                Route.get(path, this::list)
                        .forBranchKeys()
                        .needsSql(SqlNeed.ANY)
                        .query("limit", "offset"),
                Route.delete(path + "/{login}", this::revoke).forBranchKeys().needsSql(SqlNeed.ANY));
    }

    private CompletionStage<HttpResponse> create(ApiRequest request) {
        Duration lifetime = lifetime(request.body());
        SqlAccess access = access(request);
        return targets.database(request)
                .thenCompose(found -> roleId(request, found, access)
                        .thenCompose(roleId ->
                                logins.create(request.key(), found.row().spec(), access, roleId, lifetime))
                        .thenApply(issued -> created(found.row().spec(), issued)));
    }

    private CompletionStage<Optional<Long>> roleId(ApiRequest request, FoundDatabase database, SqlAccess access) {
        return access instanceof SqlAccess.Role role
                ? roles.oidOf(database, role.name(), request.address()).thenApply(Optional::of)
                : completedStage(Optional.empty());
    }

    private static Duration lifetime(JsonBody body) {
        Optional<Instant> end =
                body.future(EXPIRES_IN, "must be a duration with a unit, like \"1h\", or a future time with a zone");
        Duration lifetime =
                end.map(time -> Duration.between(ClusterClock.now(), time)).orElse(TemporaryLoginRows.USUAL_LIFETIME);
        if (lifetime.compareTo(TemporaryLoginRows.LONGEST_LIFETIME) > 0) {
            throw ApiError.field(
                    EXPIRES_IN,
                    "must be at most " + TemporaryLoginRows.LONGEST_LIFETIME.toDays()
                            + " days: for an application, create a role with a password");
        }
        return lifetime;
    }

    /** Only the owner's access includes the others: a reader sees tables that a role may not, and a role may write. */
    private static SqlAccess access(ApiRequest request) {
        SqlAccess held = request.key().sql();
        SqlAccess asked = request.body()
                .value(SQL, SqlAccess::parse, "must be read, owner or role:NAME")
                .orElse(held);
        TemporaryLoginRows.whyImpossible(asked).ifPresent(reason -> {
            throw ApiError.badField(SQL, reason);
        });
        if (!held.equals(SqlAccess.OWNER) && !held.equals(asked)) {
            throw ApiError.forbidden(
                    "this API key has the SQL access %s, so it cannot create a login with %s"
                            .formatted(held.word(), asked.word()),
                    Map.of(SQL, held.word()));
        }
        return asked;
    }

    private HttpResponse created(DatabaseSpec database, TemporaryLoginRows.Issued issued) {
        Map<String, Object> json = json(issued.login());
        json.put("password", issued.credentials().password());
        json.putAll(credentials.waysToConnect(database, issued.credentials()));
        return Responses.json(StatusCodes.CREATED, json);
    }

    private CompletionStage<HttpResponse> list(ApiRequest request) {
        int limit = request.limit();
        long offset = request.offset();
        return database(request)
                .thenCompose(database -> logins.list(database, onlyOf(request.key()), limit, offset))
                .thenApply(page -> Responses.page(page.map(LoginRoutes::json), limit, offset));
    }

    private CompletionStage<HttpResponse> revoke(ApiRequest request) {
        String named = request.path("login");
        String id = TemporaryLogin.idIn(named).orElse(named);
        return database(request)
                .thenCompose(database -> ID.matcher(id).matches()
                        ? logins.revoke(database, onlyOf(request.key()), id)
                        : completedStage(false))
                .thenApply(found -> {
                    if (!found) {
                        throw Refused.missing(
                                "login", "there is no such login, or it has ended: GET …/logins lists the logins");
                    }
                    return HttpResponse.create().withStatus(StatusCodes.NO_CONTENT);
                });
    }

    private CompletionStage<DatabaseSpec> database(ApiRequest request) {
        return targets.evenIfOutdated(request).thenApply(found -> found.row().spec());
    }

    /** A key that could replace the database's password also manages the logins of other keys. */
    private static Optional<String> onlyOf(ApiKey key) {
        return key.seesPasswords() ? Optional.empty() : Optional.of(key.id());
    }

    private static Map<String, Object> json(TemporaryLoginRows.Login login) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("id", login.id());
        json.put("user", login.user());
        json.put(SQL, login.sql().word());
        json.put("key_id", login.keyId());
        json.put("key_name", login.keyName());
        json.put("person", login.person());
        json.put("created_at", login.createdAt());
        json.put("expires_at", login.expiresAt());
        return json;
    }
}
