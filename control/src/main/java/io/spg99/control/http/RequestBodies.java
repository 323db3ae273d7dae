package io.spg99.control.http;

import io.spg99.control.rule.Refused;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.Done;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.scaladsl.model.EntityStreamException;
import org.apache.pekko.http.scaladsl.model.EntityStreamSizeException;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.util.ByteString;

/** Reads or discards the body of a request, within limits for its size and time. */
public final class RequestBodies {

    /** A refused body is still read, unless it is larger than this. */
    private static final long MOST_REFUSED_BYTES = 64L << 20;

    /** A body has this much time to arrive. */
    private static final Duration BODY_TIMEOUT = Duration.ofSeconds(10);

    /** A large body gets one more second for this many bytes, so that it can arrive at 1 Mbit/s. */
    private static final long BODY_BYTES_PER_SECOND = 128 * 1024;

    private RequestBodies() {}

    /** Returns the whole body, or fails with the {@link ApiError} for the client. */
    public static CompletionStage<ByteString> read(HttpRequest request, long maxBytes, Materializer materializer) {
        long announced = request.entity().getContentLengthOption().orElse(0);
        return announced > maxBytes && announced <= MOST_REFUSED_BYTES
                ? refuse(request, maxBytes, materializer)
                : readAll(request, maxBytes, materializer);
    }

    private static CompletionStage<ByteString> refuse(HttpRequest request, long maxBytes, Materializer materializer) {
        return discard(request, materializer)
                .thenCompose(done -> CompletableFuture.failedStage(ApiError.tooLarge(maxBytes)));
    }

    /** Lets the client finish, and never fails. A client that is answered while it sends may never see the answer. */
    public static CompletionStage<Done> discard(HttpRequest request, Materializer materializer) {
        return request.entity()
                .withSizeLimit(MOST_REFUSED_BYTES)
                .getDataBytes()
                .completionTimeout(BODY_TIMEOUT)
                .runWith(Sink.ignore(), materializer)
                .exceptionally(failure -> Done.getInstance());
    }

    private static CompletionStage<ByteString> readAll(HttpRequest request, long maxBytes, Materializer materializer) {
        long bytes =
                Math.min(maxBytes, request.entity().getContentLengthOption().orElse(maxBytes));
        return request.entity()
                .withSizeLimit(maxBytes)
                .toStrict(
                        BODY_TIMEOUT.plusSeconds(bytes / BODY_BYTES_PER_SECOND).toMillis(), maxBytes, materializer)
                .exceptionallyCompose(
                        failure -> CompletableFuture.failedStage(notRead(Refused.cause(failure), maxBytes)))
                .thenApply(HttpEntity.Strict::getData);
    }

    private static Throwable notRead(Throwable failure, long maxBytes) {
        if (failure instanceof EntityStreamException broken
                && broken.info().summary().matches(".*chunk.* exceeds .*")) {
            return ApiError.badRequest("a chunk of the body is too large: send smaller chunks, or a Content-Length");
        }
        return switch (failure) {
            case TimeoutException timeout ->
                ApiError.badRequest("the body did not arrive in time: send it without pauses");
            case EntityStreamSizeException tooLarge -> ApiError.tooLarge(maxBytes);
            default -> ApiError.badRequest("the body is incomplete: send it again");
        };
    }
}
