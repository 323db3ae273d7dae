package io.spg99.control.cluster;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** Port: makes another machine a node of this platform. The caller has checked that it may become one. */
public interface NodeAdmission {

    /** Returns the names of the roles that a node can have. */
    Set<String> roles();

    /** Returns the URLs at which other machines reach this API. There is at least one. */
    List<String> urls();

    /** Returns the SHA-256 of the CA's certificate, in hexadecimal digits. */
    String fingerprint();

    /** Returns the certificates of the CAs that the platform trusts now, in PEM, or empty if they never change. */
    default Optional<String> trustedCas() {
        return Optional.empty();
    }

    /**
     * Checks a token that the platform has not issued, such as that of a pod. It can be used again.
     *
     * @return empty for a one-time token; otherwise why it does not admit these roles, if it does not
     */
    default Optional<CompletionStage<Optional<String>>> checkForeign(String token, Set<String> roles) {
        return Optional.empty();
    }

    /** @return fails with {@link UnusableRequest} if a signing request is missing, superfluous or damaged */
    CompletionStage<Papers> admit(Applicant applicant);

    /**
     * @param hosts the names at which others reach the node
     * @param requests PKCS#10 in PEM, by the name of the identity
     */
    record Applicant(Set<String> roles, List<String> hosts, Map<String, String> requests) {
        public Applicant {
            roles = Set.copyOf(roles);
            hosts = List.copyOf(hosts);
            requests = Map.copyOf(requests);
        }
    }

    /**
     * All that a node needs to take part.
     *
     * @param certificates in PEM, by name as in the request
     * @param systemTimeline the timeline of the system database
     * @param control present only for a node with the role control
     * @param recovery how often the platform was recovered from its bucket
     */
    record Papers(
            String caCertificate,
            Map<String, String> certificates,
            String systemTimeline,
            Optional<Keys> control,
            int recovery) {}

    /**
     * The platform's own secrets, which only a control node gets.
     *
     * @param caKey     in PEM
     * @param masterKey as the node stores it
     */
    record Keys(String caKey, String masterKey, String apiKey) {
        @Override
        public String toString() {
            return "Keys[]";
        }
    }

    /** Says that a signing request cannot be used. The message goes to the user. */
    final class UnusableRequest extends RuntimeException {
        public UnusableRequest(String message) {
            super(message);
        }
    }
}
