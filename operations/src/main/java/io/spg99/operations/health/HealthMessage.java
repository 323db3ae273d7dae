package io.spg99.operations.health;

/** Marks the messages that are sent between nodes, as Jackson CBOR. Nothing of them is stored. */
public interface HealthMessage {}
