package io.spg99.lifecycle.model;

/**
 * Something other than rows that an operation takes from a database.
 *
 * @param kind {@code slot}, {@code subscription}, {@code login}, {@code unlogged_table}, {@code role}, {@code jobs}, or
 *     that of a {@code BuildEffect}
 * @param message a sentence that says what happens, and what to do
 */
public record Loss(String kind, String name, String message) {}
