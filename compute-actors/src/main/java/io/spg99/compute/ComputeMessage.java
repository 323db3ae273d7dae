package io.spg99.compute;

/** Marks a message that is serialized with Jackson CBOR. It is only sent between nodes, and never stored. */
public interface ComputeMessage {}
