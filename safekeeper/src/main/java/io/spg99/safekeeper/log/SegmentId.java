package io.spg99.safekeeper.log;

/** A WAL segment file: segment number {@code number} as written by {@code generation}. */
public record SegmentId(int generation, long number) {}
