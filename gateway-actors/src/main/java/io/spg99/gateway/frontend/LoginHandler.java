package io.spg99.gateway.frontend;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslHandler;
import io.spg99.base.share.Shares;
import io.spg99.base.time.ClusterClock;
import io.spg99.gateway.backend.ClientRole;
import io.spg99.gateway.backend.ReadRouter;
import io.spg99.gateway.backend.ServerPool;
import io.spg99.gateway.cancel.CancelKeys;
import io.spg99.gateway.login.ApiMark;
import io.spg99.gateway.login.LoginRequest;
import io.spg99.gateway.login.ScramExchange;
import io.spg99.gateway.login.ScramVerifier;
import io.spg99.gateway.login.TemporaryLogin;
import io.spg99.gateway.login.TenantDirectory;
import io.spg99.gateway.login.TenantDirectory.Tenant;
import io.spg99.pgwire.Decoded;
import io.spg99.pgwire.FrameDecoder;
import io.spg99.pgwire.SaslMessages;
import io.spg99.pgwire.ServerMessages;
import io.spg99.pgwire.SqlError;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks a client's password. It asks the directory who the user is and then runs SCRAM, without any database. */
final class LoginHandler extends ByteToMessageDecoder {

    private static final Logger LOG = LoggerFactory.getLogger(LoginHandler.class);

    private static final int NONCE_BYTES = 18;

    private static final String DEFAULT_DATABASE = "postgres";

    /** Stands for the last message of SCRAM if no password was asked for. */
    private static final byte[] NO_EXCHANGE = {};

    static final SqlError DIRECTORY_UNAVAILABLE =
            new SqlError("57P03", "logins cannot be checked at the moment", "Retry in a few seconds.");

    private static final SqlError READER_REPLICATES = new SqlError(
            "42501",
            "a read-only login cannot open a replication connection",
            "Reading a slot changes it. For a single copy, use pg_dump.");

    private enum State {
        ASKING_DIRECTORY,
        FIRST,
        LAST,
        /** The password check waits: there were wrong ones from the same address. */
        DELAYED,
        /** The password was right, and the directory may be creating the missing database. */
        CREATING,
        DONE
    }

    private final ClientConnection connection;
    private final FrontendContext gateway;
    private final Map<String, String> parameters;
    private final FrameDecoder frames;
    private final String user;

    /**
     * Nobody can guess the random password of a temporary login, so its check neither waits nor makes others wait. A
     * program that still tries an expired one would otherwise slow down every new login from its address.
     */
    private final boolean backsOff;

    /** These two change if the client turns out to have named no database. */
    private LoginRequest request;

    private String database;

    private State state = State.ASKING_DIRECTORY;
    private Optional<Tenant> tenant = Optional.empty();
    private @Nullable ScramExchange scram;

    /**
     * The user that is looked up in the directory. On a {@link TrustedSocket}, the tenant's user stands in for an
     * unknown role.
     */
    private String asked;

    LoginHandler(ClientConnection connection, Map<String, String> parameters) {
        this.connection = connection;
        this.gateway = connection.gateway;
        this.parameters = parameters;
        frames = new FrameDecoder(gateway.settings().limits().loginMessage());
        request = new LoginRequest(parameters);
        user = request.user();
        backsOff = TemporaryLogin.idIn(user).isEmpty();
        asked = user;
        database = request.database();
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        if (connection.gatewayStops()) {
            connection.refuseForStop();
            return;
        }
        if (user.isEmpty()) {
            connection.fatal(new SqlError("28000", "no PostgreSQL user name specified in startup packet"));
            return;
        }
        Optional<SqlError> refusal = request.refusal();
        if (refusal.isPresent()) {
            connection.fatal(refusal.get());
            return;
        }
        // Logins that wait after wrong passwords must not hold up others from the same address.
        connection.countFor(TenantDirectory.holderOf(user, database));
        if (!connection.hasPlace()) {
            connection.fatal(ClientPlaces.TOO_MANY_LOGINS);
            return;
        }
        if (database.equals(TenantDirectory.CONSOLE)) {
            if (!gateway.settings().addresses().administrators().allows(connection.remote)) {
                connection.fatal(notAllowed("The setting spg99.gateway.admin-addresses lists the allowed addresses."));
                return;
            }
            state = State.DONE;
            ctx.pipeline().replace(this, ClientConnection.CONSOLE_HANDLER, new ConsoleSession(connection, user));
            return;
        }
        askDirectory(ctx);
    }

    private void askDirectory(ChannelHandlerContext ctx) {
        find().thenAccept(found -> ctx.executor().execute(() -> onDirectory(ctx, found)))
                .exceptionally(failure -> {
                    ctx.executor().execute(() -> onDirectoryFailure(failure));
                    return null;
                });
    }

    private CompletionStage<Optional<Tenant>> find() {
        try {
            return gateway.tenants().find(asked, database);
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private SqlError notAllowed(String hint) {
        String host = connection.remote instanceof InetSocketAddress client ? client.getHostString() : "unknown";
        return new SqlError("28000", "database \"" + database + "\" does not allow connections from " + host, hint);
    }

    private void onDirectoryFailure(Throwable failure) {
        if (!connection.closing()) {
            LOG.warn("session {}: cannot look up the login in the catalog", connection.id, failure);
            connection.fatal(DIRECTORY_UNAVAILABLE);
        }
    }

    private void onDirectory(ChannelHandlerContext ctx, Optional<Tenant> found) {
        if (!connection.closing()) {
            TrustedSocket.owner(ctx.channel())
                    .ifPresentOrElse(owner -> trust(ctx, found, owner), () -> askPassword(found));
        }
    }

    /** The servers accept the Gateway as any role, so it must refuse the platform's own. */
    private void trust(ChannelHandlerContext ctx, Optional<Tenant> found, String owner) {
        if (found.filter(known -> known.isOwner() || known.databases().containsKey(database))
                .isPresent()) {
            onAuthenticated(ctx, found.orElseThrow(), NO_EXCHANGE);
        } else if (asked.equals(owner) || user.startsWith("spg99")) {
            connection.fatal(new SqlError("28000", "role \"" + user + "\" is not permitted to log in"));
        } else {
            asked = owner;
            askDirectory(ctx);
        }
    }

    private void askPassword(Optional<Tenant> found) {
        tenant = found;
        ScramVerifier verifier;
        Optional<ScramVerifier> ofBranch;
        try {
            verifier = found.map(known -> ScramVerifier.parse(known.verifier()))
                    .orElseGet(() -> gateway.apiMark()
                            .get()
                            .map(ApiMark::mockVerifiers)
                            .orElse(gateway.mocks())
                            .of(user));
            ofBranch = found.filter(
                            known -> known.isOwner() && known.temporary().isEmpty())
                    .map(known -> known.databases().get(database))
                    .flatMap(TenantDirectory.Database::verifier)
                    .map(ScramVerifier::parse);
        } catch (IllegalArgumentException e) {
            LOG.error("session {}: tenant {} has no usable verifier", connection.id, user, e);
            connection.fatal(DIRECTORY_UNAVAILABLE);
            return;
        }
        byte[] nonce = new byte[NONCE_BYTES];
        gateway.random().nextBytes(nonce);
        scram = new ScramExchange(
                verifier,
                ofBranch,
                connection.tls.endPoint(),
                Base64.getEncoder().withoutPadding().encodeToString(nonce));
        state = State.FIRST;
        connection.send(out -> ServerMessages.authenticationSasl(out, ScramExchange.mechanisms(isEncrypted())));
    }

    private boolean isEncrypted() {
        return connection.channel.pipeline().get(SslHandler.class) != null;
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        if (connection.closing()) {
            in.skipBytes(in.readableBytes());
            return;
        }
        if (state == State.ASKING_DIRECTORY || state == State.DELAYED || state == State.CREATING) {
            if (in.readableBytes() > gateway.settings().limits().loginMessage()) {
                connection.fatal(SqlError.protocolViolation("unexpected message during authentication"));
            }
            return;
        }
        switch (frames.decode(in)) {
            case Decoded.NeedMore<FrameDecoder.Frame> more -> {}
            case Decoded.Malformed<FrameDecoder.Frame> malformed -> connection.fatal(malformed.error());
            case Decoded.Message<FrameDecoder.Frame> message -> onFrame(ctx, message.value());
        }
    }

    private void onFrame(ChannelHandlerContext ctx, FrameDecoder.Frame frame) {
        ScramExchange exchange = scram;
        if (exchange == null) {
            throw new IllegalStateException("no exchange in state " + state);
        }
        try {
            if (state == State.FIRST) {
                onFirst(exchange, SaslMessages.initial(frame));
            } else {
                onLast(ctx, exchange, SaslMessages.response(frame));
            }
        } catch (ScramExchange.ScramException e) {
            onScramFailure(e);
        }
    }

    private void onFirst(ScramExchange exchange, Decoded<SaslMessages.Initial> decoded)
            throws ScramExchange.ScramException {
        switch (decoded) {
            case Decoded.NeedMore<SaslMessages.Initial> more -> {}
            case Decoded.Malformed<SaslMessages.Initial> malformed -> connection.fatal(malformed.error());
            case Decoded.Message<SaslMessages.Initial> message -> {
                byte[] answer = exchange.first(
                        isEncrypted(),
                        message.value().mechanism(),
                        ByteBufUtil.getBytes(message.value().data()));
                state = State.LAST;
                connection.send(out -> ServerMessages.authenticationSaslContinue(out, answer));
            }
        }
    }

    private void onLast(ChannelHandlerContext ctx, ScramExchange exchange, Decoded<byte[]> decoded) {
        switch (decoded) {
            case Decoded.NeedMore<byte[]> more -> {}
            case Decoded.Malformed<byte[]> malformed -> connection.fatal(malformed.error());
            case Decoded.Message<byte[]> message -> {
                Duration delay = backsOff ? gateway.backoff().delay(connection.remote, user, database) : Duration.ZERO;
                if (delay.isZero()) {
                    check(ctx, exchange, message.value());
                } else {
                    gateway.metrics().loginDelays.increment();
                    state = State.DELAYED;
                    connection.after(delay, () -> {
                        if (!connection.closing()) {
                            check(ctx, exchange, message.value());
                        }
                    });
                }
            }
        }
    }

    private void check(ChannelHandlerContext ctx, ScramExchange exchange, byte[] response) {
        byte[] answer;
        try {
            answer = exchange.last(response);
        } catch (ScramExchange.ScramException e) {
            onScramFailure(e);
            return;
        }
        if (tenant.isEmpty()) {
            throw new IllegalStateException("a password fitted a mock verifier");
        }
        if (exchange.usedAlternative()) {
            gateway.backoff().succeededOnlyFor(connection.remote, user, database);
        } else if (backsOff) {
            gateway.backoff().succeeded(connection.remote, user);
        }
        onAuthenticated(ctx, tenant.get(), answer);
    }

    private void onScramFailure(ScramExchange.ScramException failure) {
        gateway.metrics().loginFailures.increment();
        boolean password = failure.sqlState().equals("28P01");
        if (password && backsOff) {
            gateway.backoff().failed(connection.remote, user, database);
        }
        connection.fatal(
                password ? wrongPassword() : new SqlError(failure.sqlState(), String.valueOf(failure.getMessage())));
    }

    /** The hint depends only on how the name is written, so it tells nothing about the roles that exist. */
    private SqlError wrongPassword() {
        String message = "password authentication failed for user \"" + user + "\"";
        if (TemporaryLogin.idIn(user).isPresent()) {
            return new SqlError("28P01", message, "This login may have expired, or was revoked. " + LoginWatch.HINT);
        }
        return user.contains(".") || user.startsWith("tnt_")
                ? new SqlError("28P01", message)
                : new SqlError(
                        "28P01",
                        message,
                        "Another tenant can have a role of this name too. Append a dot and your tenant's user to it, as in \""
                                + user
                                + ".tnt_...\". In a branch, a role has its password only with --keep-passwords.");
    }

    private void onAuthenticated(ChannelHandlerContext ctx, Tenant known, byte[] serverFinal) {
        if (known.temporary().isPresent()) {
            admitTemporary(ctx, known, known.temporary().get(), serverFinal);
            return;
        }
        if (known.databases().containsKey(database) || (known.isOwner() && request.wantsReplica())) {
            admit(ctx, known, serverFinal);
            return;
        }
        state = State.CREATING;
        String usual = known.isOwner() ? DEFAULT_DATABASE : known.pgUser();
        if (database.equals(user) && asked.equals(user) && !usual.equals(database)) {
            useDatabase(ctx, usual, known, serverFinal);
            return;
        }
        (known.isOwner()
                        ? gateway.tenants().create(known.pgUser(), database, connection.remote)
                        : gateway.tenants().open(known, database, connection.remote))
                .thenCompose(error -> find().thenAcceptAsync(
                                found -> onCreated(
                                        ctx,
                                        error,
                                        found.filter(now -> isSame(known, now)).orElse(known),
                                        serverFinal),
                                ctx.executor()))
                .exceptionally(failure -> {
                    ctx.executor().execute(() -> onDirectoryFailure(failure));
                    return null;
                });
    }

    /** Such a login opens only its own database, and creates none. A client that names no database gets that one. */
    private void admitTemporary(ChannelHandlerContext ctx, Tenant known, TemporaryLogin login, byte[] serverFinal) {
        String only = known.databases().keySet().iterator().next();
        if (database.equals(user)) {
            request = request.withDatabase(request.wantsReplica() ? only + TenantDirectory.READ_SUFFIX : only);
            database = only;
        }
        if (login.readOnly()) {
            request = request.ofReader();
        }
        if (!known.isOwner()) {
            request = request.ofRole(login.roleId());
        }
        connection.temporary = Optional.of(login);
        connection.inDatabase = login.forLog();
        if (login.hasExpiredAt(ClusterClock.now()) || !(known.isOwner() || TemporaryLogin.mayUse(known.pgUser()))) {
            refuse(wrongPassword(), serverFinal);
        } else if (!database.equals(only)) {
            String hint = "This login is only for database \"" + only + "\".";
            refuse(new SqlError("42501", "permission denied for database \"" + database + "\"", hint), serverFinal);
        } else if (login.readOnly() && request.wantsReplication()) {
            refuse(READER_REPLICATES, serverFinal);
        } else {
            admit(ctx, known, serverFinal);
        }
    }

    /**
     * A client that names no database asks for the one with its user's name. The tenant's user gets {@code postgres}, as
     * a stock server's administrator does. For {@code ROLE.TENANT_USER}, the role's name counts.
     */
    private void useDatabase(ChannelHandlerContext ctx, String usual, Tenant known, byte[] serverFinal) {
        request = request.withDatabase(usual);
        database = request.database();
        find().thenAcceptAsync(
                        found -> {
                            if (!connection.closing()) {
                                onAuthenticated(
                                        ctx,
                                        found.filter(now -> isSame(known, now)).orElse(known),
                                        serverFinal);
                            }
                        },
                        ctx.executor())
                .exceptionally(failure -> {
                    ctx.executor().execute(() -> onDirectoryFailure(failure));
                    return null;
                });
    }

    /** The name may mean another role now, whose password the client has not proved. */
    private static boolean isSame(Tenant proved, Tenant now) {
        return now.owner().equals(proved.owner())
                && now.pgUser().equals(proved.pgUser())
                && (proved.isOwner() || now.verifier().equals(proved.verifier()));
    }

    private void onCreated(ChannelHandlerContext ctx, Optional<SqlError> error, Tenant known, byte[] serverFinal) {
        if (!connection.closing()) {
            error.filter(refusal -> known.isOwner() || !known.databases().containsKey(database))
                    .ifPresentOrElse(refusal -> refuse(refusal, serverFinal), () -> admit(ctx, known, serverFinal));
        }
    }

    private void endExchange(byte[] serverFinal) {
        if (serverFinal.length > 0) {
            connection.send(out -> ServerMessages.authenticationSaslFinal(out, serverFinal));
        }
    }

    private void refuse(SqlError error, byte[] serverFinal) {
        state = State.DONE;
        endExchange(serverFinal);
        connection.fatal(error);
    }

    /** These checks come after the password, so that a refusal tells a stranger nothing about which databases exist. */
    private Optional<SqlError> refusal(TenantDirectory.Database found) {
        if (!found.allowed().allows(connection.remote)) {
            return Optional.of(
                    notAllowed("Connect from another address, or add this one to the database's allowed_addresses."));
        }
        if (found.closed()) {
            return Optional.of(new SqlError(
                    "55000",
                    "database \"" + database + "\" is not currently accepting connections",
                    "Run ALTER DATABASE ... ALLOW_CONNECTIONS true in another database of the tenant."));
        }
        if (!found.admits(parameters.getOrDefault("application_name", ""))) {
            return Optional.of(new SqlError(
                    "57P03",
                    "the import into database \"" + database + "\" is unfinished",
                    "'spg99 db show' tells its status. Wait for the import or its cutover, or run it again if it has"
                            + " failed."));
        }
        if (request.wantsReplication() && !found.logicalReplication()) {
            return Optional.of(new SqlError(
                    "0A000",
                    "logical replication is off for database \"" + database + "\"",
                    "Turn it on with 'spg99 db set TENANT/" + database
                            + " --logical-replication on'. For a single copy, use pg_dump."));
        }
        return Optional.empty();
    }

    private void admit(ChannelHandlerContext ctx, Tenant listed, byte[] serverFinal) {
        Tenant known = asked.equals(user) ? listed : TrustedSocket.asRole(listed, user);
        state = State.DONE;
        TenantDirectory.Database found = known.databases().get(database);
        if (found != null) {
            connection.inDatabase = ", database=" + found.id() + connection.inDatabase;
        }
        Optional<SqlError> refusal = Optional.ofNullable(found).flatMap(this::refusal);
        if (refusal.isPresent()) {
            refuse(refusal.get(), serverFinal);
            return;
        }
        Optional<SqlError> full = connection.logIn(
                found == null ? ClientPlaces.NO_DATABASE : new Shares.Holder(known.owner(), found.id()));
        if (found == null || full.isPresent()) {
            refuse(
                    found == null
                            ? new SqlError("3D000", "database \"" + database + "\" does not exist")
                            : full.orElseThrow(),
                    serverFinal);
            return;
        }
        gateway.tenants().admitted(asked, listed, database);
        if (known.temporary().isPresent()) {
            // PostgreSQL sees only the role, so this line is the record of who has connected.
            LOG.info(
                    "session {}: logged in, role={}, remote={}{}",
                    connection.id,
                    known.pgUser(),
                    connection.remote,
                    connection.inDatabase);
        }
        ClientSession session = session(known, found);
        connection.attach(session.ending());
        endExchange(serverFinal);
        Optional<CancelKeys.Key> cancelKey = session.key();
        connection.acceptLater(out -> {
            ServerMessages.authenticationOk(out);
            if (connection.fromApi) {
                ServerMessages.parameterStatus(out, ApiMark.DATABASE_ID, found.id());
            }
            cancelKey.ifPresent(key -> ServerMessages.backendKeyData(out, key.processId(), key.secret()));
        });
        if (connection.fromApi) {
            // The API has no other host to try, and needs the key to cancel the wait.
            connection.acceptNow();
        }
        ctx.pipeline().replace(this, "session", session);
    }

    private ClientSession session(Tenant known, TenantDirectory.Database found) {
        ClientRole role = ClientRole.of(known, found, request.onlyPrefersReplica());
        boolean dedicated = !role.pooled() || request.needsOwnConnection(found.poolMode());
        Map<String, String> shared = request.sharedLogin(known.owner());
        Map<String, String> own = request.ownLogin(known.pgUser());
        if (request.wantsReplica()) {
            ReadRouter router = gateway.pools().routerOf(found.id(), shared);
            connection.channel.closeFuture().addListener(closed -> router.clientGone());
            return new ClientSession(
                    connection, router.waitingPool(), router, role, own, request.settings(), dedicated);
        }
        ServerPool pool = gateway.pools().of(found.id(), shared);
        connection.channel.closeFuture().addListener(closed -> pool.clientGone());
        return new ClientSession(connection, pool, null, role, own, request.settings(), dedicated);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        LOG.debug("session {}: {}", connection.id, cause.toString());
        ctx.close();
    }
}
