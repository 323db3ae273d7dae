package io.spg99.lifecycle.metrics;

import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.pekko.Done;

/** Keeps what it is given, unless it is away or loses its answer. */
public final class FakeMeterStore implements MeterStore {

    public final List<Batch> written = new CopyOnWriteArrayList<>();
    public volatile Optional<String> exhausted = Optional.empty();
    volatile boolean away;
    volatile boolean answerLost;
    private final Set<Long> numbers = new HashSet<>();

    @Override
    public synchronized CompletionStage<Done> write(Batch batch) {
        if (away) {
            return CompletableFuture.failedStage(new IllegalStateException("away"));
        }
        if (numbers.add(batch.number())) {
            written.add(batch);
        }
        return answerLost
                ? CompletableFuture.failedStage(new IllegalStateException("no answer"))
                : CompletableFuture.completedStage(Done.getInstance());
    }

    @Override
    public Optional<String> exhausted() {
        return exhausted;
    }

    public double cuSeconds() {
        return written.stream()
                .flatMap(batch -> batch.used().stream())
                .mapToDouble(Used::cuSeconds)
                .sum();
    }
}
