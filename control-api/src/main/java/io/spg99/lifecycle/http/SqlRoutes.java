package io.spg99.lifecycle.http;

import io.spg99.lifecycle.catalog.Catalog;
import io.spg99.lifecycle.catalog.Permission;
import io.spg99.lifecycle.sql.SqlLogin;
import io.spg99.lifecycle.sql.SqlOutcome;
import io.spg99.lifecycle.sql.SqlRequest;
import io.spg99.lifecycle.sql.SqlRunner;
import io.spg99.lifecycle.sql.SqlSettings;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * SQL over HTTP, for functions at the edge, browsers and the Console. Who names a user and his password in the request is that user; who
 * has an API key that may see the tenant's credentials is the tenant's.
 */
final class SqlRoutes {

    private static final Logger LOG = LoggerFactory.getLogger(SqlRoutes.class);

    /** Of a WebSocket that is silent; less than what servers and proxies wait for. */
    static final Duration KEEP_ALIVE = Duration.ofSeconds(30);

    /** More than the limit of what runs, which has the better answer. */
    private static final Duration LATER = Duration.ofSeconds(10);

    /** Any page may ask, as it must have a password or key to send: cookies do not count here. */
    private static final List<HttpHeader> FOR_ANY_ORIGIN =
            List.of(RawHeader.create("Access-Control-Allow-Origin", "*"));

    private final Catalog catalog;
    private final SqlRunner runner;
    private final Materializer materializer;
    private final AtomicInteger tunnels = new AtomicInteger();

    private SqlRoutes(ApiServices services, SqlRunner runner, Materializer materializer) {
        this.catalog = services.catalog();
        this.runner = runner;
        this.materializer = materializer;
    }

    static SqlRoutes with(ActorSystem<?> system, ApiServices services) {
        SqlSettings settings = SqlSettings.from(system.settings().config());
        return new SqlRoutes(
                services,
                new SqlRunner(system, settings, services.gatewayAddress(), services.gatewayCa()),
                SystemMaterializer.get(system).materializer());
    }

    /** A connection on which nothing moves for longer is closed, but not while its client waits for a long query. */
    static Duration longestSilence(ActorSystem<?> system) {
        return SqlSettings.from(system.settings().config()).timeLimit().plus(LATER.multipliedBy(2));
    }

    List<Route> routes() {
        return List.of(
                Route.of(HttpMethods.POST, "/sql", this::runAsNamed)
                        .open()
                        .body(List.of(SqlBody.QUERY, SqlBody.PARAMS, SqlBody.QUERIES))
                        .raw(),
                Route.of(HttpMethods.POST, "/v2/tenants/{tenant}/dbs/{database}/sql", this::runAsTenant)
                        .needs(Permission.CAN_CREATE_DB)
                        .body(List.of(
                                SqlBody.QUERY,
                                SqlBody.PARAMS,
                                SqlBody.QUERIES,
                                SqlBody.SCRIPT,
                                SqlBody.READ_ONLY,
                                SqlBody.MAX_ROWS))
                        .raw());
    }

    /** What browsers and WebSockets need beside these. */
    List<Route> doors() {
        return List.of(
                Route.of(HttpMethods.OPTIONS, "/sql", this::allow).open(),
                // Clients name the address that they think they are connected with.
                Route.of(HttpMethods.GET, "/v2", this::tunnel).open().query("address"));
    }

    private CompletionStage<HttpResponse> allow(ApiRequest request) {
        return CompletableFuture.completedStage(HttpResponse.create()
                .withStatus(StatusCodes.NO_CONTENT)
                .addHeaders(FOR_ANY_ORIGIN)
                .addHeader(RawHeader.create("Access-Control-Allow-Methods", "POST"))
                .addHeader(RawHeader.create(
                        "Access-Control-Allow-Headers",
                        request.header("Access-Control-Request-Headers").orElse("Content-Type")))
                .addHeader(RawHeader.create("Access-Control-Max-Age", "86400")));
    }

    private CompletionStage<HttpResponse> runAsNamed(ApiRequest request) {
        return CompletableFuture.completedStage(request)
                .thenApply(asked -> ConnectionString.parse(asked.header(ConnectionString.HEADER)
                        .orElseThrow(() -> ApiError.badField(
                                ConnectionString.HEADER,
                                "header \"" + ConnectionString.HEADER
                                        + "\" is missing: send the database's DSN in it"))))
                .whenComplete((login, failure) -> {
                    if (failure != null) {
                        request.http().discardEntityBytes(materializer);
                    }
                })
                .thenCompose(login -> run(request, login, body -> new SqlRequest(login, body.work())))
                .exceptionally(failure -> Responses.error(HttpApi.error(request.http(), HttpApi.cause(failure))))
                .thenApply(response -> response.addHeaders(FOR_ANY_ORIGIN));
    }

    private CompletionStage<HttpResponse> runAsTenant(ApiRequest request) {
        return TenantRoutes.find(catalog, request)
                .thenCompose(tenant -> catalog.tenants().credentials(tenant.id()))
                .thenApply(found -> found.map(credentials -> new SqlLogin(
                                credentials.pgUser(),
                                credentials.password(),
                                request.path("database"),
                                Map.of("application_name", request.fromConsole() ? "spg99_console" : "spg99_http")))
                        .orElseThrow(() ->
                                ApiError.notFound("there is no such tenant: GET /v2/tenants lists those there are")))
                .whenComplete((login, failure) -> {
                    if (failure != null) {
                        request.http().discardEntityBytes(materializer);
                    }
                })
                .thenCompose(login -> run(
                        request,
                        login,
                        body -> new SqlRequest(
                                body.isReadOnly() ? login.with("default_transaction_read_only", "on") : login,
                                body.script().orElseGet(body::work))));
    }

    private CompletionStage<HttpResponse> run(
            ApiRequest request, SqlLogin login, Function<SqlBody, SqlRequest> reader) {
        HttpRequest http = request.http();
        SqlSettings settings = runner.settings();
        http.getHeader(TimeoutAccess.class)
                .ifPresent(header -> header.timeoutAccess()
                        .updateTimeout(settings.timeLimit().plus(LATER)));
        // One that does not say how long it is may be as long as any.
        long bytes = http.entity().getContentLengthOption().orElse(settings.maxRequestBytes());
        if (bytes > settings.maxRequestBytes()) {
            http.discardEntityBytes(materializer);
            throw ApiError.tooLarge(settings.maxRequestBytes());
        }
        return runner.run(
                        login.user(),
                        bytes,
                        () -> HttpApi.read(http, settings.maxRequestBytes(), materializer)
                                .thenApply(body -> reader.apply(new SqlBody(request, body.toArray()))),
                        ClientGone.of(http))
                .thenApply(outcome -> answer(http, outcome));
    }

    private HttpResponse answer(HttpRequest request, SqlOutcome outcome) {
        SqlSettings settings = runner.settings();
        return switch (outcome) {
            case SqlOutcome.Answered answered -> Responses.json(StatusCodes.OK, answered.json());
            case SqlOutcome.Failed failed -> {
                Map<String, Object> body = new LinkedHashMap<>(failed.error());
                body.put("error", "SqlError");
                body.put("details", Map.of());
                yield Responses.json(StatusCodes.BAD_REQUEST, body);
            }
            case SqlOutcome.Lost lost -> {
                LOG.warn("SQL over HTTP: the Gateway is away: {}", lost.why());
                throw ApiError.unavailable(
                        "the connection to the database was lost: see what became of the statement, then try again");
            }
            case SqlOutcome.Limited.ANSWER_TOO_LARGE -> throw ApiError.answerTooLarge(settings.maxAnswerBytes());
            case SqlOutcome.Limited.OUT_OF_TIME ->
                throw ApiError.timeout("the statement was cancelled after "
                        + settings.timeLimit().toSeconds()
                        + " s: for what takes longer, connect with a driver of PostgreSQL");
            case SqlOutcome.Limited.TOO_MANY_OF_USER -> {
                request.discardEntityBytes(materializer);
                throw ApiError.tooMany("this user has " + settings.maxRunningPerUser()
                        + " requests under way, no more are possible: wait for their answers");
            }
            case SqlOutcome.Limited.TOO_MANY, SqlOutcome.Limited.NO_MEMORY -> {
                request.discardEntityBytes(materializer);
                throw ApiError.tooMany("too much is under way here: try again in a moment");
            }
        };
    }

    /** PostgreSQL's protocol in binary messages, for {@code Pool} and {@code Client} of the same package. */
    private CompletionStage<HttpResponse> tunnel(ApiRequest request) {
        WebSocketUpgrade upgrade = request.http()
                .getAttribute(AttributeKeys.webSocketUpgrade)
                .orElseThrow(
                        () -> ApiError.notFound(
                                "this path is for WebSockets that carry PostgreSQL's protocol: GET /v2/openapi.json describes the API"));
        int maxTunnels = runner.settings().maxTunnels();
        if (tunnels.incrementAndGet() > maxTunnels) {
            tunnels.decrementAndGet();
            throw ApiError.tooMany("there are " + maxTunnels + " WebSockets already: close some, or try again later");
        }
        Flow<Message, Message, NotUsed> messages = Flow.of(Message.class)
                .watchTermination((nothing, ended) -> {
                    ended.whenComplete((done, failure) -> tunnels.decrementAndGet());
                    return nothing;
                })
                .flatMapConcat(message -> message.asBinaryMessage().getStreamedData())
                .via(runner.tunnel())
                .map(BinaryMessage::create);
        return CompletableFuture.completedStage(upgrade.handleMessagesWith(messages));
    }
}
