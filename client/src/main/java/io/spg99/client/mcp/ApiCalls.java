package io.spg99.client.mcp;

/** Port: the HTTP API, with the user's key. Several threads call it at once. */
@FunctionalInterface
public interface ApiCalls {

    /**
     * Returns the body of the response. Blocks.
     *
     * @param body empty for a request without one
     * @throws ToolFailure if the API refuses the request or cannot be reached
     */
    String send(String method, String path, String body);
}
