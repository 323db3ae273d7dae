package io.spg99.control.cluster;

import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Port: replaces the master key or the CA on all nodes. Each call gets as far as it can at once, and a repeated call
 * continues from there. A stage fails with {@link Refused} if repeating it would not help. Keys are named by their
 * fingerprints.
 */
public interface KeyRotation {

    CompletionStage<Status> status();

    /** @param replaces the key to replace, so that a repeated call starts no second rotation; empty for the current */
    CompletionStage<Status> rotateMasterKey(Optional<String> replaces);

    CompletionStage<Status> rotateCa(CaStep step);

    enum CaStep {
        BEGIN,
        SWITCH,
        FINISH;

        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** @param waitingFor empty if the requested step is complete */
    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    record Status(Key masterKey, Key ca, @Nullable String nextCaStep, List<NodeKeys> nodes, List<Wait> waitingFor) {}

    /** @param newFingerprint null unless a rotation is in progress */
    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    record Key(String fingerprint, @Nullable String newFingerprint) {}

    /**
     * The lists are empty for a node that did not answer.
     *
     * @param issuers the CAs that have issued the node's certificates
     */
    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    record NodeKeys(String name, List<String> masterKeys, List<String> trustedCas, List<String> issuers) {}

    /** @param reason a sentence that begins with the node's name */
    record Wait(String node, String reason) {}

    /** A refusal, whose message goes to the user. */
    final class Refused extends RuntimeException {
        public Refused(String message) {
            super(message);
        }
    }
}
