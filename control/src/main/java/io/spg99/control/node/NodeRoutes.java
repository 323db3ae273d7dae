package io.spg99.control.node;

import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.NodeTokens;
import io.spg99.catalog.access.NodeTokens.Verdict;
import io.spg99.catalog.secret.Secrets;
import io.spg99.control.cluster.ClusterNodes;
import io.spg99.control.cluster.ClusterNodes.Change;
import io.spg99.control.cluster.ClusterRoom;
import io.spg99.control.cluster.NodeAdmission;
import io.spg99.control.cluster.NodeAdmission.Applicant;
import io.spg99.control.cluster.NodeAdmission.Papers;
import io.spg99.control.cluster.NodeAdmission.UnusableRequest;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.ApiSettings;
import io.spg99.control.http.JsonBody;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.control.rule.CallerRights;
import io.spg99.control.rule.Refused;
import io.spg99.lifecycle.view.LongOperation;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.pekko.http.javadsl.model.HttpMethod;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/**
 * Lists, drains and removes the nodes of this platform, and lets other machines join it.
 *
 * <pre>
 * administrator                 API                      the other machine
 *   | POST /v2/nodes/tokens      |                              |
 *   |---------------------------&gt;|                              |
 *   |          token             |                              |
 *   |&lt;---------------------------| ..... carried by hand ......&gt; | makes its keys
 *   |                            |  POST /v2/nodes: token,      |
 *   |                            |  roles, signing requests     |
 *   |                            |&lt;-----------------------------|
 *   |                            |  certificates                |
 *   |                            |-----------------------------&gt;|
 * </pre>
 */
public final class NodeRoutes {

    /** The role whose nodes have the platform's own keys. */
    private static final String CONTROL = "control";

    private static final Duration DEFAULT_LIFE = Duration.ofHours(1);

    /** A token is for a machine that is being set up, so a forgotten one must not stay valid for long. */
    private static final Duration LONGEST_LIFE = Duration.ofDays(7);

    private static final Pattern HOST =
            Pattern.compile("[A-Za-z0-9]([A-Za-z0-9._-]{0,252})|[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]{0,40}");

    private final NodeTokens tokens;
    private final NodeAdmission admission;
    private final Secrets secrets;
    private final boolean isEncrypted;
    private final List<String> roles;
    private final ClusterNodes nodes;

    /** This is empty while the platform has no catalog. */
    private final Optional<DrainRecords> drains;

    public NodeRoutes(
            NodeTokens tokens,
            NodeAdmission admission,
            Secrets secrets,
            ApiSettings settings,
            ClusterNodes nodes,
            Optional<DrainRecords> drains) {
        this.drains = drains;
        this.nodes = nodes;
        this.tokens = tokens;
        this.admission = admission;
        this.secrets = secrets;
        this.isEncrypted = settings.tls().isPresent();
        this.roles = admission.roles().stream().sorted().toList();
    }

    public List<Route> routes() {
        return List.of(
                Route.get("/v2/nodes", this::list).accountWide(),
                Route.get("/v2/nodes/storage", this::storage).accountWide(),
                forOperators(HttpMethods.POST, "/v2/nodes/tokens", this::createToken)
                        .body(List.of("roles", "expires_at")),
                Route.post("/v2/nodes", this::join)
                        .open()
                        .body(List.of("token", "roles", "host", "gateway_host", "requests")),
                forOperators(HttpMethods.POST, "/v2/nodes/{node}/drain", request -> change(request, Change.DRAIN))
                        .forLimitedKeys(),
                forOperators(HttpMethods.POST, "/v2/nodes/{node}/undrain", request -> change(request, Change.UNDRAIN))
                        .forLimitedKeys(),
                forOperators(HttpMethods.DELETE, "/v2/nodes/{node}", request -> change(request, Change.REMOVE))
                        .forLimitedKeys());
    }

    /** Returns a route that changes the cluster. It needs a global key with all permissions. */
    static Route forOperators(HttpMethod method, String pattern, Route.Handler handler) {
        return Route.of(method, pattern, request -> {
                    requireGlobalKey(request);
                    return handler.handle(request);
                })
                .forAdmins();
    }

    private CompletionStage<HttpResponse> change(ApiRequest request, Change change) {
        // Unlike a tenant's name, a node's name may have any characters.
        String name = URLDecoder.decode(request.path("node").replace("+", "%2B"), StandardCharsets.UTF_8);
        CompletionStage<?> recorded =
                drains.isPresent() ? drains.get().beforeChange() : CompletableFuture.completedStage(name);
        return recorded.thenCompose(done -> nodes.change(name, change)).thenCompose(outcome -> switch (outcome) {
            case ClusterNodes.Changed changed ->
                drains.map(records -> records.afterChange(
                                name,
                                Optional.of(LongOperation.Kind.NODE_DRAIN).filter(kind -> change == Change.DRAIN)))
                        .orElseGet(() -> CompletableFuture.completedStage(Optional.empty()))
                        .thenApply(id -> DrainRecords.answer(
                                change == Change.REMOVE ? StatusCodes.OK : StatusCodes.ACCEPTED, changed, id));
            case ClusterNodes.NoSuchNode none ->
                throw ApiError.notFound("there is no node with this name: GET /v2/nodes lists the nodes")
                        .mentioning("GET /v2/nodes");
            case ClusterNodes.Refused refused -> throw ApiError.conflict(refused.reason());
            case ClusterNodes.Failed failed -> throw ApiError.unavailable(failed.reason());
        });
    }

    private static void requireGlobalKey(ApiRequest request) {
        // Only the early API has requests without a key here: they have shown the node's secret.
        if (request.caller().isPresent()) {
            CallerRights.requireGlobal(
                    request.asCaller(), "only a global API key can manage nodes: use one with scope global");
        }
    }

    private CompletionStage<HttpResponse> list(ApiRequest request) {
        List<ClusterNodes.ClusterNode> all = nodes.all();
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("items", all);
        ClusterRoom.of(all).ifPresent(room -> json.put("room", room));
        return CompletableFuture.completedStage(Responses.ok(json));
    }

    private CompletionStage<HttpResponse> storage(ApiRequest request) {
        return nodes.storage()
                .thenCombine(
                        nodes.computeDisks(),
                        (items, disks) -> Responses.ok(Map.of("items", items, "compute_disks", disks)));
    }

    /** A token can admit a control node, which sees all data. Only a key that sees all data may create one. */
    private CompletionStage<HttpResponse> createToken(ApiRequest request) {
        Optional<ApiKey> key = request.caller();
        Set<String> allowed = roles(request.body());
        Instant now = ClusterClock.now();
        Instant expiresAt = request.body().expiry("expires_at").orElse(now.plus(DEFAULT_LIFE));
        if (expiresAt.isAfter(now.plus(LONGEST_LIFE))) {
            throw ApiError.field(
                    "expires_at",
                    "must be within the next " + LONGEST_LIFE.toDays()
                            + " days: give an earlier time, or leave it out for one hour");
        }
        String token = new JoinToken(secrets.nodeToken(), admission.fingerprint(), admission.urls()).word();
        Instant end = key.flatMap(ApiKey::expiresAt).filter(expiresAt::isAfter).orElse(expiresAt);
        return tokens.add(token, new NodeTokens.Terms(allowed, end, Optional.empty(), key.map(ApiKey::id)))
                .thenApply(done -> {
                    Map<String, Object> json = new LinkedHashMap<>();
                    json.put("token", token);
                    json.put("roles", allowed.isEmpty() ? roles : allowed);
                    json.put("expires_at", end);
                    return Responses.json(StatusCodes.CREATED, json);
                });
    }

    private Set<String> roles(JsonBody body) {
        return new TreeSet<>(body.words("roles", word -> Optional.of(word).filter(roles::contains), roles));
    }

    /** The token is used up last, so that a client can correct a wrong request and send it again. */
    private CompletionStage<HttpResponse> join(ApiRequest request) {
        JsonBody body = request.body();
        String token = body.secret("token")
                .orElseThrow(() -> ApiError.field("token", "is missing: 'spg99 token create' creates one"));
        Set<String> wanted = roles(body);
        if (wanted.isEmpty()) {
            throw ApiError.field("roles", "is missing: list the roles of the node");
        }
        if (wanted.contains(CONTROL) && !isEncrypted) {
            throw ApiError.conflict("this API does not use TLS, so it cannot send the platform's keys:"
                    + " a control node can only join a platform that runs as 'spg99 node'");
        }
        String host = host(body, "host")
                .orElseThrow(() ->
                        ApiError.field("host", "is missing: give the address at which other nodes reach this one"));
        Applicant applicant = new Applicant(
                wanted,
                Stream.concat(Stream.of(host), host(body, "gateway_host").stream())
                        .distinct()
                        .toList(),
                body.texts("requests"));
        Optional<CompletionStage<Optional<String>>> foreign = admission.checkForeign(token, wanted);
        CompletionStage<Void> checked = foreign.map(check -> check.thenAccept(refusal -> refusal.ifPresent(why -> {
                    throw ApiError.forbidden(why, Map.of());
                })))
                .orElseGet(() -> tokens.check(token, wanted).thenAccept(NodeRoutes::requireGood));
        return checked.thenCompose(good -> admission.admit(applicant))
                .exceptionallyCompose(failure -> CompletableFuture.failedStage(
                        Refused.cause(failure) instanceof UnusableRequest unusable
                                ? ApiError.badField("requests", String.valueOf(unusable.getMessage()))
                                : failure))
                .thenCompose(papers -> (foreign.isPresent()
                                ? checked
                                : tokens.use(token, wanted).thenAccept(NodeRoutes::requireGood))
                        .thenApply(used -> Responses.json(StatusCodes.CREATED, json(papers))));
    }

    private static Optional<String> host(JsonBody body, String field) {
        return body.label(field).map(host -> {
            if (!HOST.matcher(host).matches()) {
                throw ApiError.field(field, "must be a host name or an IP address, without a port");
            }
            return host;
        });
    }

    private static void requireGood(Verdict verdict) {
        switch (verdict) {
            case Verdict.Good good -> {}
            case Verdict.Unknown unknown ->
                throw refused("this token is unknown to the platform, or the API key that created it was revoked");
            case Verdict.Used used ->
                throw refused("this token was already used at " + used.at() + ", and is valid for one node only");
            case Verdict.Expired expired -> throw refused("this token expired at " + expired.at());
            case Verdict.OtherRoles other ->
                throw refused("this token allows only the roles " + String.join(", ", new TreeSet<>(other.allowed())));
        }
    }

    private static ApiError refused(String why) {
        return ApiError.forbidden(why + ": create another with 'spg99 token create'", Map.of());
    }

    private static Map<String, Object> json(Papers papers) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("ca", papers.caCertificate());
        json.put("certificates", papers.certificates());
        json.put("system_timeline", papers.systemTimeline());
        if (papers.recovery() > 0) {
            json.put("recovery", papers.recovery());
        }
        papers.control().ifPresent(keys -> {
            json.put("ca_key", keys.caKey());
            json.put("master_key", keys.masterKey());
            json.put("api_key", keys.apiKey());
        });
        return json;
    }
}
