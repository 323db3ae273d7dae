package io.spg99.control.sql.runner;

/** Who asks for what. */
public record SqlRequest(SqlLogin as, SqlWork work, SqlEgress egress) {}
