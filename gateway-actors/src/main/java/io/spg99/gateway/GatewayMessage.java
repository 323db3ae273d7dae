package io.spg99.gateway;

/**
 * Marks a record that is serialized with Jackson CBOR. Its class name is part of the format, so do not rename or move
 * it.
 */
public interface GatewayMessage {}
