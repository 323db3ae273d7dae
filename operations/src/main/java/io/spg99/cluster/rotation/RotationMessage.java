package io.spg99.cluster.rotation;

/** Marker: serialized with Jackson CBOR. No such message is stored. */
public interface RotationMessage {}
