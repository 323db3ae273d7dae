package io.spg99.client.api;

/** Describes the command that sends a request, so that the errors of {@link Api} can name its options. */
public interface CallingCommand {

    String name();

    boolean has(String option);
}
