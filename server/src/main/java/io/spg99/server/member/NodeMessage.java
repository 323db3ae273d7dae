package io.spg99.server.member;

/** Marks the messages that nodes exchange as Jackson CBOR, also with the previous release. None of them is stored. */
public interface NodeMessage {}
