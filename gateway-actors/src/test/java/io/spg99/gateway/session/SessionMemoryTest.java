package io.spg99.gateway.session;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.gateway.session.SessionMemory.Budgets;
import io.spg99.gateway.session.SessionMemory.Use;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SessionMemoryTest {

    private static final int MIB = 1 << 20;

    private final Budgets gateway = new Budgets(new MemoryBudget(64 * MIB), new MemoryBudget(64 * MIB));

    private static void takeAll(SessionMemory session, Use use) {
        long bytes = 0;
        while (session.resize(use, bytes + 1_024)) {
            bytes += 1_024;
        }
    }

    @Test
    void givenDatabasesThatTakeAllTheyCan_thenAnotherOneStillFindsRoom_andAllIsGivenBack() {
        List<SessionMemory> sessions = new ArrayList<>();
        for (int database = 0; database < 4; database++) {
            Budgets share = gateway.share(64 * MIB);
            for (int i = 0; i < 50; i++) {
                sessions.add(new SessionMemory(share));
                takeAll(sessions.getLast(), Use.SQL_STATEMENTS);
                takeAll(sessions.getLast(), Use.STATEMENT_NAMES);
            }
        }
        sessions.add(new SessionMemory(gateway.share(64 * MIB)));

        assertTrue(sessions.getLast().resize(Use.SQL_STATEMENTS, MIB / 2));
        assertTrue(sessions.getLast().resize(Use.STATEMENT_NAMES, MIB / 2));
        assertTrue(gateway.optional().used() < 64 * MIB);
        sessions.forEach(SessionMemory::release);
        assertEquals(0, gateway.optional().used() + gateway.essential().used());
    }

    @Test
    void givenASessionThatTakesAllItCan_thenHalfOfItsDatabasesBudgetIsLeft() {
        Budgets database = gateway.share(8 * MIB);
        takeAll(new SessionMemory(database), Use.CHANNELS);
        assertEquals(4 * MIB, database.optional().used());
    }

    @Test
    void givenNoBudgetAtAll_thenASmallSessionWorks() {
        SessionMemory session = new SessionMemory(gateway.share(0));
        assertTrue(session.resize(Use.SETTINGS, SessionMemory.FREE_BYTES));
        assertFalse(session.resize(Use.SETTINGS, SessionMemory.FREE_BYTES + 1));
    }

    @Test
    void givenAStatementThatNoClientHas_whenOthersNeedTheRoom_thenItsTextIsDropped() {
        StatementCache cache = new StatementCache(gateway.optional());
        ServerStatement first = cache.acquire(new byte[300_000], Optional.of(""), 0);
        cache.release(first);
        assertSame(first, cache.acquire(new byte[300_000], Optional.of(""), 0));
        cache.release(first);

        cache.release(cache.acquire(new byte[300_001], Optional.empty(), 0));

        assertEquals(0, first.body().length);
        assertEquals(0, gateway.optional().used());
    }

    @Test
    void givenManyDifferentSettings_thenThePoolForgetsEarlierOnes() {
        SharedValues values = new SharedValues();
        SessionSettings first = values.only(SessionSettings.of(Map.of("a.b", "first")));
        assertSame(first, values.only(SessionSettings.of(Map.of("a.b", "first"))));

        for (int i = 0; i < BoundedCache.MAX_BYTES / 10_000; i++) {
            values.only(SessionSettings.of(Map.of("a.b", "x".repeat(10_000) + i)));
        }

        assertNotSame(first, values.only(SessionSettings.of(Map.of("a.b", "first"))));
    }
}
