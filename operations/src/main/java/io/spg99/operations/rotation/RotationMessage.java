package io.spg99.operations.rotation;

/** Marks the messages of a rotation, which are sent as Jackson CBOR. None of them is stored. */
public interface RotationMessage {}
