package io.spg99.lifecycle.sql;

/** Who asks for what. */
public record SqlRequest(SqlLogin as, SqlWork work, SqlEgress egress) {}
