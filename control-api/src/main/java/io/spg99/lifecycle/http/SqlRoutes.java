package io.spg99.lifecycle.http;

import io.spg99.gateway.client.ClientOrigin;
import io.spg99.gateway.login.TenantDirectory;
import io.spg99.lifecycle.catalog.ApiKey;
import io.spg99.lifecycle.catalog.Catalog;
import io.spg99.lifecycle.catalog.Credentials;
import io.spg99.lifecycle.operation.Refused;
import io.spg99.lifecycle.operation.SqlNeed;
import io.spg99.lifecycle.operation.Target;
import io.spg99.lifecycle.operation.Targets;
import io.spg99.lifecycle.sql.ReadOnlyMode;
import io.spg99.lifecycle.sql.SqlEgress;
import io.spg99.lifecycle.sql.SqlLogin;
import io.spg99.lifecycle.sql.SqlRequest;
import io.spg99.lifecycle.sql.SqlRunner;
import io.spg99.lifecycle.sql.SqlSettings;
import io.spg99.lifecycle.sql.SqlWork;
import io.spg99.storage.share.Shares;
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
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.AttributeKeys;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.http.javadsl.model.headers.TimeoutAccess;
import org.apache.pekko.http.javadsl.model.ws.BinaryMessage;
import org.apache.pekko.http.javadsl.model.ws.Message;
import org.apache.pekko.http.javadsl.model.ws.WebSocketUpgrade;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.SystemMaterializer;
import org.apache.pekko.stream.javadsl.Flow;
import scala.jdk.javaapi.DurationConverters;

/**
 * SQL over HTTP, for functions at the edge, browsers and the Console. Who names a user and his password in the request is that user; who
 * has an API key that may see the tenant's credentials is the tenant's. A limited key uses a login that ends.
 */
final class SqlRoutes {

    /** Of a WebSocket that is silent; less than what servers and proxies wait for. */
    static final Duration KEEP_ALIVE = Duration.ofSeconds(30);

    /** Beyond the time limit: enough to learn what became of a cancelled statement, and to store the answer. */
    private static final Duration LATER = Duration.ofSeconds(30);

    private static final String ENFORCE_READ_ONLY = "enforce_read_only";

    private final ActorSystem<?> system;
    private final ApiServices services;
    private final Catalog catalog;
    private final SqlRunner runner;
    private final Materializer materializer;
    private final Shares tunnels;
    private final AllowedOrigins origins;

    private SqlRoutes(ActorSystem<?> system, ApiServices services, SqlRunner runner, Materializer materializer) {
        this.system = system;
        this.services = services;
        this.catalog = services.catalog();
        this.runner = runner;
        this.tunnels = new Shares(runner.settings().maxTunnels());
        this.origins = new AllowedOrigins(system.settings().config());
        this.materializer = materializer;
    }

    static SqlRoutes with(ActorSystem<?> system, ApiServices services) {
        SqlSettings settings = SqlSettings.from(system.settings().config());
        return new SqlRoutes(
                system,
                services,
                new SqlRunner(system, settings, services.gatewayAddress(), services::currentCa),
                SystemMaterializer.get(system).materializer());
    }

    ActorSystem<?> system() {
        return system;
    }

    /** A connection on which nothing moves for longer is closed, but not while its client waits for a long query. */
    static Duration longestSilence(ActorSystem<?> system) {
        return SqlSettings.from(system.settings().config()).timeLimit().plus(LATER.multipliedBy(2));
    }

    List<Route> routes() {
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

    /** Export and import, which share the login and the limits of these. */
    List<Route> csvRoutes() {
        return new CsvRoutes(services, this, materializer).routes();
    }

    List<Route> requestRoutes() {
        return new RequestRoutes(catalog.answers(), longestAnswer()).routes();
    }

    /** What browsers and WebSockets need beside these. */
    List<Route> doors() {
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
                .thenCompose(login -> run(request, login.with(clientOption(request.address())), SqlBody::work))
                .exceptionally(failure -> Responses.error(HttpApi.error(failure)))
                .thenApply(response -> response.addHeaders(forPage));
    }

    private CompletionStage<HttpResponse> runAsTenant(ApiRequest request) {
        return tenantLogin(request)
                .thenCompose(login -> run(request, login, body -> body.script().orElseGet(body::work)));
    }

    /** Returns the key's login to the database that the path names. If there is none, the body is discarded. */
    CompletionStage<SqlLogin> tenantLogin(ApiRequest request) {
        Map<String, String> name = Map.of("application_name", applicationName(request));
        return (request.key().isLimited() ? endingLogin(request) : ownersLogin(request))
                .thenApply(login -> login.with(name).with(clientOption(request.address())))
                .exceptionallyCompose(failure -> refuse(request, failure));
    }

    private CompletionStage<SqlLogin> ownersLogin(ApiRequest request) {
        return TenantRoutes.find(catalog, request)
                .thenCompose(tenant -> catalog.tenants().credentials(tenant.id()))
                .thenApply(found -> login(found.orElseThrow(Refused::noTenant), request.path("database")));
    }

    /** The Gateway enforces the key's SQL access, ends the session with the key, and logs the person. */
    private CompletionStage<SqlLogin> endingLogin(ApiRequest request) {
        ApiKey key = request.key();
        String named = request.path("database");
        String suffix = named.endsWith(TenantDirectory.READ_SUFFIX) ? TenantDirectory.READ_SUFFIX : "";
        Target target = new Target(request.path("tenant"), named.substring(0, named.length() - suffix.length()));
        return new Targets(catalog)
                .contents(request.asCaller(), target)
                .thenApply(found -> found.row().spec())
                .thenCompose(database -> catalog.sqlLogins()
                        .shared(key, database, key.sql())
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
    Map<String, String> clientOption(Optional<InetAddress> address) {
        return address.flatMap(client -> services.apiMark().map(mark -> Map.of(mark.clientOption(client), "")))
                .orElse(Map.of());
    }

    SqlRunner runner() {
        return runner;
    }

    private Duration longestAnswer() {
        return runner.settings().timeLimit().plus(LATER);
    }

    /** Gives the request the time limit of SQL instead of the API's, and returns how long its answer can take. */
    Duration extendTimeout(HttpRequest http) {
        Duration longest = longestAnswer();
        http.getHeader(TimeoutAccess.class)
                .ifPresent(header -> header.timeoutAccess()
                        .update(
                                DurationConverters.toScala(longest),
                                late -> Responses.outcomeUnknown("the request was not answered in time")));
        return longest;
    }

    private CompletionStage<HttpResponse> run(ApiRequest request, SqlLogin login, Function<SqlBody, SqlWork> reader) {
        HttpRequest http = request.http();
        SqlSettings settings = runner.settings();
        Duration longest = extendTimeout(http);
        SqlIdempotency idempotency = new SqlIdempotency(catalog.answers(), request);
        // One that does not say how long it is may be as long as any.
        long bytes = http.entity().getContentLengthOption().orElse(settings.maxRequestBytes());
        if (bytes > settings.maxRequestBytes()) {
            return refuse(request, ApiError.tooLarge(settings.maxRequestBytes()));
        }
        SqlEgress egress = new SqlEgress(services.apiMark(), services.meter());
        AtomicBoolean admitted = new AtomicBoolean();
        Supplier<CompletionStage<SqlRequest>> read = () -> {
            admitted.set(true);
            return HttpApi.read(http, settings.maxRequestBytes(), materializer).thenCompose(json -> {
                SqlBody body = new SqlBody(request, json.toArray());
                SqlLogin as = body.applyTo(login);
                SqlRequest asked = new SqlRequest(
                        request.flag(ENFORCE_READ_ONLY) ? ReadOnlyMode.requestIn(as) : as, reader.apply(body), egress);
                AuditedRequest.runs(http, asked.work());
                return idempotency.claim(body, longest).thenApply(first -> asked);
            });
        };
        CompletableFuture<Void> gone = ClientGone.of(http).toCompletableFuture();
        return runner.run(login, bytes, read, gone)
                .thenApply(outcome -> AuditedRequest.ended(http, outcome))
                .thenCompose(outcome -> admitted.get()
                        ? idempotency.settle(outcome, SqlResponses.of(outcome, settings))
                        : HttpApi.discard(http, materializer).thenApply(done -> SqlResponses.of(outcome, settings)))
                .exceptionallyCompose(failure -> Refused.cause(failure) instanceof SqlIdempotency.Repeated repeated
                        ? chargeRepetition(request, egress).thenApply(charged -> repeated.response())
                        : CompletableFuture.failedStage(failure))
                .thenApply(response -> gone.isDone() ? response : SqlResponses.counted(response, egress));
    }

    /** For a request whose body has not been read. */
    <T> CompletionStage<T> refuse(ApiRequest request, Throwable failure) {
        return HttpApi.discard(request.http(), materializer)
                .thenCompose(done -> CompletableFuture.failedStage(failure));
    }

    /** A kept answer is egress too. No Gateway has named its database, so the catalog is asked. */
    private CompletionStage<Void> chargeRepetition(ApiRequest request, SqlEgress egress) {
        AuditedRequest.replayed(request.http());
        return TenantRoutes.find(catalog, request)
                .thenCompose(tenant -> catalog.databases().find(tenant.id(), request.path("database")))
                .thenAccept(found -> found.ifPresent(database -> egress.chargeTo(database.id())));
    }

    /** PostgreSQL's protocol in binary messages, for {@code Pool} and {@code Client} of the same package. */
    private CompletionStage<HttpResponse> tunnel(ApiRequest request) {
        // A browser asks for no permission before it opens a WebSocket.
        origins.admit(request.http());
        WebSocketUpgrade upgrade = request.http()
                .getAttribute(AttributeKeys.webSocketUpgrade)
                .orElseThrow(() -> ApiError.notFound("this path is for WebSockets that carry PostgreSQL's protocol:"
                        + " GET /v2/openapi.json describes the API"));
        // It counts for its address until the client has named its database.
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
                .via(runner.tunnel(clientOption(request.address()), place::moveTo))
                .map(BinaryMessage::create);
        return CompletableFuture.completedStage(upgrade.handleMessagesWith(messages));
    }
}
