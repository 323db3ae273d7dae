package io.spg99.compute.generation;

import io.spg99.storage.safekeeper.WriterAddress;
import java.util.Optional;

/**
 * Passes changes of a server's login roles on to the Gateways. A round reads the logins, sends them to the generation's
 * owner, waits for its acknowledgement, and then releases the sessions that made the changes. The next round does not
 * begin before that acknowledgement.
 */
final class LoginSync {

    private final GenerationContext context;
    private final GenerationSpec spec;
    private final ComputeNode node;
    private final GenerationServer server;

    /** Whether logins have changed since the last round began. */
    private boolean changed;

    /** The logins that were sent to the owner, until it confirms that the Gateways know them. */
    private Optional<AgentQueries.Logins> unacknowledged = Optional.empty();

    LoginSync(GenerationContext context, GenerationServer server) {
        this.context = context;
        this.spec = context.spec();
        this.node = context.node();
        this.server = server;
    }

    /** Begins a round now, or after the current one. */
    void sync() {
        changed = true;
        if (context.canStart(Step.READ_LOGINS) && unacknowledged.isEmpty()) {
            changed = false;
            WriterAddress address = server.address();
            context.steps()
                    .start(
                            Step.READ_LOGINS,
                            () -> new StepResult.LoginsRead(node.queries().repairAndReadLogins(spec, address)));
        }
    }

    void onRead(AgentQueries.Logins logins) {
        if (!context.isEnding()) {
            unacknowledged = Optional.of(logins);
            context.owner().tell(new GenerationEvent.Logins(spec.generation(), logins.all()));
        }
    }

    void onAcknowledged() {
        Optional<AgentQueries.Logins> known = unacknowledged;
        unacknowledged = Optional.empty();
        if (context.isServing() && known.isPresent()) {
            context.steps()
                    .run(
                            Step.RELEASE_SESSIONS,
                            () -> OwnerLibrary.releaseSessions(known.get().waiting()));
            if (changed) {
                sync();
            }
        }
    }
}
