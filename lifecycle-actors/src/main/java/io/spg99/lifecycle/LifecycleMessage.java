package io.spg99.lifecycle;

/**
 * Marks a record that is serialized with Jackson CBOR. Its class name is part of the format, so do not rename or move
 * it.
 */
public interface LifecycleMessage {}
