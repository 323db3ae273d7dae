package io.spg99.lifecycle.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.gateway.metrics.Traffic;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class MeterBookTest {

    private static final Instant NOW = Instant.parse("2026-12-18T06:12:34Z");

    private final FakeMeterStore store = new FakeMeterStore();
    private final MeterBook book = new MeterBook(store, Clock.fixed(NOW, ZoneOffset.UTC));

    private void flush() {
        book.flush().toCompletableFuture().join();
    }

    @Test
    void whatHappensInOneStepIsWrittenTogether() {
        book.measured("db1", Sample.EMPTY.with(Figure.AWAKE_SECONDS, 1).with(Figure.CONNECTIONS, 3));
        book.measured("db1", Sample.EMPTY.with(Figure.AWAKE_SECONDS, 1).with(Figure.CONNECTIONS, 2));
        book.add(new Traffic("db1", 5, 100, 2000, Duration.ofMillis(30)));
        book.woke("db1", Map.of("total", Duration.ofMillis(41)));
        flush();
        MeterStore.Batch batch = store.written.getFirst();
        MeterStore.Measured measured = batch.measured().getFirst();
        assertEquals(1, batch.measured().size());
        assertEquals(Instant.parse("2026-12-18T06:12:30Z"), measured.at());
        assertEquals(Optional.of(2.0), measured.sample().get(Figure.AWAKE_SECONDS));
        assertEquals(Optional.of(3.0), measured.sample().get(Figure.CONNECTIONS));
        assertEquals(Optional.of(5.0), measured.sample().get(Figure.TRANSACTIONS));
        assertEquals(Optional.empty(), measured.sample().get(Figure.ROLLBACKS));
        assertEquals(List.of(new MeterStore.Used("db1", Instant.parse("2026-12-18T06:00:00Z"), 0, 2000)), batch.used());
        assertEquals(1, batch.woken().size());
        flush();
        assertEquals(1, store.written.size(), "nothing is new: nothing is written");
    }

    @Test
    void whileTheStoreIsAwayUsageIsKeptAndMeasurementsAreNot() {
        store.away = true;
        book.used("db1", 10, 0);
        book.measured("db1", Sample.EMPTY.with(Figure.AWAKE_SECONDS, 10));
        flush();
        book.used("db1", 20, 0);
        flush();
        store.away = false;
        flush();
        flush();
        assertEquals(30, store.cuSeconds());
        assertTrue(store.written.stream().allMatch(batch -> batch.measured().isEmpty()), store.written::toString);
    }

    @Test
    void usageWhoseAnswerWasLostIsCountedOnce() {
        store.answerLost = true;
        book.used("db1", 10, 0);
        flush();
        flush();
        store.answerLost = false;
        book.used("db1", 5, 0);
        flush();
        flush();
        assertEquals(15, store.cuSeconds());
    }

    @Test
    void whatIsInMemoryIsBounded() {
        for (int i = 0; i < MeterBook.MAX_MEASURED + 10; i++) {
            book.measured("db" + i, Sample.EMPTY.with(Figure.AWAKE_SECONDS, 1));
            book.woke("db" + i, Map.of());
        }
        flush();
        assertEquals(MeterBook.MAX_MEASURED, store.written.getFirst().measured().size());
        assertEquals(MeterBook.MAX_WOKEN, store.written.getFirst().woken().size());
    }

    @Test
    void usageInMemoryIsBoundedWhileTheStoreIsAway() {
        store.away = true;
        for (int i = 0; i < MeterBook.MAX_USED + 10; i++) {
            book.used("db" + i, 1, 0);
        }
        flush();
        book.used("db0", 1, 0);
        store.away = false;
        flush();
        flush();
        assertEquals(MeterBook.MAX_USED + 1, store.cuSeconds());
    }

    @Test
    void theLastSecondsAreWrittenWhenTheNodeStops() {
        store.answerLost = true;
        book.used("db1", 10, 0);
        flush();
        store.answerLost = false;
        book.used("db1", 5, 0);
        book.finish().toCompletableFuture().join();
        assertEquals(15, store.cuSeconds());
    }
}
