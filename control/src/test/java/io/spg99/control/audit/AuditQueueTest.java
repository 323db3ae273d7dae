package io.spg99.control.audit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.spg99.catalog.access.KeyScope;
import io.spg99.catalog.record.AuditEntry;
import io.spg99.catalog.record.AuditRows.Write;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.apache.pekko.Done;
import org.junit.jupiter.api.Test;

/** The queue over a table whose writes end when the test says so. */
class AuditQueueTest {

    private record Begun(List<Write> writes, CompletableFuture<Done> result) {}

    private final Deque<Begun> begun = new ArrayDeque<>();
    private final Map<UUID, Write> table = new LinkedHashMap<>();
    private final MeterRegistry meters = new SimpleMeterRegistry();
    private Instant now = Instant.parse("2026-12-01T10:00:00Z");
    private final AuditQueue queue = new AuditQueue(this::begin, () -> now, meters);

    private CompletionStage<Done> begin(List<Write> writes) {
        begun.add(new Begun(writes, new CompletableFuture<>()));
        return begun.getLast().result();
    }

    private Begun commit() {
        Begun next = begun.remove();
        next.writes().forEach(write -> table.put(write.id(), write));
        return next;
    }

    private void storeAll() {
        for (queue.flush(); !begun.isEmpty(); queue.flush()) {
            commit().result().complete(Done.getInstance());
        }
    }

    private static AuditEntry entry(Optional<String> key, String result, int address) {
        Optional<String> none = Optional.empty();
        return new AuditEntry(
                KeyScope.GLOBAL,
                key.isEmpty(),
                none,
                none,
                new AuditEntry.Body(
                        key,
                        key,
                        "api",
                        Optional.of("2001:db8::" + address),
                        none,
                        "createTenant",
                        none,
                        none,
                        List.of(),
                        List.of(),
                        result,
                        200,
                        none,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty()),
                List.of());
    }

    private static AuditEntry change(int address) {
        return entry(Optional.of("deploy"), AuditEntry.OK, address);
    }

    private static AuditEntry stranger(int address) {
        return entry(Optional.empty(), AuditEntry.REFUSED, address);
    }

    private List<Long> counts() {
        return table.values().stream().map(Write::count).toList();
    }

    private long lost() {
        return (long) meters.get("spg99.audit.lost").counter().count();
    }

    @Test
    void givenEqualRequests_thenChangesHaveTheirOwnEntriesAndOthersShareOneEachMinute() {
        CompletableFuture<Done> first = queue.add(change(1), true).toCompletableFuture();
        queue.add(change(1), true);
        queue.add(change(1), true);
        assertFalse(first.isDone(), "the response waits for its entry");
        storeAll();
        assertTrue(first.isDone());
        now = now.plusSeconds(60);
        queue.add(change(1), true);
        queue.add(change(2), false);
        queue.add(change(2), false);
        storeAll();
        assertEquals(List.of(3L, 1L, 1L, 1L), counts());
    }

    @Test
    void givenAFloodOfStrangers_thenItIsCountedInAFewEntriesAndAKeysRefusalKeepsItsDetails() {
        IntStream.range(0, 5000).forEach(address -> queue.add(stranger(address), false));
        AuditEntry refused = entry(Optional.of("deploy"), AuditEntry.REFUSED, 7);
        queue.add(refused, false);
        storeAll();
        assertEquals(AuditQueue.DETAILED_REFUSALS + 2, table.size());
        assertEquals(5001, counts().stream().mapToLong(Long::longValue).sum());
        assertTrue(table.values().stream().anyMatch(write -> write.entry().equals(refused)));
        assertEquals(0, lost());
    }

    @Test
    void givenNoCatalog_thenEntriesWaitUpToTheLimitAndAreStoredOnceAndInOrder() {
        queue.add(change(0), false);
        // The commit succeeded, but its answer was lost.
        commit().result().completeExceptionally(new IllegalStateException("the connection was lost"));
        for (int i = 1; i < AuditQueue.CAPACITY + 5; i++) {
            assertTrue(queue.add(change(i), false).toCompletableFuture().isDone(), "no response waits");
            if (i == AuditQueue.CAPACITY_FOR_ANONYMOUS) {
                queue.add(stranger(i), false);
                assertEquals(1, lost(), "strangers leave room for changes");
            }
        }
        assertEquals(6, lost());
        assertEquals(
                AuditQueue.CAPACITY, meters.get("spg99.audit.waiting").gauge().value());
        storeAll();
        assertEquals(
                IntStream.range(0, AuditQueue.CAPACITY)
                        .mapToObj(AuditQueueTest::change)
                        .toList(),
                table.values().stream().map(Write::entry).toList());
        assertEquals(0, queue.length());
    }
}
