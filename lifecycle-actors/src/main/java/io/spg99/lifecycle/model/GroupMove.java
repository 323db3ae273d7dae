package io.spg99.lifecycle.model;

import io.spg99.postgres.wal.SafekeeperGroup;

/**
 * A move of a database from one Safekeeper group to another.
 *
 * @param lost an operator has declared {@code from} lost: if it does not answer, the database continues with what
 *     object storage has
 */
public record GroupMove(SafekeeperGroup from, SafekeeperGroup to, boolean lost) {}
