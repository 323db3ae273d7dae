package io.spg99.catalog.access;

import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** Stores the one-time tokens with which other machines join as nodes. */
public interface NodeTokens {

    /** Says whether a token admits a node with certain roles. */
    sealed interface Verdict {

        record Good() implements Verdict {}

        record Unknown() implements Verdict {}

        record Used(Instant at) implements Verdict {}

        record Expired(Instant at) implements Verdict {}

        /** @param allowed the roles that the token allows */
        record OtherRoles(Set<String> allowed) implements Verdict {}
    }

    /**
     * Describes a token.
     *
     * @param roles  those that a node may have with this token; an empty set allows all
     * @param usedAt empty until the token is used
     * @param keyId  the API key that created it; the token ends when that key is revoked
     */
    record Terms(Set<String> roles, Instant expiresAt, Optional<Instant> usedAt, Optional<String> keyId) {

        public Terms {
            roles = Set.copyOf(roles);
        }

        Verdict verdict(Set<String> wanted, Instant now) {
            if (usedAt.isPresent()) {
                return new Verdict.Used(usedAt.get());
            }
            if (!expiresAt.isAfter(now)) {
                return new Verdict.Expired(expiresAt);
            }
            return roles.isEmpty() || roles.containsAll(wanted) ? new Verdict.Good() : new Verdict.OtherRoles(roles);
        }
    }

    CompletionStage<Done> add(String token, Terms terms);

    /** Checks a token without using it up. */
    CompletionStage<Verdict> check(String token, Set<String> roles);

    /** Uses a token up. Only one caller succeeds, however many come at once. */
    CompletionStage<Verdict> use(String token, Set<String> roles);
}
