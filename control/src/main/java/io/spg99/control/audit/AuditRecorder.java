package io.spg99.control.audit;

import io.micrometer.core.instrument.MeterRegistry;
import io.spg99.catalog.record.AuditEntry;
import io.spg99.catalog.record.AuditRows;
import io.spg99.control.http.ApiPaths;
import io.spg99.control.http.RequestOrigin;
import io.spg99.control.http.Route;
import io.spg99.control.openapi.OperationIds;
import io.spg99.gateway.login.AddressRanges;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * Records every request that can change something or read a password in the audit log. A new route is recorded without
 * any code of its own.
 */
public final class AuditRecorder {

    /** A response waits this long for its entry to be stored, so that a crash rarely loses an answered request. */
    private static final Duration STORE_WAIT = Duration.ofSeconds(2);

    private final AuditRows rows;
    private final OperationIds operations;
    private final AuditQueue queue;
    private final AddressRanges proxies;

    public AuditRecorder(ActorSystem<?> system, AuditRows rows, MeterRegistry meters, OperationIds operations) {
        this.rows = rows;
        this.operations = operations;
        this.queue = AuditLog.start(system, rows, meters);
        this.proxies = AddressRanges.parse(system.settings().config().getStringList("spg99.gateway.trusted-proxies"));
    }

    /** @param answer must not fail, but return an error response */
    public CompletionStage<HttpResponse> record(
            Route route, HttpRequest request, Function<HttpRequest, CompletionStage<HttpResponse>> answer) {
        if (!isRecorded(route)) {
            return answer.apply(request);
        }
        AuditedRequest audited = new AuditedRequest(rows, route, request);
        return answer.apply(audited.attach()).thenCompose(response -> {
            AuditEntry entry = audited.entry(action(route, audited), RequestOrigin.of(request, proxies), response);
            // SQL and reads of credentials can be an application's regular traffic.
            boolean mayShare = route.isRaw() || route.method().equals(HttpMethods.GET);
            boolean routine = response.getAttribute(OperationLog.ROUTINE).isPresent();
            return store(entry, mayShare || routine).thenApply(stored -> response);
        });
    }

    CompletionStage<Done> store(AuditEntry entry, boolean mayShare) {
        return queue.add(entry, mayShare)
                .toCompletableFuture()
                .completeOnTimeout(Done.getInstance(), STORE_WAIT.toMillis(), TimeUnit.MILLISECONDS);
    }

    /**
     * {@code /sql} is left out because it takes a database's password: such a request is like any client connection.
     * The beginning of a sign-in changes nothing.
     */
    static boolean isRecorded(Route route) {
        return route.method().equals(HttpMethods.GET)
                ? route.pattern().endsWith("/credentials") || route.pattern().startsWith(ApiPaths.JOBS)
                : !route.pattern().equals("/sql") && !route.pattern().equals(ApiPaths.CONSOLE_SIGN_IN);
    }

    private String action(Route route, AuditedRequest request) {
        if (request.hasGotLogin()) {
            return "createLogin";
        }
        if (route.pattern().equals(ApiPaths.LOGIN_CODES)) {
            return "confirmLogin";
        }
        if (route.pattern().equals(ApiPaths.CONSOLE_SESSION) && request.isSignIn()) {
            return "signIn";
        }
        if (route.pattern().equals(ApiPaths.CONSOLE_SESSION)) {
            return route.method().equals(HttpMethods.POST) ? "logIn" : "logOut";
        }
        return operations.of(route).orElse(route.method().value() + " " + route.pattern());
    }
}
