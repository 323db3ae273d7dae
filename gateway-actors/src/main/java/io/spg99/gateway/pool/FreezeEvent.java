package io.spg99.gateway.pool;

/**
 * The outcome of a freeze. The actor that asked for the freeze gets one of these, unless it resumes first or the writer
 * is gone.
 */
public sealed interface FreezeEvent {

    /** The safe window: no transaction runs, no session is pinned, and none begins until {@link PoolsCommand.Resume}. */
    record Drained(int generation) implements FreezeEvent {}

    /** The limit has passed, and transactions continue. The counts are the last reported obstacles. */
    record Thawed(int generation, int running, int pinned) implements FreezeEvent {}
}
