package io.spg99.lifecycle.model;

/**
 * What a branch is created from, or a database is restored from.
 *
 * @param keepPasswords the roles of another database keep their passwords; a database's own roles always do
 */
public record Copy(Source source, boolean keepPasswords) {}
