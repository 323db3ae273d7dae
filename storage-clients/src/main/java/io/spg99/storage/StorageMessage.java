package io.spg99.storage;

/**
 * Marks a message that is serialized with Jackson CBOR. Its class name is part of the wire format, so a class that is
 * renamed or moved needs a line in {@code wire-names.properties}.
 */
public interface StorageMessage {}
