package io.spg99.gateway.frontend;

import io.spg99.gateway.backend.ClientRole;
import io.spg99.gateway.backend.ServerLogin;
import io.spg99.gateway.session.CarriedSession;
import io.spg99.gateway.session.LoginReport;
import io.spg99.gateway.session.SessionMemory;
import io.spg99.pgwire.SqlError;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Gives a pooled session what a login of its own would give it. The session gets the role and the defaults as they are
 * when it begins, and keeps them on server connections that have logged in at other times.
 */
final class SessionLogin {

    private final ClientRole role;
    private final CarriedSession carried;
    private final SessionMemory memory;
    private final long beganNanos = System.nanoTime();

    private OptionalLong roleId = OptionalLong.empty();
    /** The login of the last server connection that the session has used. */
    private Optional<LoginReport> last = Optional.empty();

    private boolean admitted;

    SessionLogin(ClientRole role, CarriedSession carried, SessionMemory memory) {
        this.role = role;
        this.carried = carried;
        this.memory = memory;
    }

    OptionalLong roleId() {
        return roleId;
    }

    /** Whether the session has used a server connection that reports its login. */
    boolean isReported() {
        return last.isPresent();
    }

    /** Whether a server has accepted the session. The cache can answer a login before that. */
    boolean isAdmitted() {
        return admitted;
    }

    void admit() {
        admitted = true;
    }

    /** The login was answered from the cache, which has this OID for the role. */
    void assume(OptionalLong cachedRoleId) {
        roleId = cachedRoleId;
    }

    /** The owner's open sessions ignore doubts, because they are needed to undo a REVOKE CONNECT. */
    boolean mustCheck(ServerLogin server) {
        if (server.report().isEmpty()) {
            return false;
        }
        boolean known = isLast(server.report().get()) || server.wasCurrentAt(beganNanos);
        return !known || (server.isDoubted() && !role.isOwner());
    }

    /** Whether the database has a login trigger that must still see this session. It ignores open ones. */
    boolean awaitsTriggers(ServerLogin server) {
        return last.isEmpty() && server.skippedTriggers();
    }

    private boolean isLast(LoginReport report) {
        return last.isPresent() && last.get().isSameAs(report);
    }

    /**
     * Prepares the session for a server connection with this login.
     *
     * @return false if the role's name has come to mean another role; the owner's always means the same tenant
     */
    boolean adopt(ServerLogin server) {
        LoginReport next = server.report().orElse(null);
        if (next == null || isLast(next)) {
            return true;
        }
        if (!role.isOwner() && roleId.orElse(next.roleId()) != next.roleId()) {
            return false;
        }
        if (last.isPresent()) {
            carried.keepDefaults(last.get().valuesLostWith(next));
        } else {
            carried.beginWith(server.triggered());
        }
        roleId = OptionalLong.of(next.roleId());
        last = Optional.of(memory.resize(SessionMemory.Use.DEFAULTS, next.bytes()) ? next : next.withoutDefaults());
        return true;
    }

    SqlError roleReplaced() {
        return new SqlError(
                "28000",
                "terminating connection because role \"" + role.name() + "\" was dropped or renamed",
                "Another role has this name. Connect again.");
    }
}
