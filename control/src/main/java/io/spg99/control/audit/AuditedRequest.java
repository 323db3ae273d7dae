package io.spg99.control.audit;

import static java.util.concurrent.CompletableFuture.completedStage;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.KeyScope;
import io.spg99.catalog.access.Person;
import io.spg99.catalog.access.TemporaryLoginRows;
import io.spg99.catalog.record.AuditEntry;
import io.spg99.catalog.record.AuditEntry.Field;
import io.spg99.catalog.record.AuditRows;
import io.spg99.catalog.record.AuditRows.Names;
import io.spg99.control.http.ApiPaths;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.JsonBody;
import io.spg99.control.http.RequestOrigin;
import io.spg99.control.http.Route;
import io.spg99.control.operation.Renamed;
import io.spg99.control.rule.AuditTrail;
import io.spg99.control.sql.runner.SqlCommands;
import io.spg99.control.sql.runner.SqlOutcome;
import io.spg99.control.sql.runner.SqlWork;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.lifecycle.model.ObjectName;
import io.spg99.lifecycle.view.Operation;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/**
 * Collects what becomes known about one request, and makes its entry for the audit log. It travels as an attribute of
 * the request, and the static methods do nothing for a request that is not recorded.
 *
 * <p>People paste secrets into the wrong places. So a name is recorded only if the catalog has it, or if the request
 * was valid enough to give that name to something. No message of an error is recorded, because it may quote the
 * request.
 */
public final class AuditedRequest implements AuditTrail {

    private static final AttributeKey<AuditedRequest> KEY = AttributeKey.create("audit", AuditedRequest.class);

    private static final String TENANT = "tenant";
    private static final String DATABASE = "database";
    private static final String OTHER_KEY = "key";

    /** The parts of a path that are looked up in the catalog. */
    private static final Set<String> LOOKED_UP = Set.of(TENANT, DATABASE, OTHER_KEY);

    private final AuditRows rows;
    private final Route route;
    private final HttpRequest http;
    private final Map<String, String> path;

    // These are set by the threads that handle the request.
    private volatile Optional<ApiKey> caller = Optional.empty();
    private volatile Optional<Person> person = Optional.empty();
    private volatile Names names = Names.NONE;
    private volatile Map<String, String> query = Map.of();
    private volatile JsonBody body = JsonBody.EMPTY;
    private volatile List<String> commands = List.of();
    private volatile Optional<String> scriptError = Optional.empty();
    private volatile Optional<TemporaryLoginRows.Login> login = Optional.empty();
    private volatile boolean replayed;
    private volatile List<Operation.Change> changes = List.of();
    private volatile Optional<String> renamedId = Optional.empty();
    private volatile List<Field> description = List.of();
    private volatile List<String> deleted = List.of();

    AuditedRequest(AuditRows rows, Route route, HttpRequest http) {
        this.rows = rows;
        this.route = route;
        this.http = http;
        this.path = route.match(http.getUri().getPathString()).orElseThrow();
    }

    HttpRequest attach() {
        return http.addAttribute(KEY, this).addAttribute(ApiRequest.AUDIT, this);
    }

    /** Notes the caller's key, and looks up the objects in the path before the request can delete them. */
    public static CompletionStage<ApiKey> identify(HttpRequest request, ApiKey key) {
        return request.getAttribute(KEY).map(audited -> audited.identify(key)).orElseGet(() -> completedStage(key));
    }

    private CompletionStage<ApiKey> identify(ApiKey key) {
        caller = Optional.of(key);
        person = key.signIn().map(Person::of);
        if (path.keySet().stream().noneMatch(LOOKED_UP::contains)) {
            return completedStage(key);
        }
        return rows.names(key, part(TENANT), part(DATABASE), part(OTHER_KEY)).thenApply(found -> {
            names = found;
            return key;
        });
    }

    /** Notes whom a provider has confirmed, also if no grant gives them a key. */
    public static void signedIn(HttpRequest request, Person person) {
        request.getAttribute(KEY).ifPresent(audited -> audited.person = Optional.of(person));
    }

    /** Returns true if the request to the Console's session is a step of a sign-in. */
    boolean isSignIn() {
        return ApiPaths.isSignInStep(body);
    }

    /** Notes that a request for credentials has got a temporary login, and no stored password. */
    public static void gotLogin(HttpRequest request, TemporaryLoginRows.Login login) {
        request.getAttribute(KEY).ifPresent(audited -> audited.login = Optional.of(login));
    }

    boolean hasGotLogin() {
        return login.isPresent();
    }

    /** Notes the query and the body, whose names have been checked against the route. */
    public static ApiRequest read(ApiRequest request) {
        request.http().getAttribute(KEY).ifPresent(audited -> {
            audited.query = request.query();
            audited.body = request.body();
        });
        return request;
    }

    /** {@link AuditRecorder} writes the entry with the response, also for a request that reaches no operation. */
    @Override
    public <T> CompletionStage<T> record(Supplier<CompletionStage<T>> operation) {
        return operation.get().thenApply(result -> {
            if (result instanceof Renamed renamed) {
                renamedId = Optional.of(renamed.databaseId());
                changed(renamed.changes());
            }
            return result;
        });
    }

    @Override
    public void concerns(String tenantId, String tenant, Optional<String> database) {
        names = new Names(Optional.of(tenantId), Optional.of(tenant), database, Optional.empty());
    }

    @Override
    public CompletionStage<?> deletes(List<String> databaseIds) {
        return rows.databaseNames(databaseIds).exceptionally(_ -> List.of()).thenAccept(found -> deleted = found);
    }

    /** Notes what the request has hit, if its path says little about that. */
    static void describe(HttpRequest request, List<Field> object) {
        request.getAttribute(KEY).ifPresent(audited -> audited.description = object);
    }

    /** Notes changed settings. The addresses change first, but are listed last. */
    @Override
    public synchronized void changed(List<Operation.Change> settings) {
        changes = Stream.concat(settings.stream(), changes.stream()).toList();
    }

    static List<Operation.Change> changes(HttpRequest request) {
        return request.getAttribute(KEY).map(audited -> audited.changes).orElse(List.of());
    }

    static Optional<String> renamedId(HttpRequest request) {
        return request.getAttribute(KEY).flatMap(audited -> audited.renamedId);
    }

    /** Returns the names of the tenant and the database in the path, which may have their IDs. */
    static Names names(HttpRequest request) {
        return request.getAttribute(KEY).map(audited -> audited.names).orElse(Names.NONE);
    }

    public static void runs(HttpRequest request, SqlWork work) {
        request.getAttribute(KEY).ifPresent(audited -> audited.commands = SqlCommands.of(work));
    }

    /** Notes the error of a script, which is answered with status 200. */
    public static SqlOutcome ended(HttpRequest request, SqlOutcome outcome) {
        if (outcome instanceof SqlOutcome.Answered answered) {
            request.getAttribute(KEY).ifPresent(audited -> audited.scriptError = answered.scriptError());
        }
        return outcome;
    }

    /** Notes that the request only gets the answer of an earlier one with the same {@code Idempotency-Key}. */
    public static void replayed(HttpRequest request) {
        request.getAttribute(KEY).ifPresent(audited -> audited.replayed = true);
    }

    AuditEntry entry(String action, RequestOrigin origin, HttpResponse response) {
        int status = response.status().intValue();
        boolean accepted = status < StatusCodes.BAD_REQUEST.intValue();
        boolean created = response.status().equals(StatusCodes.CREATED);
        JsonNode answer = created || !accepted ? json(response) : MissingNode.getInstance();
        Optional<String> sqlState = text(answer, "code").filter(code -> !accepted);
        Optional<String> error = scriptError.or(() -> sqlState).or(() -> text(answer, "error"));
        boolean failed = scriptError.isPresent()
                || sqlState.isPresent()
                || status >= StatusCodes.INTERNAL_SERVER_ERROR.intValue();
        // A join token or a node's secret is no key. But only they can create something without a key, so such a caller
        // is not anonymous.
        boolean anonymous = caller.isEmpty() && !created;
        boolean namesAreValid =
                !anonymous && (accepted || failed || response.status().equals(StatusCodes.CONFLICT));

        Optional<String> ownTenant =
                caller.filter(key -> !path.containsKey(TENANT)).flatMap(ApiKey::tenantId);
        Optional<String> tenant = ownTenant.isPresent()
                ? caller.flatMap(ApiKey::tenant)
                : names.tenant()
                        .or(() -> newName(TENANT).filter(name -> namesAreValid))
                        .or(() -> body.shown(TENANT).filter(name -> accepted));
        List<Field> fields = fields(accepted && !anonymous);
        text(answer, "id")
                .or(() -> renamedId)
                .or(() -> names.key().flatMap(name -> part(OTHER_KEY)))
                .ifPresent(id -> fields.add(new Field("id", Optional.of(id))));
        return new AuditEntry(
                readers(tenant.isPresent()),
                anonymous,
                ownTenant.or(names::tenantId),
                tenant.map(AuditFields::clean),
                new AuditEntry.Body(
                                caller.map(ApiKey::id),
                                caller.map(ApiKey::name).map(AuditFields::clean),
                                origin.client(),
                                origin.address(),
                                origin.forwardedFor(),
                                action,
                                names.database()
                                        .or(() -> newName(DATABASE).filter(name -> namesAreValid))
                                        .map(AuditFields::clean),
                                target(accepted).map(AuditFields::clean),
                                fields,
                                changes,
                                failed ? AuditEntry.FAILED : accepted ? AuditEntry.OK : AuditEntry.REFUSED,
                                status,
                                error,
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty())
                        .by(person),
                deleted);
    }

    /** A tenant must not learn about another tenant's keys, nor whether a tenant that its key has named exists. */
    private KeyScope readers(boolean hasTenant) {
        Optional<String> limit = caller.flatMap(ApiKey::tenantId);
        if (limit.isPresent()) {
            return !path.containsKey(TENANT) || limit.equals(names.tenantId()) ? KeyScope.TENANT : KeyScope.ACCOUNT;
        }
        if (hasTenant) {
            return KeyScope.TENANT;
        }
        return caller.map(ApiKey::scope).orElse(KeyScope.GLOBAL);
    }

    /** Returns the name of the tenant or database that the request asks to create. */
    private Optional<String> newName(String kind) {
        boolean inPath =
                route.method().equals(HttpMethods.PUT) && route.pattern().endsWith("{" + kind + "}");
        return (inPath
                        ? part(kind)
                        : body.shown("name").filter(name -> bodyNames().equals(kind)))
                .filter(ObjectName::isValid);
    }

    /** Returns the kind of object that the body's field {@code name} names. */
    private String bodyNames() {
        String pattern = route.pattern();
        if (pattern.endsWith("/tenants")) {
            return TENANT;
        }
        if (pattern.endsWith("/dbs") || pattern.endsWith("/adopt") || pattern.endsWith("/rename")) {
            return DATABASE;
        }
        return pattern.endsWith("/contact") ? "person" : "target";
    }

    /** Returns the name of the key, node, restore point or other object that is neither a tenant nor a database. */
    private Optional<String> target(boolean accepted) {
        return names.key()
                .or(() -> path.entrySet().stream()
                        .filter(part -> accepted && !LOOKED_UP.contains(part.getKey()))
                        .map(part -> ApiRequest.decode(part.getValue()))
                        .findFirst())
                .or(() -> body.shown("name")
                        .filter(name -> accepted && bodyNames().equals("target")));
    }

    private List<Field> fields(boolean accepted) {
        List<Field> fields = new ArrayList<>(AuditFields.of(body.tree(), accepted));
        fields.addAll(AuditFields.of(ApiJson.MAPPER.valueToTree(new TreeMap<>(query)), accepted));
        fields.addAll(description);
        if (!commands.isEmpty()) {
            fields.add(new Field("commands", Optional.of(String.join(", ", commands))));
        }
        login.ifPresent(given -> {
            fields.add(
                    new Field("sql", Optional.of(AuditFields.clean(given.sql().word()))));
            fields.add(new Field("id", Optional.of(given.id())));
        });
        if (replayed) {
            fields.add(new Field("replayed", Optional.of("true")));
        }
        return fields;
    }

    private Optional<String> part(String name) {
        return Optional.ofNullable(path.get(name));
    }

    private static Optional<String> text(JsonNode object, String field) {
        return Optional.ofNullable(object.path(field).textValue()).map(AuditFields::clean);
    }

    private static JsonNode json(HttpResponse response) {
        try {
            return response.entity() instanceof HttpEntity.Strict strict
                    ? ApiJson.MAPPER.readTree(strict.getData().toArray())
                    : MissingNode.getInstance();
        } catch (IOException e) {
            return MissingNode.getInstance();
        }
    }
}
