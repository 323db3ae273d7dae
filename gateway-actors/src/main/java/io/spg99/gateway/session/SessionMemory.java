package io.spg99.gateway.session;

import java.util.EnumMap;
import java.util.Map;

/**
 * The memory that the Gateway keeps for one session, by use. The first bytes of each use are not counted, so an
 * ordinary session does not touch the shared budgets, and works even when they are exhausted.
 */
public final class SessionMemory {

    /** Roughly the heap that one entry of a map takes beyond its characters. */
    static final int ENTRY_BYTES = 160;

    /**
     * The two budgets of a Gateway, or the shares that a database has of them.
     *
     * @param optional  for what a session can do without, usually by staying on its server connection
     * @param essential for what a session cannot do without, so that its request is refused
     */
    public record Budgets(MemoryBudget optional, MemoryBudget essential) {

        /** Three eighths of the heap together. The rest is for the other work of a node. */
        public static Budgets ofHeap(long heapBytes) {
            return new Budgets(new MemoryBudget(heapBytes / 8), new MemoryBudget(heapBytes / 4));
        }

        public Budgets share(long maxOptionalBytes) {
            return new Budgets(optional.share(maxOptionalBytes), essential.share());
        }
    }

    public enum Use {
        SETTINGS,
        SQL_STATEMENTS,
        CHANNELS,
        SEQUENCES,
        UNNAMED_STATEMENT,
        /** A large Parse that has arrived in part. */
        PARTIAL_PARSE,
        /** The defaults of the role and the database, by which a session notices that they have changed. */
        DEFAULTS,
        STARTUP_PARAMETERS,
        STATEMENT_NAMES;

        private boolean essential() {
            return this == STARTUP_PARAMETERS || this == STATEMENT_NAMES;
        }
    }

    /** This many bytes of each use are not counted. */
    static final int FREE_BYTES = 4_096;

    private final Budgets budgets;
    private final Map<Use, Long> reserved = new EnumMap<>(Use.class);

    public SessionMemory(Budgets database) {
        budgets = new Budgets(database.optional().share(), database.essential().share());
    }

    /**
     * Says how many bytes the use needs from now on.
     *
     * @return false, having changed nothing, if there is no room for them
     */
    public boolean resize(Use use, long bytes) {
        long counted = Math.max(0, bytes - FREE_BYTES);
        long more = counted - reserved.getOrDefault(use, 0L);
        MemoryBudget budget = use.essential() ? budgets.essential() : budgets.optional();
        if (more > 0 && !budget.reserve(more)) {
            return false;
        }
        if (more < 0) {
            budget.release(-more);
        }
        reserved.put(use, counted);
        return true;
    }

    /** The session has ended. */
    public void release() {
        for (Use use : Use.values()) {
            resize(use, 0);
        }
    }
}
