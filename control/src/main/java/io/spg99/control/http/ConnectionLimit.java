package io.spg99.control.http;

import io.spg99.base.share.Shares;
import io.spg99.base.share.Shares.Holder;
import io.spg99.control.sql.runner.SqlLogin;
import io.spg99.gateway.login.TenantDirectory;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.pekko.http.javadsl.model.AttributeKeys;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.RemoteAddress;
import org.apache.pekko.http.javadsl.model.headers.Connection;

/**
 * Limits the API's open connections, with a reserve for holders that have few. A connection counts for the holder that
 * its latest request concerns. Pekko HTTP's own limit is not used, because it stops accepting, so that clients hang
 * without an error.
 */
final class ConnectionLimit {
    private static final Pattern OF_TENANT = Pattern.compile("/v2/tenants/([^/]+)(?:/dbs/([^/]+))?");

    private final int most;
    private final Shares open;

    ConnectionLimit(int most) {
        this.most = most;
        this.open = new Shares(most);
    }

    /** One connection, which counts against the limit from its first request on. */
    final class Client implements AutoCloseable {
        private final Shares.Place place = open.place(new Holder("", ""));
        private boolean admitted;

        /** Returns the handler's answer, or a 429 that closes the connection. Only a first request is refused. */
        CompletionStage<HttpResponse> answer(
                HttpRequest request, Function<HttpRequest, CompletionStage<HttpResponse>> handler) {
            place.moveTo(holderOf(request));
            admitted = admitted || place.take(1);
            return admitted ? handler.apply(request) : CompletableFuture.completedStage(refusal());
        }

        @Override
        public void close() {
            place.close();
        }
    }

    Client connect() {
        return new Client();
    }

    /** A request that names no tenant, such as one for events, counts for its caller and its path. */
    private static Holder holderOf(HttpRequest request) {
        String path = request.getUri().getPathString();
        Matcher named = OF_TENANT.matcher(path);
        if (named.lookingAt()) {
            return new Holder(
                    named.group(1), Optional.ofNullable(named.group(2)).orElse(""));
        }
        return loginOf(request)
                .map(login -> TenantDirectory.holderOf(login.user(), login.database()))
                .orElseGet(() -> new Holder(callerOf(request), path));
    }

    private static Optional<SqlLogin> loginOf(HttpRequest request) {
        try {
            return request.getHeader(ConnectionString.HEADER).map(header -> ConnectionString.parse(header.value()));
        } catch (ApiError refusedByTheRoute) {
            return Optional.empty();
        }
    }

    /** The hash tells keys apart, and keeps no secret in memory. */
    private static String callerOf(HttpRequest request) {
        return request.getHeader("Authorization")
                .map(HttpHeader::value)
                .or(() -> SessionCookie.read(request))
                .map(secret -> "key " + secret.hashCode())
                .orElseGet(() -> "address "
                        + request.getAttribute(AttributeKeys.remoteAddress).flatMap(RemoteAddress::getAddress));
    }

    private HttpResponse refusal() {
        return Responses.error(ApiError.tooMany(
                        "this node has %d open connections, which is the limit, and this client has its share: close some, or try again in a moment"
                                .formatted(most)))
                .addHeader(Connection.create("close"));
    }
}
