package io.spg99.control.sql.runner;

/** A request for SQL, with its login and its statements. */
public record SqlRequest(SqlLogin as, SqlWork work, SqlEgress egress) {}
