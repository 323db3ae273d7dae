package io.spg99.server.compute;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.postgres.LogNames;
import io.spg99.server.compute.DrainCheck.Facts;
import io.spg99.server.compute.DrainCheck.Result;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** When the drain of a node has finished, and what it says if it cannot. */
class DrainCheckTest {

    private static final Facts EMPTY = new Facts(Set.of(), true, Set.of(), Set.of());
    private static final Facts BUSY = new Facts(Set.of("db_1"), true, Set.of(), Set.of());
    private static final Facts OWN_BUILD = new Facts(Set.of(), true, Set.of("17-lz4"), Set.of());

    private final List<CompletableFuture<Set<String>>> queries = new ArrayList<>();
    private final DrainCheck check = new DrainCheck(
            () -> {
                queries.add(new CompletableFuture<>());
                return queries.getLast();
            },
            Duration.ofMinutes(1),
            Instant.EPOCH);

    private Result at(int second, Facts facts) {
        return check.check(facts, Instant.ofEpochSecond(second));
    }

    private static void assertBlocked(String words, Result result) {
        assertFalse(result.finished());
        assertTrue(result.obstacle().orElse("").contains(words), result::toString);
    }

    @Test
    void givenDatabasesThatMove_thenTheDrainFinishesWithoutTheCatalog() {
        assertEquals(Result.PROCEEDING, at(0, BUSY));
        assertEquals(Result.FINISHED, at(1, EMPTY));
        assertEquals(List.of(), queries);
    }

    @Test
    void givenASleepingDatabaseWhoseBuildIsOnlyHere_thenTheDrainSaysSoUntilThatHasChanged() {
        assertEquals(Result.PROCEEDING, at(0, OWN_BUILD));
        queries.getLast().complete(Set.of("bundled", "17-lz4"));
        assertBlocked("build 17-lz4", at(1, OWN_BUILD));

        assertBlocked("build 17-lz4", at(10, OWN_BUILD));
        queries.getLast().complete(Set.of("bundled"));
        assertEquals(Result.FINISHED, at(11, OWN_BUILD));
        assertEquals(2, queries.size());
    }

    @Test
    void givenABuildThatIsOnlyHere_whenTheCatalogFails_thenTheDrainDoesNotFinish() {
        at(0, OWN_BUILD);
        queries.getLast().completeExceptionally(new IllegalStateException("no catalog"));
        assertBlocked("the catalog does not say", at(1, OWN_BUILD));
    }

    @Test
    void givenADatabaseThatStays_thenItIsNamedOnceItHasHadItsTimeWithAnotherNode() {
        assertBlocked("no other compute node", at(100, new Facts(Set.of("db_1"), false, Set.of(), Set.of())));
        assertEquals(Result.PROCEEDING, at(189, BUSY));
        assertBlocked("db_1", at(190, BUSY));
    }

    @Test
    void aDrainWithoutRoomElsewhereSaysSoAtOnceAndNamesADatabase() {
        LogNames.put("db_full", "acme", "shop");
        assertBlocked(
                "has memory for its databases, for example acme/shop",
                at(1, new Facts(Set.of("db_full"), true, Set.of(), Set.of("db_full"))));
    }
}
