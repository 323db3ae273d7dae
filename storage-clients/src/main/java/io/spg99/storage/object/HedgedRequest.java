package io.spg99.storage.object;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpResponse;

/**
 * A request that is sent again on another connection while it has no answer. The first answer counts.
 *
 * <p>The original stays open, so a bucket that is merely slow loses no work. A copy replaces the one before it whenever
 * the time since the start has doubled, so a request has at most two connections.
 */
final class HedgedRequest implements ExecutableHttpRequest {

    private static final Logger LOG = LoggerFactory.getLogger(HedgedRequest.class);

    /** This header is added to a response if the server may have got the request more than once. */
    private static final String REPEATED = "spg99-repeated";

    private static final int TOO_MANY_REQUESTS = 429;
    private static final int SERVER_ERRORS = 500;

    /** Only a copy with a permit keeps one of these threads. The original uses the caller's. */
    private static final Executor THREADS = Executors.newCachedThreadPool(
            Thread.ofPlatform().name("bucket-copy-", 0).daemon().factory());

    private final Supplier<ExecutableHttpRequest> requests;
    private final AnswerTimes times;
    private final Semaphore copies;
    private final CompletableFuture<HttpExecuteResponse> answer = new CompletableFuture<>();

    /** The original, and then its copies. Guarded by this object, as is the completion of {@link #answer}. */
    private final List<ExecutableHttpRequest> sent = new ArrayList<>();

    /** The copies before this index are being aborted, so their bodies cannot be read. */
    private int superseded;

    /**
     * @param requests prepares the same request at each call
     * @param copies a copy is sent only if it gets a permit
     */
    HedgedRequest(Supplier<ExecutableHttpRequest> requests, AnswerTimes times, Semaphore copies) {
        this.requests = requests;
        this.times = times;
        this.copies = copies;
        sent.add(requests.get());
    }

    static boolean wasRepeated(SdkHttpResponse response) {
        return response.firstMatchingHeader(REPEATED).isPresent();
    }

    @Override
    public HttpExecuteResponse call() throws IOException {
        ExecutableHttpRequest original = sent().getFirst();
        Duration wait = times.waitForAnswer();
        copyAfter(wait, wait);
        try {
            send(original, true);
        } catch (IOException | RuntimeException e) {
            if (fail(e)) {
                abortAll();
            }
        }
        try {
            // The answer is complete: the original has either ended it or was aborted for it.
            return answer.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof IOException failure) {
                throw failure;
            }
            throw e.getCause() instanceof RuntimeException failure ? failure : e;
        }
    }

    /** Unlike a {@code Delay}, this timer ends with the answer, and so keeps no finished request in memory. */
    private void copyAfter(Duration pause, Duration sinceStart) {
        var _ = answer.handle((response, failure) -> false)
                .completeOnTimeout(true, pause.toNanos(), TimeUnit.NANOSECONDS)
                .thenAccept(due -> {
                    if (due) {
                        THREADS.execute(() -> copy(sinceStart));
                    }
                });
    }

    private void copy(Duration sinceStart) {
        List<ExecutableHttpRequest> earlier;
        synchronized (this) {
            if (answer.isDone()) {
                return;
            }
            earlier = List.copyOf(sent.subList(1, sent.size()));
            superseded = sent.size();
        }
        earlier.forEach(ExecutableHttpRequest::abort);
        copyAfter(sinceStart, sinceStart.multipliedBy(2));
        if (!copies.tryAcquire()) {
            return;
        }
        try {
            ExecutableHttpRequest copy = requests.get();
            if (add(copy)) {
                send(copy, false);
            }
        } catch (IOException | RuntimeException e) {
            LOG.debug("a copy of a request has failed, and the original goes on: {}", e.toString());
        } finally {
            copies.release();
        }
    }

    private void send(ExecutableHttpRequest request, boolean isOriginal) throws IOException {
        long began = System.nanoTime();
        HttpExecuteResponse response = request.call();
        boolean isFinal = isFinal(response.httpResponse().statusCode());
        if ((isFinal || isOriginal) && win(request, response)) {
            if (isFinal) {
                times.add(Duration.ofNanos(System.nanoTime() - began));
            }
            sent().stream().filter(other -> !other.equals(request)).forEach(ExecutableHttpRequest::abort);
        } else {
            request.abort();
        }
    }

    /** The server may refuse a copy as one too many or as a conflict, while the original still succeeds. */
    private static boolean isFinal(int status) {
        return status < SERVER_ERRORS && status != TOO_MANY_REQUESTS && status != S3ObjectStore.CONFLICT;
    }

    private synchronized boolean win(ExecutableHttpRequest request, HttpExecuteResponse response) {
        int index = sent.indexOf(request);
        if (index > 0 && index < superseded) {
            return false;
        }
        return answer.complete(sent.size() == 1 ? response : markRepeated(response));
    }

    private static HttpExecuteResponse markRepeated(HttpExecuteResponse response) {
        return HttpExecuteResponse.builder()
                .response(response.httpResponse().toBuilder()
                        .putHeader(REPEATED, "true")
                        .build())
                .responseBody(response.responseBody().orElse(null))
                .build();
    }

    private synchronized boolean fail(Exception failure) {
        return answer.completeExceptionally(failure);
    }

    private synchronized boolean add(ExecutableHttpRequest copy) {
        return !answer.isDone() && sent.add(copy);
    }

    private synchronized List<ExecutableHttpRequest> sent() {
        return List.copyOf(sent);
    }

    private void abortAll() {
        sent().forEach(ExecutableHttpRequest::abort);
    }

    /** Also ends the body of the answer. */
    @Override
    public void abort() {
        fail(new InterruptedIOException("the request was aborted"));
        abortAll();
    }
}
