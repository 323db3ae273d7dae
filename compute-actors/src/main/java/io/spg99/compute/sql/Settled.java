package io.spg99.compute.sql;

/**
 * A state of a database in which a stop has nothing to do: no transaction is running or prepared, the WAL has the exact
 * values of the sequences, no temporary table is left, and the managed configuration holds.
 *
 * <p>The state lasts for as long as no transaction ID is assigned. Every change of a row or a catalog takes one, and so
 * does the next value of a sequence whose exact value is in the WAL.
 *
 * @param nextXid the next transaction ID, with its epoch
 * @param logins the {@link LoginReader#version} of the logins
 * @param maintained whether no table needs maintenance either
 */
public record Settled(long nextXid, String logins, boolean maintained) {}
