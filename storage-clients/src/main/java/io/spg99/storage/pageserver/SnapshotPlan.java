package io.spg99.storage.pageserver;

/**
 * Tells a writer which checkpoint its Pageserver will use.
 *
 * @param gap     the next snapshot needs a checkpoint at least this many bytes of WAL after the newest snapshot
 * @param costly  snapshots store the same blocks again and again, so the gap is longer than usual until it is old
 * @param running a snapshot is being made, so the next one cannot begin yet
 */
public record SnapshotPlan(long gap, boolean costly, boolean running) {}
