package io.spg99.compute.statement;

/**
 * The session that an order of {@link StatementInterrupts} has hit. Nothing else shows whose it was after its end.
 *
 * @param ended false if only its statement was cancelled
 */
public record InterruptedSession(String user, String application, boolean ended) {}
