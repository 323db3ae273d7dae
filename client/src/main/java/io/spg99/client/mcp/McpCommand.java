package io.spg99.client.mcp;

import io.spg99.client.api.Api;
import io.spg99.client.api.Server;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.command.SignIn;
import io.spg99.client.io.Failure;
import io.spg99.client.io.ShellCaller;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/** {@code spg99 mcp}. This class must not use the SDK, because only that command has it on the class path. */
public final class McpCommand {

    private McpCommand() {}

    public static Command command() {
        return Command.of(
                        "mcp",
                        "",
                        "Serve the Model Context Protocol to a coding agent; read-only by default.",
                        McpCommand::serve)
                .option("--allow-branches", "Let the agent create branches, and change only those.")
                .option("--allow-writes", "Also let the agent apply migrations and change any database.")
                .examples("", "--allow-branches --profile staging");
    }

    private static void serve(Call call) throws IOException {
        if (call.has("--output")) {
            throw Failure.wrongCall("--output does not apply to mcp, which always writes JSON-RPC messages");
        }
        AgentAccess access = call.has("--allow-writes")
                ? AgentAccess.WRITES
                : call.has("--allow-branches") ? AgentAccess.BRANCHES : AgentAccess.READ_ONLY;
        ShellCaller caller = call.caller();
        if (caller.terminal().isPresent()) {
            caller.say("Waiting for an MCP client on standard input. Add this command to your agent's MCP servers.");
        }
        ToolServer.serve(calls(call), access, caller.in(), caller.out());
    }

    /**
     * Each request finds the server again, because an agent often starts before the platform, and outlives it. A job
     * keeps its key until that is refused, because sign-ins have a rate limit.
     */
    public static ApiCalls calls(Call call) {
        AtomicReference<Optional<Server>> signedIn = new AtomicReference<>(Optional.empty());
        return (method, path, body) -> {
            try {
                Optional<Server> kept = signedIn.get();
                Api api = new Api(kept.orElseGet(() -> find(call, signedIn)), call.command());
                Api.Answer answer = api.send(method, path, body);
                if (kept.isPresent() && answer.status() == HttpURLConnection.HTTP_UNAUTHORIZED) {
                    api = new Api(find(call, signedIn), call.command());
                    answer = api.send(method, path, body);
                }
                if (!answer.good()) {
                    throw api.failure(path, answer);
                }
                return answer.text();
            } catch (Failure e) {
                boolean outcomeUnknown = e.isTemporary() && !method.equals("GET");
                throw new ToolFailure(e.getMessage()
                        + (outcomeUnknown ? "; before you repeat a change, check whether it was made" : ""));
            }
        };
    }

    private static Server find(Call call, AtomicReference<Optional<Server>> signedIn) {
        Server server = SignIn.server(call);
        if (SignIn.grantOfJob(call).isPresent()) {
            signedIn.set(Optional.of(server));
        }
        return server;
    }
}
