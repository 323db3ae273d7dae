package io.spg99.control.rule;

/** Names a database. An API key may use IDs in place of both names. */
public record DatabaseTarget(String tenant, String database) {}
