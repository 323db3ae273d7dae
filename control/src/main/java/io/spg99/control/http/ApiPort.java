package io.spg99.control.http;

import static java.util.concurrent.CompletableFuture.failedStage;

import io.spg99.base.share.Shares;
import io.spg99.base.time.ClusterClock;
import io.spg99.control.rule.Refused;
import java.net.BindException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.ConnectionContext;
import org.apache.pekko.http.javadsl.Http;
import org.apache.pekko.http.javadsl.ServerBinding;
import org.apache.pekko.http.javadsl.ServerBuilder;
import org.apache.pekko.http.javadsl.model.DateTime;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.Date;
import org.apache.pekko.http.javadsl.settings.ServerSettings;
import org.apache.pekko.stream.javadsl.Flow;
import scala.jdk.javaapi.DurationConverters;

/** The port of the API. Its routes can be replaced while the connections of clients stay open. */
public final class ApiPort {

    private static final int MOST_CONNECTIONS = 1024;

    /** This many connections beyond the limit and its reserve are accepted, only to get a refusal. */
    private static final int MOST_REFUSED = 256;

    /** A provider's redirect carries a code, which can exceed Pekko's default of 2,048 characters. */
    private static final int LONGEST_URI = 4096;

    private final AtomicReference<HttpApi> api;
    private final ServerBinding binding;

    private ApiPort(AtomicReference<HttpApi> api, ServerBinding binding) {
        this.api = api;
        this.binding = binding;
    }

    /** Fails with a {@link BindException} that names the address if that is not free. */
    public static CompletionStage<ApiPort> open(ActorSystem<?> system, ApiSettings settings, HttpApi first) {
        AtomicReference<HttpApi> api = new AtomicReference<>(first);
        ConnectionLimit limit = new ConnectionLimit(MOST_CONNECTIONS);
        ServerBuilder server = Http.get(system).newServerAt(settings.host(), settings.port());
        return settings.tls()
                .map(context -> server.enableHttps(ConnectionContext.httpsServer(context)))
                .orElse(server)
                .adaptSettings(http -> adapt(http, system, settings))
                .bindFlow(Flow.fromMaterializer((materializer, attributes) ->
                        HttpApi.connection(api::get, limit.connect()).map(ApiPort::dated)))
                .thenApply(binding -> new ApiPort(api, binding))
                .exceptionallyCompose(failure -> failedStage(notBound(settings, failure)));
    }

    /** Clients count a relative time from this header, which Pekko would take from the machine's clock. */
    private static HttpResponse dated(HttpResponse response) {
        return response.addHeader(Date.create(DateTime.create(ClusterClock.now().toEpochMilli())));
    }

    private static ServerSettings adapt(ServerSettings http, ActorSystem<?> system, ApiSettings settings) {
        return http.withServerHeader(Optional.empty())
                .withMaxConnections(MOST_CONNECTIONS + (int) Shares.usualReserve(MOST_CONNECTIONS) + MOST_REFUSED)
                .withRemoteAddressAttribute(true)
                .withParserSettings(http.getParserSettings().withMaxUriLength(LONGEST_URI))
                .withParsingErrorHandler(ParseErrors.class.getName())
                .withTerminationDeadlineExceededResponse(Responses.outcomeUnknown("the server stopped"))
                .withTimeouts(http.getTimeouts()
                        .withRequestTimeout(DurationConverters.toScala(
                                settings.requestTimeout().plusSeconds(5)))
                        .withIdleTimeout(DurationConverters.toScala(SqlTimeouts.longestSilence(system))))
                .withWebsocketSettings(
                        http.getWebsocketSettings().withPeriodicKeepAliveMaxIdle(SqlTimeouts.KEEP_ALIVE));
    }

    private static BindException notBound(ApiSettings settings, Throwable failure) {
        BindException clear = new BindException("the HTTP API cannot listen on " + settings.host() + ":"
                + settings.port() + ": choose another port, or stop what uses this one");
        clear.initCause(Refused.cause(failure));
        return clear;
    }

    /** A request in progress is still answered by the routes that received it. */
    public void answerWith(HttpApi next) {
        api.set(next);
    }

    public int number() {
        return binding.localAddress().getPort();
    }

    /** Stops accepting connections, and gives the requests in progress {@code limit} to end. */
    public CompletionStage<?> close(Duration limit) {
        return binding.terminate(limit);
    }
}
