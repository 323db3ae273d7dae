package io.spg99.cluster.health;

/** Marks the messages that are sent between nodes, as Jackson CBOR. Nothing of them is stored. */
public interface HealthMessage {}
