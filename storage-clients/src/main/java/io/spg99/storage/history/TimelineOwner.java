package io.spg99.storage.history;

/** The database that a timeline belongs to. The seal gives the database in PostgreSQL this {@code name}. */
public record TimelineOwner(String databaseId, String tenant, String name) {}
