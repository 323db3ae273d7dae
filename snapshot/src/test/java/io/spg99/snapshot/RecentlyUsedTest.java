package io.spg99.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Optional;
import org.junit.jupiter.api.Test;

class RecentlyUsedTest {

    private long now;
    private final RecentlyUsed<String, Integer> cache = new RecentlyUsed<>(10, weight -> weight, () -> now);

    @Test
    void givenAFullCache_whenAnEntryIsAdded_thenTheLeastRecentlyUsedOneIsDropped() {
        cache.putIfAbsent("first", 4);
        cache.putIfAbsent("second", 5);
        assertEquals(Optional.of(4), cache.get("first"));
        cache.putIfAbsent("too heavy", 11);
        cache.putIfAbsent("third", 2);

        assertEquals(Optional.empty(), cache.get("second"));
        assertEquals(6, cache.weight());
    }

    @Test
    void givenAnEntryThatNobodyUses_whenAnotherIsAddedMuchLater_thenItIsDropped() {
        cache.putIfAbsent("used", 1);
        cache.putIfAbsent("unused", 2);
        now += RecentlyUsed.UNUSED_LIMIT.toNanos();
        assertEquals(Optional.of(1), cache.get("used"));
        now++;
        cache.putIfAbsent("new", 4);

        assertEquals(Optional.empty(), cache.get("unused"));
        assertEquals(5, cache.weight());
    }
}
