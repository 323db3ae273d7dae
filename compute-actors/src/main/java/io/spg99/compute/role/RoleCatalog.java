package io.spg99.compute.role;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** Port: the catalog's shared roles. They are the truth, and each server has a copy of those that it shares. */
public interface RoleCatalog {

    /**
     * @param keepsOwn whether the catalog keeps the database's own roles too
     * @param isolated whether it is a branch with a password of its own, which shares nothing
     * @param version changes with each change of its shared roles; it is empty if there are none
     * @param newOwner the ID of the role that is to own a new database
     */
    record Status(
            SharingLevel sharing,
            boolean keepsOwn,
            boolean isolated,
            String version,
            String appliedVersion,
            String appliedTimeline,
            Optional<String> newOwner,
            boolean hasOutdatedLogins) {

        boolean isOutdatedOn(String timeline) {
            return !version.equals(appliedVersion)
                    || newOwner.isPresent()
                    || hasOutdatedLogins
                    || (!version.isEmpty() && !timeline.equals(appliedTimeline));
        }
    }

    /** @param roles they have different names, and are at least as new as the status */
    record Wanted(Status status, List<SharedRole> roles, List<OutdatedLogin> outdated) {}

    /**
     * A password that one of the server's own roles may still have, although its login has changed or ended.
     *
     * @param present the role's present verifier; empty if it must not log in
     * @param validUntil the end of that one, in seconds since 1970
     */
    record OutdatedLogin(long id, String role, String verifier, Optional<String> present, Optional<Long> validUntil) {

        @Override
        public String toString() {
            return "OutdatedLogin[role=" + role + "]";
        }
    }

    record Change(String id, RoleDefinition before, RoleDefinition after) {}

    /**
     * What the sessions of a database have done to shared roles.
     *
     * @param added the roles that it begins to share, by their new IDs
     * @param dropped the IDs of roles that end in all databases
     * @param left the IDs of roles that this database no longer shares
     */
    record Changes(Map<String, RoleDefinition> added, List<Change> changed, List<String> dropped, List<String> left) {

        boolean isEmpty() {
            return added.isEmpty() && changed.isEmpty() && dropped.isEmpty() && left.isEmpty();
        }
    }

    /**
     * What a server has after it has applied a version.
     *
     * @param hidden the names of shared roles that it lacks, because a role of its own has the name
     * @param owner the ID of the database's owner, if that is a shared role
     * @param own its own roles by their OIDs, and by their IDs the shared ones that are members of those
     * @param unsharedOwner the name of the database's owner, unless that is a shared role or the tenant's user
     */
    record Applied(
            String timeline,
            String version,
            List<String> hidden,
            Optional<String> owner,
            Map<String, RoleDefinition> own,
            Optional<String> unsharedOwner) {}

    /** Leaves out the databases that the catalog does not have. */
    CompletionStage<Map<String, Status>> status(Collection<String> databaseIds);

    CompletionStage<Optional<Wanted>> wanted(String databaseId);

    /** Returns those of the IDs that the catalog has, also as dropped roles. */
    CompletionStage<Set<String>> known(Collection<String> roleIds);

    CompletionStage<?> change(String databaseId, Changes changes);

    CompletionStage<?> applied(String databaseId, Applied applied);

    /** Records that the server has none of the outdated logins with these IDs any more. */
    CompletionStage<?> replaced(String databaseId, Collection<Long> outdatedLogins);

    /** Completes when the tenant's awake databases have applied what the catalog has, or have had their time. */
    CompletionStage<?> announce(String tenantUser);
}
