package io.spg99.server.cli;

/** A command of {@code ./spg99} that another jar provides as a service, such as the benchmarks. */
public interface Subcommand extends Runnable {}
