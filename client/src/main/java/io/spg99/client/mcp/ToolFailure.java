package io.spg99.client.mcp;

/** Ends a tool call with a message for the agent. The server continues. */
public final class ToolFailure extends RuntimeException {

    private static final long serialVersionUID = 1;

    public ToolFailure(String message) {
        super(message);
    }
}
