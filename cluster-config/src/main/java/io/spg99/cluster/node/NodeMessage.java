package io.spg99.cluster.node;

/** Marks the messages that nodes exchange as Jackson CBOR, also with the previous release. None of them is stored. */
public interface NodeMessage {}
