package io.spg99.control.sql;

import io.spg99.base.share.Shares;
import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.KeptAnswers;
import io.spg99.catalog.access.TemporaryLoginRows;
import io.spg99.catalog.database.DatabaseRows;
import io.spg99.catalog.secret.Credentials;
import io.spg99.catalog.tenant.TenantRows;
import io.spg99.control.audit.AuditedRequest;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.ClientGone;
import io.spg99.control.http.ConnectionString;
import io.spg99.control.http.PathTargets;
import io.spg99.control.http.RequestBodies;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.control.http.SqlTimeouts;
import io.spg99.control.rule.DatabaseTarget;
import io.spg99.control.rule.Refused;
import io.spg99.control.rule.SqlNeed;
import io.spg99.control.sql.runner.ReadOnlyMode;
import io.spg99.control.sql.runner.SqlEgress;
import io.spg99.control.sql.runner.SqlLogin;
import io.spg99.control.sql.runner.SqlRequest;
import io.spg99.control.sql.runner.SqlRunner;
import io.spg99.control.sql.runner.SqlSettings;
import io.spg99.control.sql.runner.SqlWork;
import io.spg99.gateway.client.ClientOrigin;
import io.spg99.gateway.login.ApiMark;
import io.spg99.gateway.login.TenantDirectory;
import io.spg99.lifecycle.metrics.Meter;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.pekko.NotUsed;
import org.apache.pekko.http.javadsl.model.AttributeKeys;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.http.javadsl.model.ws.BinaryMessage;
import org.apache.pekko.http.javadsl.model.ws.Message;
import org.apache.pekko.http.javadsl.model.ws.WebSocketUpgrade;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.SystemMaterializer;
import org.apache.pekko.stream.javadsl.Flow;

/**
 * Runs SQL over HTTP, for functions at the edge, browsers and the Console. A request that names a user and its password
 * runs as that user. One with an API key runs as the tenant's user, or with a temporary login if the key is limited.
 */
public final class SqlRoutes {

    private static final String ENFORCE_READ_ONLY = "enforce_read_only";

    private static final Pattern DATABASE_ID =
            Pattern.compile("(?<id>[0-9a-f]{32})(?<suffix>|" + Pattern.quote(TenantDirectory.READ_SUFFIX) + ")");

    private final SqlRunner runner;
    private final PathTargets targets;
    private final TenantRows tenants;
    private final DatabaseRows databases;
    private final TemporaryLoginRows logins;
    private final KeptAnswers answers;
    private final Optional<ApiMark> apiMark;
    private final Meter meter;
    private final Materializer materializer;
    private final Shares tunnels;
    private final AllowedOrigins origins;

    public SqlRoutes(
            SqlRunner runner,
            PathTargets targets,
            TenantRows tenants,
            DatabaseRows databases,
            TemporaryLoginRows logins,
            KeptAnswers answers,
            Optional<ApiMark> apiMark,
            Meter meter) {
        this.runner = runner;
        this.targets = targets;
        this.tenants = tenants;
        this.databases = databases;
        this.logins = logins;
        this.answers = answers;
        this.apiMark = apiMark;
        this.meter = meter;
        this.materializer = SystemMaterializer.get(runner.system()).materializer();
        this.tunnels = new Shares(runner.settings().maxTunnels());
        this.origins = new AllowedOrigins(runner.system().settings().config());
    }

    public List<Route> routes() {
        return List.of(
                Route.post("/sql", this::runAsNamed)
                        .open()
                        .body(List.of(
                                SqlBody.QUERY,
                                SqlBody.PARAMS,
                                SqlBody.QUERIES,
                                SqlBody.READ_ONLY,
                                SqlBody.REPLICA,
                                SqlBody.MIN_LSN))
                        .raw(),
                Route.post("/v2/tenants/{tenant}/dbs/{database}/sql", this::runAsTenant)
                        .needsSql(SqlNeed.ANY)
                        .query(ENFORCE_READ_ONLY)
                        .body(List.of(
                                SqlBody.QUERY,
                                SqlBody.PARAMS,
                                SqlBody.QUERIES,
                                SqlBody.SCRIPT,
                                SqlBody.READ_ONLY,
                                SqlBody.REPLICA,
                                SqlBody.MIN_LSN,
                                SqlBody.MAX_ROWS))
                        .raw());
    }

    /** Returns the routes that browsers and WebSockets need, which {@code openapi.json} does not describe. */
    public List<Route> browserRoutes() {
        return List.of(
                Route.of(HttpMethods.OPTIONS, "/sql", this::allow).open(),
                // Clients name the address that they think they are connected with.
                Route.get("/v2", this::tunnel).open().query("address"));
    }

    private CompletionStage<HttpResponse> allow(ApiRequest request) {
        return CompletableFuture.completedStage(HttpResponse.create()
                .withStatus(StatusCodes.NO_CONTENT)
                .addHeaders(origins.admit(request.http()))
                .addHeader(RawHeader.create("Access-Control-Allow-Methods", "POST"))
                .addHeader(RawHeader.create(
                        "Access-Control-Allow-Headers",
                        request.header("Access-Control-Request-Headers").orElse("Content-Type")))
                .addHeader(RawHeader.create("Access-Control-Max-Age", "86400")));
    }

    private CompletionStage<HttpResponse> runAsNamed(ApiRequest request) {
        List<HttpHeader> forPage;
        try {
            forPage = origins.admit(request.http());
        } catch (ApiError refusal) {
            return refuse(request, refusal);
        }
        return CompletableFuture.completedStage(request)
                .thenApply(asked -> ConnectionString.parse(asked.header(ConnectionString.HEADER)
                        .orElseThrow(() -> ApiError.badField(
                                ConnectionString.HEADER,
                                "header \"" + ConnectionString.HEADER
                                        + "\" is missing: send the database's DSN in it"))))
                .exceptionallyCompose(failure -> refuse(request, failure))
                .thenCompose(login -> run(request, login.with(clientOption(apiMark, request.address())), SqlBody::work))
                .exceptionally(failure -> Responses.error(ApiError.from(failure)))
                .thenApply(response -> response.addHeaders(forPage));
    }

    private CompletionStage<HttpResponse> runAsTenant(ApiRequest request) {
        return tenantLogin(request)
                .thenCompose(login -> run(request, login, body -> body.script().orElseGet(body::work)));
    }

    /** Returns the key's login to the database that the path names. If there is none, the body is discarded. */
    CompletionStage<SqlLogin> tenantLogin(ApiRequest request) {
        Map<String, String> name = Map.of("application_name", applicationName(request));
        return (request.key().isLimited() ? temporaryLogin(request) : ownersLogin(request))
                .thenApply(login -> login.with(name).with(clientOption(apiMark, request.address())))
                .exceptionallyCompose(failure -> refuse(request, failure));
    }

    private CompletionStage<SqlLogin> ownersLogin(ApiRequest request) {
        return targets.tenant(request)
                .thenCompose(tenant -> tenants.credentials(tenant.id())
                        .thenCombine(
                                gatewayName(tenant.id(), request.path("database")),
                                (found, name) -> login(found.orElseThrow(Refused::noTenant), name)));
    }

    /** The Gateway knows no IDs. A name passes without a query, also because a login may create its database. */
    private CompletionStage<String> gatewayName(String tenantId, String named) {
        Matcher parts = DATABASE_ID.matcher(named);
        return parts.matches()
                ? databases
                        .find(tenantId, parts.group("id"))
                        .thenApply(found -> found.map(row -> row.spec().name() + parts.group("suffix"))
                                .orElse(named))
                : CompletableFuture.completedStage(named);
    }

    /** The Gateway enforces the key's SQL access, ends the session with the key, and logs the person. */
    private CompletionStage<SqlLogin> temporaryLogin(ApiRequest request) {
        ApiKey key = request.key();
        String named = request.path("database");
        String suffix = named.endsWith(TenantDirectory.READ_SUFFIX) ? TenantDirectory.READ_SUFFIX : "";
        DatabaseTarget target =
                new DatabaseTarget(request.path("tenant"), named.substring(0, named.length() - suffix.length()));
        return targets.database(request, target)
                .thenApply(found -> found.row().spec())
                .thenCompose(database -> logins.shared(key, database, key.sql())
                        .thenApply(issued -> login(issued.credentials(), database.name() + suffix)));
    }

    private static SqlLogin login(Credentials credentials, String database) {
        return new SqlLogin(credentials.pgUser(), credentials.password(), database, Map.of());
    }

    private static String applicationName(ApiRequest request) {
        if (request.header("Spg99-Wake").filter("background"::equals).isPresent()) {
            return ClientOrigin.BACKGROUND_APPLICATION;
        }
        return request.fromConsole() ? "spg99_console" : "spg99_http";
    }

    /** Returns the startup option that names the request's client, so that the Gateway checks its address. */
    static Map<String, String> clientOption(Optional<ApiMark> apiMark, Optional<InetAddress> address) {
        return address.flatMap(client -> apiMark.map(mark -> Map.of(mark.clientOption(client), "")))
                .orElse(Map.of());
    }

    /** Returns a new counter for the answer to one request. */
    SqlEgress egress() {
        return new SqlEgress(apiMark, meter);
    }

    private CompletionStage<HttpResponse> run(ApiRequest request, SqlLogin login, Function<SqlBody, SqlWork> reader) {
        HttpRequest http = request.http();
        SqlSettings settings = runner.settings();
        Duration longest = new SqlTimeouts(settings).extend(http);
        SqlIdempotency idempotency = new SqlIdempotency(answers, request);
        // A body without a declared length may have the maximum length.
        long bytes = http.entity().getContentLengthOption().orElse(settings.maxRequestBytes());
        if (bytes > settings.maxRequestBytes()) {
            return refuse(request, ApiError.tooLarge(settings.maxRequestBytes()));
        }
        SqlEgress egress = egress();
        AtomicBoolean admitted = new AtomicBoolean();
        Supplier<CompletionStage<SqlRequest>> read = () -> {
            admitted.set(true);
            return RequestBodies.read(http, settings.maxRequestBytes(), materializer)
                    .thenCompose(json -> {
                        SqlBody body = new SqlBody(request, json.toArray());
                        SqlLogin as = body.applyTo(login);
                        SqlRequest asked = new SqlRequest(
                                request.flag(ENFORCE_READ_ONLY) ? ReadOnlyMode.requestIn(as) : as,
                                reader.apply(body),
                                egress);
                        AuditedRequest.runs(http, asked.work());
                        return idempotency.claim(body, longest).thenApply(first -> asked);
                    });
        };
        CompletableFuture<Void> gone = ClientGone.of(http).toCompletableFuture();
        return runner.run(login, bytes, read, gone)
                .thenApply(outcome -> AuditedRequest.ended(http, outcome))
                .thenCompose(outcome -> admitted.get()
                        ? idempotency.settle(outcome, SqlResponses.of(outcome, settings))
                        : RequestBodies.discard(http, materializer)
                                .thenApply(done -> SqlResponses.of(outcome, settings)))
                .exceptionallyCompose(failure -> Refused.cause(failure) instanceof SqlIdempotency.Repeated repeated
                        ? chargeRepetition(request, egress).thenApply(charged -> repeated.response())
                        : CompletableFuture.failedStage(failure))
                .thenApply(response -> gone.isDone() ? response : SqlResponses.counted(response, egress));
    }

    /** Refuses a request whose body has not been read. */
    <T> CompletionStage<T> refuse(ApiRequest request, Throwable failure) {
        return RequestBodies.discard(request.http(), materializer)
                .thenCompose(done -> CompletableFuture.failedStage(failure));
    }

    /** A kept answer is egress too. No Gateway has named its database, so the catalog is asked. */
    private CompletionStage<Void> chargeRepetition(ApiRequest request, SqlEgress egress) {
        AuditedRequest.replayed(request.http());
        return targets.tenant(request)
                .thenCompose(tenant -> databases.find(tenant.id(), request.path("database")))
                .thenAccept(found -> found.ifPresent(database -> egress.chargeTo(database.id())));
    }

    /** Carries PostgreSQL's protocol in binary messages, for {@code Pool} and {@code Client} of Neon's driver. */
    private CompletionStage<HttpResponse> tunnel(ApiRequest request) {
        // A browser asks for no permission before it opens a WebSocket.
        origins.admit(request.http());
        WebSocketUpgrade upgrade = request.http()
                .getAttribute(AttributeKeys.webSocketUpgrade)
                .orElseThrow(() -> ApiError.notFound("this path is for WebSockets that carry PostgreSQL's protocol:"
                        + " GET /v2/openapi.json describes the API"));
        // The tunnel counts for its address until the client has named its database.
        Shares.Place place = tunnels.takeOne(new Shares.Holder(
                        "", request.address().map(InetAddress::getHostAddress).orElse("")))
                .orElseThrow(() -> ApiError.tooMany("the limit of "
                        + runner.settings().maxTunnels() + " WebSockets is reached: close some, or try again later"));
        Flow<Message, Message, NotUsed> messages = Flow.of(Message.class)
                .watchTermination((nothing, ended) -> {
                    ended.whenComplete((done, failure) -> place.close());
                    return nothing;
                })
                .flatMapConcat(message -> message.asBinaryMessage().getStreamedData())
                .via(runner.tunnel(clientOption(apiMark, request.address()), place::moveTo))
                .map(BinaryMessage::create);
        return CompletableFuture.completedStage(upgrade.handleMessagesWith(messages));
    }
}
