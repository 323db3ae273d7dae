package io.spg99.lifecycle.http;

import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.NotUsed;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.Connection;
import org.apache.pekko.stream.javadsl.Flow;

/** Limits the API's open connections. Pekko HTTP's own limit stops accepting, so its clients hang without an error. */
final class ConnectionLimit {

    private final int most;
    private final AtomicInteger open = new AtomicInteger();

    ConnectionLimit(int most) {
        this.most = most;
    }

    /** Returns the handler of a new connection: the given one, or one that answers 429 and closes the connection. */
    Flow<HttpRequest, HttpResponse, NotUsed> admit(Flow<HttpRequest, HttpResponse, NotUsed> handler) {
        if (open.incrementAndGet() > most) {
            open.decrementAndGet();
            return Flow.of(HttpRequest.class).map(request -> refusal());
        }
        return handler.watchTermination((nothing, ended) -> {
            ended.whenComplete((done, failure) -> open.decrementAndGet());
            return nothing;
        });
    }

    private HttpResponse refusal() {
        return Responses.error(ApiError.tooMany(
                        "this node has %d open connections, which is the limit: close some, or try again in a moment"
                                .formatted(most)))
                .addHeader(Connection.create("close"));
    }
}
