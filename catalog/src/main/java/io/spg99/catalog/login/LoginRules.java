package io.spg99.catalog.login;

import io.spg99.compute.role.SharedRole.Way;
import io.spg99.gateway.login.AddressRanges;
import java.util.List;
import java.util.Optional;

/** Decides whether a role with a valid password is the one that a login to a database means. The methods are pure. */
final class LoginRules {

    enum Decision {
        ADMITTED,
        /** The database's own role has become a shared one, whose definition has the current password. */
        SHARED_SINCE,
        /** The database has a role of its own with that name. */
        HIDDEN,
        /** {@code postgres} only lists the role, which has no reason to log in there. */
        LACKS_CREATEDB,
        /** Its attributes or its groups would give it more rights in {@code postgres} than to create databases. */
        HAS_OTHER_RIGHTS,
        /** {@code postgres} allows a client address that the role's own databases refuse. */
        OTHER_ADDRESSES
    }

    sealed interface Candidate {}

    /** @param sharedSince whether the database has shared a role of this name */
    record OwnRole(boolean sharedSince) implements Candidate {}

    /**
     * @param hidden whether the database has a role of its own with this name
     * @param visitor counts only for the way {@link Way#LISTED}
     */
    record Shared(Way way, boolean hidden, Visitor visitor) implements Candidate {}

    /**
     * Tools log in to {@code postgres} to create a database. A role that it only lists may do that too, if it gains
     * nothing else by it.
     *
     * @param ofFirst the addresses that the role's first database allows; empty after the purge of that database
     * @param ofAll those of each database that has the role
     */
    record Visitor(
            boolean createsDatabases,
            boolean createsRoles,
            boolean isMember,
            AddressRanges ofPostgres,
            Optional<AddressRanges> ofFirst,
            List<AddressRanges> ofAll) {}

    private LoginRules() {}

    static Decision decide(Candidate candidate) {
        return switch (candidate) {
            case OwnRole own -> own.sharedSince() ? Decision.SHARED_SINCE : Decision.ADMITTED;
            case Shared shared ->
                switch (shared.way()) {
                    case FIRST -> Decision.ADMITTED;
                    case RECEIVED, EVERYWHERE -> shared.hidden() ? Decision.HIDDEN : Decision.ADMITTED;
                    case LISTED -> shared.hidden() ? Decision.HIDDEN : visit(shared.visitor());
                };
        };
    }

    private static Decision visit(Visitor role) {
        if (!role.createsDatabases()) {
            return Decision.LACKS_CREATEDB;
        }
        if (role.createsRoles() || role.isMember()) {
            return Decision.HAS_OTHER_RIGHTS;
        }
        List<AddressRanges> limits = role.ofFirst().map(List::of).orElse(role.ofAll());
        return !limits.isEmpty() && limits.stream().allMatch(limit -> limit.allowsAllOf(role.ofPostgres()))
                ? Decision.ADMITTED
                : Decision.OTHER_ADDRESSES;
    }
}
