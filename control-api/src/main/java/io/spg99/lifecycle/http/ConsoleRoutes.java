package io.spg99.lifecycle.http;

import io.spg99.lifecycle.catalog.ApiKey;
import io.spg99.lifecycle.catalog.BrowserLogins.Session;
import io.spg99.lifecycle.catalog.Catalog;
import io.spg99.lifecycle.operation.BranchKeyRules;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;

/** Serves the Console's files and manages its browser sessions. For everything else the Console uses the public API. */
final class ConsoleRoutes {

    static final String SESSION = "/console/session";

    private final Catalog catalog;
    private final ConsoleFiles files = new ConsoleFiles();

    ConsoleRoutes(ApiServices services) {
        this.catalog = services.catalog();
    }

    List<Route> routes() {
        String library = "/console/lib/{library}/{file}";
        return List.of(
                Route.of(HttpMethods.GET, "/", request -> file(request, files.own("index.html")))
                        .open(),
                Route.of(HttpMethods.POST, SESSION, this::login).open().body(List.of("key", "link")),
                Route.of(HttpMethods.DELETE, SESSION, this::logout).open(),
                Route.of(HttpMethods.GET, "/console/{file}", request -> file(request, files.own(request.path("file"))))
                        .open(),
                Route.of(
                                HttpMethods.GET,
                                library,
                                request -> file(request, files.library(request.path("library"), request.path("file"))))
                        .open(),
                Route.of(
                                HttpMethods.GET,
                                "/console/lib/{library}/{directory}/{file}",
                                request -> file(
                                        request,
                                        files.library(
                                                request.path("library"),
                                                request.path("directory") + "/" + request.path("file"))))
                        .open(),
                Route.of(
                                HttpMethods.GET,
                                "/console/lib/{library}/{directory}/{part}/{file}",
                                request -> file(
                                        request,
                                        files.library(
                                                request.path("library"),
                                                request.path("directory") + "/" + request.path("part") + "/"
                                                        + request.path("file"))))
                        .open());
    }

    private static CompletionStage<HttpResponse> file(ApiRequest request, Optional<ConsoleFiles.Content> found) {
        ConsoleFiles.Content content =
                found.orElseThrow(() -> ApiError.notFound("the Console has no such file: open / instead"));
        HttpResponse response = HttpResponse.create()
                .addHeader(RawHeader.create("ETag", content.tag()))
                .addHeader(RawHeader.create("Cache-Control", "no-cache"))
                .addHeader(RawHeader.create("Vary", "Accept-Encoding"))
                .addHeader(RawHeader.create("X-Content-Type-Options", "nosniff"));
        if (request.header("If-None-Match").filter(content.tag()::equals).isPresent()) {
            return CompletableFuture.completedStage(response.withStatus(StatusCodes.NOT_MODIFIED));
        }
        if (content.policy().isPresent()) {
            response = response.addHeader(RawHeader.create(
                            "Content-Security-Policy", content.policy().get()))
                    .addHeader(RawHeader.create("Referrer-Policy", "no-referrer"))
                    .addHeader(RawHeader.create("Cross-Origin-Opener-Policy", "same-origin"));
        }
        boolean gzip = request.header("Accept-Encoding")
                .filter(accepted -> accepted.contains("gzip"))
                .isPresent();
        return CompletableFuture.completedStage(
                (gzip ? response.addHeader(RawHeader.create("Content-Encoding", "gzip")) : response)
                        .withEntity(ContentTypes.parse(content.type()), gzip ? content.gzipped() : content.bytes()));
    }

    /** Logs in with an API key, or with the token of a login link. */
    private CompletionStage<HttpResponse> login(ApiRequest request) {
        requireOwnPage(request);
        Optional<String> link = request.body().secret("link");
        CompletionStage<Optional<ApiKey>> found = link.isPresent()
                ? catalog.browsers()
                        .use(link.get())
                        .thenCompose(id -> id.isPresent()
                                ? catalog.apiKeys().findValid(id.get())
                                : CompletableFuture.completedStage(Optional.<ApiKey>empty()))
                : catalog.apiKeys().find(request.body().secret("key").orElseThrow(() -> JsonBody.missing("key")));
        return found.thenCompose(
                        valid -> AuditedRequest.identify(request.http(), valid.orElseThrow(ApiError::unauthorized)))
                .thenApply(key -> {
                    if (key.isBranchKey()) {
                        throw BranchKeyRules.refusal(key, "log in to the Console");
                    }
                    return Responses.json(StatusCodes.OK, KeyRoutes.json(key))
                            .addHeader(SessionCookie.set(
                                    request.http(), catalog.browsers().session(key)));
                });
    }

    private CompletionStage<HttpResponse> logout(ApiRequest request) {
        requireOwnPage(request);
        return SessionCookie.read(request.http())
                .flatMap(catalog.browsers()::read)
                .map(session -> end(request, session))
                .orElseGet(() -> CompletableFuture.completedStage(Done.getInstance()))
                .thenApply(done -> HttpResponse.create()
                        .withStatus(StatusCodes.NO_CONTENT)
                        .addHeader(SessionCookie.clear(request.http())));
    }

    /** The key is looked up only for the audit log, which treats the logout of an ended session as anonymous. */
    private CompletionStage<Done> end(ApiRequest request, Session session) {
        return CatalogRequestServices.keyOf(catalog, session)
                .thenCompose(key -> key.isPresent()
                        ? AuditedRequest.identify(request.http(), key.get()).thenApply(Optional::of)
                        : CompletableFuture.completedStage(key))
                .thenCompose(key -> catalog.browsers().end(session));
    }

    private static void requireOwnPage(ApiRequest request) {
        if (!SessionCookie.isFromOwnPage(request.http())) {
            throw ApiError.otherSite();
        }
    }
}
