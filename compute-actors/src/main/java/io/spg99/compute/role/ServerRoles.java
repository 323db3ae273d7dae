package io.spg99.compute.role;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.spg99.compute.role.RoleCatalog.Status;
import io.spg99.compute.role.RoleCatalog.Wanted;
import io.spg99.compute.role.SharedRoles.Request;
import io.spg99.compute.role.SharedRoles.Server;
import io.spg99.postgres.OsUser;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.agent.StoppedBackends;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The shared roles of one generation. It asks the catalog while PostgreSQL starts, so a wake without a change waits for
 * nothing. It is thread-safe, and comparisons run one after the other.
 */
public final class ServerRoles {

    private static final Logger LOG = LoggerFactory.getLogger(ServerRoles.class);

    /** After this time, a server that has never had a shared role starts without the catalog's answer. */
    private static final Duration START_LIMIT = Duration.ofSeconds(2);

    private static final Duration TURN_LIMIT = Duration.ofSeconds(10);
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(30);

    /** A session can keep a role locked for any time. */
    private static final String OPTIONS = "-c lock_timeout=1s";

    private static final String LOCK_NOT_AVAILABLE = "55P03";

    /** The catalog's answer at a start that had nothing to apply. It has no status if the catalog lacks the database. */
    public record Agreement(Optional<Status> status) {}

    private final Optional<RoleCatalog> catalog;
    private final Server server;
    private final OsUser user;
    private final ReentrantLock turn = new ReentrantLock();

    /** Completes when the libraries know how far the database shares roles. It never fails. */
    private volatile CompletableFuture<?> asked = CompletableFuture.completedFuture(true);

    /** Empty until the catalog has answered. */
    private volatile Optional<SharingLevel> sharing = Optional.empty();

    /** Whether the catalog may have something that the server lacks. Guarded by this, as the socket is. */
    private boolean outdated;

    /** Whether the catalog has not answered in time. A new role could then log in as a dropped one of its name. */
    private volatile boolean unanswered;

    /** Whether a comparison has found out which roles must be closed. It changes only within a turn. */
    private volatile boolean checked;

    private volatile boolean hasClosedRoles;

    /** Empty if the catalog has not answered at the start or had something to apply, and after any failure. */
    private volatile Optional<Agreement> agreement = Optional.of(new Agreement(Optional.empty()));

    /** Present from when the tenant's user exists. */
    private Optional<Path> socket = Optional.empty();

    ServerRoles(Optional<RoleCatalog> catalog, Server server, OsUser user) {
        this.catalog = catalog;
        this.server = server;
        this.user = user;
    }

    Server server() {
        return server;
    }

    boolean sharesNothing() {
        return sharing.equals(Optional.of(SharingLevel.NOTHING));
    }

    void ask(Executor blocking) {
        catalog.ifPresent(port -> asked = port.status(List.of(server.databaseId()))
                .toCompletableFuture()
                .orTimeout(START_LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                .handleAsync((found, failure) -> onAsked(Optional.ofNullable(found)), blocking));
    }

    private boolean onAsked(Optional<Map<String, Status>> answer) {
        unanswered = answer.isEmpty();
        Optional<Status> status = answer.map(all -> all.get(server.databaseId()));
        agreement = answer.map(any -> new Agreement(status))
                .filter(any -> status.filter(known -> known.isOutdatedOn(server.timeline()))
                        .isEmpty());
        try {
            tellLibraries(status.map(Status::sharing)
                    .orElse(answer.isPresent() ? SharingLevel.NOTHING : SharingLevel.REPORTS));
            status.ifPresent(this::learn);
        } catch (IOException e) {
            agreement = Optional.empty();
            LOG.info(
                    "cannot tell a server that it shares roles: database={} reason={}",
                    server.databaseId(),
                    e.toString());
        }
        return true;
    }

    /** Returns true if the server needs a comparison now. One that is still starting makes it by itself. */
    synchronized boolean learn(Status status) {
        outdated |= status.isOutdatedOn(server.timeline())
                || sharing.filter(known -> known != status.sharing()).isPresent();
        return outdated && socket.isPresent();
    }

    /** Whether the server can admit clients as it is. */
    public synchronized boolean isCurrent() {
        return asked.isDone() && !outdated && !unanswered;
    }

    /** If two generations have equal agreements, the catalog has changed nothing about the roles between their starts. */
    public Optional<Agreement> agreement() {
        return agreement.filter(any -> isCurrent());
    }

    /** Does what {@link #serve} does, if that needs no wait. Otherwise it returns false. */
    public synchronized boolean serveIfCurrent(Path accepting) {
        if (isCurrent()) {
            socket = Optional.of(accepting);
        }
        return socket.isPresent();
    }

    /**
     * Applies a newer version, and follows the catalog from now on. If the comparison fails, the server starts without
     * admitting the clients of shared roles. Blocks.
     */
    public void serve(Path accepting) throws IOException {
        RoleSync.await(asked);
        if (!serveIfCurrent(accepting)) {
            synchronized (this) {
                socket = Optional.of(accepting);
                unanswered = false;
            }
            if ((!isCurrent() || needsCatalog(accepting)) && !syncQuietly(Request.NONE)) {
                closeUnlessChecked(accepting);
            }
        }
    }

    private void closeUnlessChecked(Path accepting) throws IOException {
        takeTurn();
        try (Connection agent = AgentSession.open(accepting, AgentSession.DATABASE, OPTIONS, ANSWER_LIMIT)) {
            if (!checked) {
                ClosedRoles.closeUnchecked(agent, server.tenantUser());
            }
        } catch (SQLException e) {
            throw new IOException("cannot close the roles that may be outdated: SQLSTATE " + e.getSQLState(), e);
        } finally {
            turn.unlock();
        }
    }

    private boolean needsCatalog(Path accepting) {
        try (Connection agent = AgentSession.open(accepting, ANSWER_LIMIT)) {
            return ClosedRoles.hasUnchecked(agent, server.tenantUser());
        } catch (SQLException unknown) {
            return true;
        }
    }

    /** Returns true if the server agrees with the catalog now. Blocks. */
    boolean syncQuietly(Request request) {
        Optional<Path> accepting = socket();
        if (accepting.isEmpty()) {
            return false;
        }
        try (Connection agent = AgentSession.open(accepting.get(), AgentSession.DATABASE, OPTIONS, ANSWER_LIMIT)) {
            return sync(agent, request);
        } catch (IOException | SQLException e) {
            onFailure(e);
            return false;
        }
    }

    /**
     * Passes on what sessions have changed, and returns when the awake databases have it. Blocks.
     *
     * @param agent a session in the agent's database, which stays as it is
     * @throws IOException if the catalog lacks those changes
     */
    public void syncChanges(Connection agent, Path accepting) throws IOException, SQLException {
        if (catalog.isEmpty() || (sharesNothing() && !hasAnythingToCompare(agent))) {
            return;
        }
        try (Connection own = AgentSession.open(accepting, AgentSession.DATABASE, OPTIONS, ANSWER_LIMIT)) {
            sync(own, Request.NONE);
        }
    }

    private boolean hasAnythingToCompare(Connection agent) throws SQLException {
        return !LocalRoles.readMarks(agent).marks().isEmpty() || ClosedRoles.exist(agent) || hasOtherOwner(agent);
    }

    private boolean hasOtherOwner(Connection agent) throws SQLException {
        return LocalRoles.otherOwner(agent, server.tenantUser()).isPresent();
    }

    /** The lock that has stopped the first comparison usually belongs to a session that has ended with it. */
    private boolean sync(Connection agent, Request request) throws IOException, SQLException {
        return compare(agent, request) || (hasClosedRoles && compare(agent, request));
    }

    private boolean compare(Connection agent, Request request) throws IOException, SQLException {
        RoleCatalog port = catalog.orElseThrow();
        Optional<RoleSync> begun = Optional.empty();
        takeTurn();
        try {
            setOutdated(false);
            LocalRoles local = LocalRoles.readMarks(agent);
            Optional<Wanted> wanted = RoleSync.await(port.wanted(server.databaseId()));
            if (wanted.isEmpty()) {
                return true;
            }
            RoleSync sync = new RoleSync(port, server, agent, local, wanted.get());
            begun = Optional.of(sync);
            sync.renewLogins();
            sync.publish(request);
            // The catalog says the same once it has that owner's name.
            tellLibraries(
                    sync.sharing() == SharingLevel.NOTHING && hasOtherOwner(agent)
                            ? SharingLevel.REPORTS
                            : sync.sharing());
            return apply(agent, sync);
        } catch (IOException | SQLException e) {
            setOutdated(true);
            throw e;
        } finally {
            turn.unlock();
            // Two servers that each waited for the other within their turns would never finish.
            if (begun.filter(RoleSync::hasChangedCatalog).isPresent()) {
                RoleSync.await(port.announce(server.tenantUser()));
            }
        }
    }

    /** A role that stays locked must not delay the changes of other logins. The node tries again later. */
    private boolean apply(Connection agent, RoleSync sync) throws IOException, SQLException {
        Set<Long> toClose = sync.withTooManyRights();
        try {
            sync.apply();
            ClosedRoles.openAll(agent);
            hasClosedRoles = false;
            checked = true;
            return true;
        } catch (SQLException e) {
            setOutdated(true);
            onFailure(e);
            if (!agent.isClosed() && !agent.getAutoCommit()) {
                agent.rollback();
                agent.setAutoCommit(true);
            }
            ClosedRoles.closeOnly(agent, server.tenantUser(), toClose);
            hasClosedRoles = !toClose.isEmpty();
            checked = true;
            return false;
        } finally {
            if (sync.hasChangedLogins()) {
                // The catalog has the passwords of the database's own roles in another place. This file asks for all.
                user.writePrivate(server.pgdata().resolve("spg99_logins." + UUID.randomUUID()), new byte[0]);
                server.loginsChanged().run();
            }
        }
    }

    private void takeTurn() throws IOException {
        try {
            if (!turn.tryLock(TURN_LIMIT.toMillis(), TimeUnit.MILLISECONDS)) {
                throw new IOException("an earlier comparison of roles has not ended");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the comparison of roles was interrupted");
        }
    }

    private synchronized void setOutdated(boolean now) {
        outdated = now;
    }

    private void tellLibraries(SharingLevel now) throws IOException {
        if (sharing.equals(Optional.of(now))) {
            return;
        }
        Path file = server.pgdata().resolve("spg99_sharing");
        if (now == SharingLevel.NOTHING) {
            Files.deleteIfExists(file);
        } else {
            Path incomplete = file.resolveSibling("spg99_incomplete_sharing");
            user.writePrivate(incomplete, now.digit().getBytes(US_ASCII));
            Files.move(incomplete, file, StandardCopyOption.ATOMIC_MOVE);
        }
        sharing = Optional.of(now);
    }

    private synchronized Optional<Path> socket() {
        return socket;
    }

    /** PostgreSQL's details can quote a row with a password, so only the SQLSTATE is logged. */
    private void onFailure(Exception failure) {
        agreement = Optional.empty();
        if (failure instanceof SQLException refused && LOCK_NOT_AVAILABLE.equals(refused.getSQLState())) {
            socket().ifPresent(StoppedBackends::resume);
        }
        LOG.info(
                "cannot apply the shared roles yet: database={} reason={}",
                server.databaseId(),
                failure instanceof SQLException refused ? "SQLSTATE " + refused.getSQLState() : failure.toString());
    }
}
