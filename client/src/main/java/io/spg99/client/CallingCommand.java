package io.spg99.client;

/** What {@link Api} knows about the command that sends a request. Its errors name that command's options. */
interface CallingCommand {

    String name();

    boolean has(String option);
}
