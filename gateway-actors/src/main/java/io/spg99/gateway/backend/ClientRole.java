package io.spg99.gateway.backend;

import io.spg99.gateway.login.LoginRequest;
import io.spg99.gateway.login.PoolMode;
import io.spg99.gateway.login.TenantDirectory;

/**
 * The role that a client has logged in as, and how the pools treat it.
 *
 * @param owner         the database's owner
 * @param pooled        whether its sessions may share server connections
 * @param leavesReserve whether it must leave some server connections to other roles; see {@link ConnectionCounts}
 * @param keepsPasswords see {@link LoginRequest#onlyPrefersReplica}; a read-only login must not get such a connection
 */
public record ClientRole(String name, String owner, boolean pooled, boolean leavesReserve, boolean keepsPasswords) {

    public static ClientRole of(
            TenantDirectory.Tenant tenant, TenantDirectory.Database database, boolean keepsPasswords) {
        boolean poolsRoles = database.rolePoolMode() == PoolMode.TRANSACTION;
        return new ClientRole(
                tenant.pgUser(),
                tenant.owner(),
                poolsRoles || tenant.isOwner(),
                poolsRoles && database.hasOtherLogins(),
                keepsPasswords);
    }

    public boolean isOwner() {
        return name.equals(owner);
    }

    /**
     * Names the queue that its sessions wait in, and the share that its connections count towards. Roles that are not
     * pooled use the owner's, so such a database serves all its clients in the order of their arrival.
     */
    String group() {
        return pooled ? name : owner;
    }

    /** Whether the server connections of both have the same rights. */
    public boolean logsInLike(ClientRole other) {
        return name.equals(other.name) && keepsPasswords == other.keepsPasswords;
    }

    boolean sharesWith(ClientRole other) {
        return group().equals(other.group());
    }
}
