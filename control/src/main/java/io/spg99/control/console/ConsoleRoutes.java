package io.spg99.control.console;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.ApiKeyRows;
import io.spg99.catalog.access.BrowserLogins;
import io.spg99.catalog.access.BrowserLogins.Session;
import io.spg99.catalog.access.SignIns;
import io.spg99.control.access.BrowserSignIn;
import io.spg99.control.access.KeyRoutes;
import io.spg99.control.access.SessionKeys;
import io.spg99.control.audit.AuditedRequest;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiPaths;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.JsonBody;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.control.http.SessionCookie;
import io.spg99.control.rule.BranchKeyRules;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;

/** Serves the Console's files and manages its browser sessions. For everything else the Console uses the public API. */
public final class ConsoleRoutes {

    private final ApiKeyRows keys;
    private final BrowserLogins browsers;
    private final SignIns signIns;
    private final BrowserSignIn signIn;
    private final ConsoleFiles files = new ConsoleFiles();

    public ConsoleRoutes(ApiKeyRows keys, BrowserLogins browsers, SignIns signIns, BrowserSignIn signIn) {
        this.keys = keys;
        this.browsers = browsers;
        this.signIns = signIns;
        this.signIn = signIn;
    }

    public List<Route> routes() {

        return List.of(
                // A provider sends the browser back to this page, with parameters of its own choice.
                Route.get("/", request -> file(request, files.own("index.html")))
                        .open()
                        .ignoringQuery(),
                Route.post(ApiPaths.CONSOLE_SESSION, this::login)
                        .open()
                        .body(List.of("key", "link", "code", "state", "iss", "grant")),
                Route.post(ApiPaths.CONSOLE_SIGN_IN, this::beginSignIn).open().body(List.of("provider")),
                Route.post(ApiPaths.LOGIN_CODES, signIn::confirm)
                        .forBranchKeys()
                        .body(List.of("challenge")),
                Route.delete(ApiPaths.CONSOLE_SESSION, this::logout).open(),
                own("{file}"),
                own("{directory}/{file}"),
                library("{file}"),
                library("{directory}/{file}"),
                library("{directory}/{part}/{file}"));
    }

    private Route own(String pattern) {
        return Route.get("/console/" + pattern, request -> file(request, files.own(fileName(request))))
                .open();
    }

    private Route library(String pattern) {
        return Route.get("/console/lib/{library}/" + pattern, this::libraryFile).open();
    }

    private CompletionStage<HttpResponse> libraryFile(ApiRequest request) {
        return file(request, files.library(request.path("library"), fileName(request)));
    }

    private static String fileName(ApiRequest request) {
        return Stream.of("directory", "part", "file")
                .filter(request.path()::containsKey)
                .map(request::path)
                .collect(Collectors.joining("/"));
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
            return completedStage(response.withStatus(StatusCodes.NOT_MODIFIED));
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
        return completedStage((gzip ? response.addHeader(RawHeader.create("Content-Encoding", "gzip")) : response)
                .withEntity(ContentTypes.parse(content.type()), gzip ? content.gzipped() : content.bytes()));
    }

    private CompletionStage<HttpResponse> beginSignIn(ApiRequest request) {
        requireOwnPage(request);
        return signIn.begin(request);
    }

    /** Logs in with an API key, with the token of a login link, or as the last step of a sign-in. */
    private CompletionStage<HttpResponse> login(ApiRequest request) {
        requireOwnPage(request);
        if (ApiPaths.isSignInStep(request.body())) {
            return signIn.step(request);
        }
        Optional<String> link = request.body().secret("link");
        CompletionStage<Optional<ApiKey>> found = link.isPresent()
                ? browsers.use(link.get())
                        .thenCompose(id ->
                                id.isPresent() ? keys.findValid(id.get()) : completedStage(Optional.<ApiKey>empty()))
                : keys.find(request.body().secret("key").orElseThrow(() -> JsonBody.missing("key")));
        return found.thenCompose(
                        valid -> AuditedRequest.identify(request.http(), valid.orElseThrow(ApiError::unauthorized)))
                .thenApply(key -> {
                    if (key.isBranchKey()) {
                        throw BranchKeyRules.refusal(key, "log in to the Console");
                    }
                    return Responses.ok(KeyRoutes.json(key))
                            .addHeader(SessionCookie.set(request.http(), browsers.session(key)));
                });
    }

    private CompletionStage<HttpResponse> logout(ApiRequest request) {
        requireOwnPage(request);
        return SessionCookie.read(request.http())
                .flatMap(browsers::read)
                .map(session -> end(request, session))
                .orElseGet(() -> completedStage(Done.getInstance()))
                .thenApply(done -> HttpResponse.create()
                        .withStatus(StatusCodes.NO_CONTENT)
                        .addHeader(SessionCookie.clear(request.http())));
    }

    /** The key is looked up only for the audit log, which treats the logout of an ended session as anonymous. */
    private CompletionStage<Done> end(ApiRequest request, Session session) {
        return new SessionKeys(browsers, keys)
                .of(session)
                .thenCompose(key -> key.isPresent()
                        ? AuditedRequest.identify(request.http(), key.get()).thenApply(Optional::of)
                        : completedStage(key))
                .thenCompose(key -> signIns.logOut(session.keyId()))
                .thenCompose(done -> browsers.end(session));
    }

    private static void requireOwnPage(ApiRequest request) {
        if (!SessionCookie.isFromOwnPage(request.http())) {
            throw ApiError.otherSite();
        }
    }
}
