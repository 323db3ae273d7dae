package io.spg99.client;

/** Describes the command that sends a request, so that the errors of {@link Api} can name its options. */
interface CallingCommand {

    String name();

    boolean has(String option);
}
