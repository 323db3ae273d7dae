package io.spg99.lifecycle.operation;

/** Names a database. An API key may use IDs in place of both names. */
public record Target(String tenant, String database) {}
