package io.spg99.compute.slot;

import java.util.Optional;
import java.util.stream.Stream;

/** The work that a session asks of the agent with a line in the server's log. A superfluous request does no harm. */
public enum SlotRequest {
    STORE("slots have changed"),
    FETCH_WAL("a slot needs older WAL");

    private final String ending;

    SlotRequest(String message) {
        this.ending = SlotLibrary.NAME + ": " + message;
    }

    public static Optional<SlotRequest> in(String line) {
        return Stream.of(values())
                .filter(request -> line.endsWith(request.ending))
                .findAny();
    }
}
