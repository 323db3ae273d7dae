package io.spg99.operations.rotation;

/** Marker: serialized with Jackson CBOR. No such message is stored. */
public interface RotationMessage {}
