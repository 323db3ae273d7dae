package io.spg99.gateway.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import io.spg99.gateway.console.PoolLook;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.server.SessionState.Phase;
import io.spg99.gateway.session.CarriedSession;
import io.spg99.gateway.session.PinReason;
import io.spg99.gateway.session.SessionReport;
import io.spg99.gateway.session.Settings;
import io.spg99.gateway.session.Step;
import io.spg99.gateway.wire.BackendStream;
import io.spg99.gateway.wire.Effects;
import io.spg99.gateway.wire.InternalQuery;
import io.spg99.gateway.wire.Protocol;
import io.spg99.gateway.wire.RequestTracker;
import io.spg99.gateway.wire.ResponseQueue;
import io.spg99.gateway.wire.ServerMessages;
import io.spg99.gateway.wire.SkippedRequest;
import io.spg99.gateway.wire.SqlError;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.Done;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A logged-in client. It has a server connection from the first message of a transaction to its end, and longer if its
 * session holds something that cannot be carried to another one; what can be carried is put up again on the next.
 *
 * {@link SessionState} has the table of its phases.
 *
 * A writer that is lost ends only sessions that have a server connection, and not even those that merely listen.
 */
final class ClientSession extends ChannelInboundHandlerAdapter implements BackendStream.Listener {

    private static final Logger LOG = LoggerFactory.getLogger(ClientSession.class);

    /** Clients whose connections are no sign of the database being used. */
    private static final Set<String> UNCOUNTED = Set.of("postgres_exporter", "pgbouncer_exporter", "spg99_health");

    /** Bytes a client may send before there is a server connection for it; then it is not read from. */
    private static final int MAX_EARLY_BYTES = 65_536;

    private static final SqlError CANCELED =
            new SqlError("57014", "canceling the wait for the database due to user request");
    private static final SqlError CANCELED_STATEMENT = new SqlError("57014", "canceling statement due to user request");
    private static final SqlError WRITER_LOST = new SqlError("57P01", "the writer was lost; reconnect");
    private static final SqlError STOPPING =
            new SqlError("57P01", "terminating connection due to administrator command");
    private static final SqlError IDLE_IN_TRANSACTION =
            new SqlError("25P03", "terminating connection due to idle-in-transaction timeout");
    private static final SqlError UNKNOWN = new SqlError(
            "08007",
            "transaction resolution unknown: the connection was lost while a commit may have been in progress",
            "The transaction may or may not have been committed. Reconnect and check before retrying.");

    private final ClientConnection connection;
    private final GatewayContext gateway;
    private final Channel client;
    private final Map<String, String> parameters;
    private final boolean dedicated;
    private final boolean counted;
    private final long number;
    private final ServerPool pool;

    private final ResponseQueue responses = new ResponseQueue();
    private final RequestTracker tracker = new RequestTracker(responses);
    private final BackendStream answers = new BackendStream(tracker, responses, this);
    private final ClientRequests requests;

    private final SessionState state = new SessionState();
    private Optional<CancelKeys.Key> key;
    /** What the client has sent and was not passed on. */
    private @Nullable ByteBuf early;

    private boolean loginCompleted;
    private boolean told;
    private long waitingSinceNanos = System.nanoTime();
    /** When it was first seen idle in the transaction it is in; zero if it was not, or has sent something since. */
    private long idleInTransactionNanos;
    /** A channel's read is being handled: its end flushes. */
    private boolean reading;
    /** What was answered without a server connection. */
    private final SkippedRequest skipped = new SkippedRequest();
    /** The last freeze before which it has heard all notifications. */
    private int heard;
    /** It is being asked for. */
    private boolean hearing;
    /** The pool waits for it to listen again. */
    private boolean relistening;

    private final CarriedSession carried;
    /** What the client has been told of the parameters that PostgreSQL reports. */
    private Map<String, String> reported = Map.of();

    /**
     * @param parameters startup packet as a backend of its own would get it
     * @param base       settings asked for there
     * @param dedicated  session mode: a server connection of its own, for as long as it lasts
     */
    ClientSession(
            ClientConnection connection,
            ServerPool pool,
            Map<String, String> parameters,
            Settings base,
            boolean dedicated) {
        this.connection = connection;
        this.pool = pool;
        this.gateway = connection.gateway;
        this.client = connection.channel;
        this.parameters = parameters;
        this.dedicated = dedicated;
        carried = new CarriedSession(base, pool.sharedData().values()::only, gateway.metrics()::pinned);
        counted = !UNCOUNTED.contains(parameters.getOrDefault("application_name", ""));
        number = gateway.ids().incrementAndGet();
        requests = new ClientRequests(
                pool.sharedData(),
                gateway.settings().pool().preparedPerServer(),
                carried,
                dedicated,
                tracker,
                responses,
                answers);
        key = Optional.of(gateway.cancelKeys().register(this));
    }

    /** What the client sends to cancel its query; empty when the session has ended. */
    Optional<CancelKeys.Key> key() {
        return key;
    }

    boolean dedicated() {
        return dedicated;
    }

    boolean counted() {
        return counted;
    }

    Map<String, String> parameters() {
        return parameters;
    }

    CarriedSession carried() {
        return carried;
    }

    /** What new sessions begin with is another now. */
    void keepDefaults(Map<String, String> replaced) {
        if (!dedicated) {
            carried.keepDefaults(replaced);
        }
    }

    /** It keeps its server connection beyond transactions. */
    boolean holds() {
        return dedicated || !carried.held().isEmpty();
    }

    /** Something of it is under way in its server connection. */
    boolean running() {
        return switch (state.phase()) {
            case RESTORING, INSPECTING, ABANDONED -> true;
            case ACTIVE -> hearing || !transactionOver();
            case JOINING, IDLE, WAITING, CLOSED -> false;
        };
    }

    boolean listens() {
        return carried.listens();
    }

    /** It listened to a writer that was stopped. */
    boolean listensNowhere() {
        return state.is(Phase.IDLE) && carried.listens();
    }

    /** It would hear nothing of what is notified now. */
    boolean listenPending() {
        return state.server() == null && carried.listens();
    }

    /** There is a writer again. */
    void listenAgain() {
        if (listensNowhere()) {
            waitForServer();
        }
    }

    /** Whether a sleeping database is to be woken for it: not to listen, as there is nobody to notify. */
    boolean wakes() {
        return counted && !restsListening();
    }

    private boolean restsListening() {
        return loginCompleted && early == null && onlyListens();
    }

    /** The database does not serve it. */
    void refused(SqlError error) {
        if (state.is(Phase.WAITING) && restsListening()) {
            pool.withdraw(this);
            state.become(Phase.IDLE);
        } else {
            fail(error);
        }
    }

    boolean hasHeard(int freeze) {
        return !carried.listens() || heard >= freeze;
    }

    /** All notifications that are committed arrive before the answer. */
    void hear(int freeze) {
        ServerConnection current = state.server();
        if (current == null || hearing) {
            return;
        }
        hearing = true;
        current.run("", result -> {
            hearing = false;
            heard = freeze;
            pool.reportDraining();
            proceed();
        });
    }

    /** It asks for nothing, and would go on after the database has slept. */
    boolean rests() {
        return !dedicated
                && !running()
                && !state.is(Phase.WAITING)
                && !state.is(Phase.JOINING)
                && (carried.held().isEmpty() || onlyListens());
    }

    /** It cannot move to another writer. */
    boolean blocksSwitchover() {
        return !movable(LeaseEvent.Reason.WRITER_LOST);
    }

    /** The freeze is over. */
    void resume() {
        proceed();
    }

    long waitedNanos() {
        return System.nanoTime() - waitingSinceNanos;
    }

    String id() {
        return connection.id;
    }

    /** For the admin console. */
    PoolLook.Client look() {
        ServerConnection current = state.server();
        PoolLook.State shown = switch (state.phase()) {
            case JOINING -> PoolLook.State.LOGIN;
            case WAITING -> PoolLook.State.WAITING;
            case RESTORING, INSPECTING, ABANDONED -> PoolLook.State.ACTIVE;
            case ACTIVE -> transactionOver() ? PoolLook.State.IDLE : PoolLook.State.ACTIVE;
            case IDLE, CLOSED -> PoolLook.State.IDLE;
        };
        InetSocketAddress from = client.remoteAddress() instanceof InetSocketAddress address
                ? address
                : InetSocketAddress.createUnresolved("", 0);
        SslHandler tls = client.pipeline().get(SslHandler.class);
        return new PoolLook.Client(
                connection.id,
                shown,
                from.getHostString(),
                from.getPort(),
                connection.began,
                shown == PoolLook.State.WAITING ? waitedNanos() / 1000 : 0,
                current != null && current.connected() ? current.key().processId() : 0,
                tls == null ? "" : tls.engine().getSession().getProtocol(),
                parameters.getOrDefault("application_name", ""),
                dedicated,
                carried.held().stream().map(PinReason::label).toList());
    }

    // ---- joining

    /** Moves the client's channel to the pool's event loop, where all else happens. */
    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        if (!client.isActive()) {
            end();
            return;
        }
        client.config().setAutoRead(false);
        if (pool.loop().inEventLoop()) {
            joined();
            return;
        }
        client.deregister()
                .addListener(deregistered -> pool.loop().register(client).addListener(registered -> {
                    if (registered.isSuccess()) {
                        pool.loop().execute(this::joined);
                    } else {
                        client.close();
                        pool.loop().execute(this::end);
                    }
                }));
    }

    private void joined() {
        if (!state.is(Phase.JOINING)) {
            return;
        }
        if (!client.isActive()) {
            end();
            return;
        }
        pool.join(this);
        carried.base().customNames().forEach(pool.sharedData().values()::addCustomName);
        client.config().setAutoRead(true);
        Optional<Map<String, String>> known = dedicated ? Optional.empty() : pool.startupParameters(carried.base());
        if (known.isPresent()) {
            state.become(Phase.IDLE);
            completeLogin(known.get());
            proceed();
        } else {
            waitForServer();
        }
    }

    private void completeLogin(Map<String, String> values) {
        loginCompleted = true;
        reported = values;
        gateway.metrics().checkoutWait.record(Duration.ofNanos(waitedNanos()));
        connection.send(out -> {
            values.forEach((name, value) -> ServerMessages.parameterStatus(out, name, value));
            ServerMessages.readyForQuery(out, Protocol.STATUS_IDLE);
        });
    }

    // ---- waiting for a server connection

    private void waitForServer() {
        // A new one has waited since its login, also for its pool's thread.
        if (!state.is(Phase.JOINING)) {
            waitingSinceNanos = System.nanoTime();
        }
        state.become(Phase.WAITING);
        told = false;
        pool.enqueue(this);
    }

    void noticeWaiting(String why) {
        if (!told) {
            told = true;
            SqlError notice = new SqlError("00000", "database \"" + parameters.get("database") + "\" " + why);
            connection.send(out -> ServerMessages.notice(out, notice));
        }
    }

    /** The pool lends a server connection. */
    void lent(ServerConnection lent) {
        if (!state.is(Phase.WAITING)) {
            pool.giveBack(lent);
            return;
        }
        pool.traffic().waitedForServer(waitedNanos());
        take(lent);
        if (!state.is(Phase.RESTORING)) {
            proceed();
        }
    }

    private void take(ServerConnection lent) {
        state.attach(lent);
        heard = 0; // freezes are counted anew when the database's actor is
        lent.attach(this);
        if (dedicated) {
            state.become(Phase.ACTIVE);
            loginCompleted = true;
            gateway.metrics().checkoutWait.record(Duration.ofNanos(waitedNanos()));
            lent.takeLoginResponse().ifPresent(client::writeAndFlush);
            return;
        }
        List<Step> missing = missing(lent, lent.beginUse(number));
        if (missing.isEmpty()) {
            carried.takenTo(lent.state());
            ready(lent);
        } else {
            gateway.metrics().resets.increment();
            prepare(lent, missing);
        }
    }

    private List<Step> missing(ServerConnection on, boolean afterAnother) {
        boolean unknown = !on.state().reports() && afterAnother;
        List<Step> missing = unknown ? carried.missingBehindOthers(on.state()) : carried.missingOn(on.state());
        if (!pool.sharedData().sequencesRead()
                || on.ownSequences()
                || on.state().reports()) {
            return missing;
        }
        List<Step> all = new ArrayList<>(missing);
        all.addFirst(new Step(Step.Kind.OTHER, "", "DISCARD SEQUENCES"));
        return all;
    }

    private void prepare(ServerConnection on, List<Step> steps) {
        state.become(Phase.RESTORING);
        if (!relistening && carried.listens()) {
            relistening = true;
            pool.beginsToListen();
        }
        SessionRestore.run(on, carried, steps, refusals -> onPrepared(on, refusals));
    }

    private void prepareAgain(ServerConnection on, Step statement) {
        state.become(Phase.RESTORING);
        SessionRestore.run(on, carried, List.of(statement), refusals -> {
            if (state.server() != on || !state.is(Phase.RESTORING)) {
                return;
            }
            state.become(Phase.ACTIVE);
            if (refusals.isEmpty()) {
                carried.preparedAgain(statement);
                proceed();
            } else {
                settle();
                refuseQueued(refusals.getFirst().error());
            }
        });
    }

    private void onPrepared(ServerConnection on, List<SessionRestore.Refusal> refusals) {
        if (state.server() != on || !state.is(Phase.RESTORING)) {
            return;
        }
        onListening();
        if (!loginCompleted && !refusals.isEmpty()) {
            LOG.info("session {}: what its startup packet sets is refused", connection.id);
            state.detach();
            pool.cut(on);
            fail(refusals.getFirst().error());
            return;
        }
        Optional<SqlError> withoutRole = refusals.stream()
                .filter(refusal -> refusal.step().kind() == Step.Kind.ROLE)
                .map(SessionRestore.Refusal::error)
                .findFirst();
        if (withoutRole.isPresent() && !ClientRequests.leavesRole(early)) {
            // As somebody else the client might do more than it may. It lives on, and can choose another role.
            state.detach();
            pool.cut(on);
            state.become(Phase.IDLE);
            refuseQueued(withoutRole.get());
            return;
        }
        refusals.forEach(refusal -> carried.refused(refusal.step()));
        carried.putUp(on.state());
        if (pool.sharedData().sequencesRead()) {
            on.sequencesDiscarded();
        }
        ready(on);
        proceed();
        if (state.is(Phase.ACTIVE) && early == null && transactionOver()) {
            // What it was wanted for has been cancelled.
            settle();
        }
    }

    private void onListening() {
        if (relistening) {
            relistening = false;
            pool.listensAgain();
        }
    }

    private void ready(ServerConnection on) {
        state.become(Phase.ACTIVE);
        if (!loginCompleted) {
            pool.sharedData().values().learnWelcome(carried.base(), on.reported());
            completeLogin(on.reported());
            settle();
        } else if (!reported.equals(on.reported())) {
            tellParameters(on.reported());
        }
    }

    private void tellParameters(Map<String, String> now) {
        connection.send(out -> now.forEach((name, value) -> {
            if (!value.equals(reported.get(name))) {
                ServerMessages.parameterStatus(out, name, value);
            }
        }));
        reported = now;
    }

    // ---- client to server

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        if (state.is(Phase.CLOSED) || connection.closing()) {
            bytes.release();
            return;
        }
        reading = true;
        pool.traffic().receivedFromClient(bytes.readableBytes());
        pool.markActive();
        idleInTransactionNanos = 0;
        ByteBuf before = early;
        if (before == null) {
            early = bytes;
        } else if (before.refCnt() == 1 && before.isWritable(bytes.readableBytes())) {
            before.writeBytes(bytes);
            bytes.release();
        } else {
            early = client.alloc()
                    .buffer(Math.max(before.readableBytes() + bytes.readableBytes(), before.readableBytes() * 2))
                    .writeBytes(before)
                    .writeBytes(bytes);
            before.release();
            bytes.release();
        }
        proceed();
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        reading = false;
        ServerConnection current = state.server();
        if (current != null && state.is(Phase.ACTIVE)) {
            current.backend().flush();
        }
    }

    /** Passes on what the client has sent, if now is the time. */
    private void proceed() {
        while ((state.is(Phase.IDLE) || state.is(Phase.ACTIVE) || skipped.active()) && early != null) {
            // A session that listens begins nothing either; one that is in the way may end what pins it.
            boolean frozen = state.is(Phase.ACTIVE) && pool.frozen() && !running() && !blocksSwitchover();
            if (!skipped.active() && (requests.blocked() || frozen || hearing)) {
                break;
            }
            if (!forward(early)) {
                break;
            }
        }
        ByteBuf rest = early;
        if (rest != null && !rest.isReadable()) {
            rest.release();
            early = null;
        } else if (rest != null && state.is(Phase.JOINING)) {
            return;
        }
        boolean full = early != null && early.readableBytes() > MAX_EARLY_BYTES;
        if (full && waits() && !skipped.active()) {
            client.config().setAutoRead(false);
        } else if (!client.config().isAutoRead() && (!waits() || skipped.active()) && serverWritable()) {
            client.config().setAutoRead(true);
        }
        ServerConnection current = state.server();
        if (!reading && current != null && state.is(Phase.ACTIVE)) {
            current.backend().flush();
        }
    }

    private boolean waits() {
        return state.is(Phase.WAITING) || state.is(Phase.RESTORING) || state.is(Phase.INSPECTING) || requests.blocked();
    }

    private boolean serverWritable() {
        ServerConnection current = state.server();
        return current == null || current.backend().isWritable();
    }

    /** @return whether to try again: a server connection has been found */
    private boolean forward(ByteBuf in) {
        if (skipped.active()) {
            SkippedRequest.End end = skipped.skip(in);
            if (end == SkippedRequest.End.REACHED) {
                connection.send(out -> ServerMessages.readyForQuery(out, Protocol.STATUS_IDLE));
            }
            return end != SkippedRequest.End.NOT_YET && in.isReadable();
        }
        ServerConnection current = state.server();
        return switch (requests.forward(in, current)) {
            case DONE, BLOCKED -> false;
            case WANTS_SERVER -> borrow();
            case WANTS_SEQUENCES_DISCARDED -> {
                if (current != null) {
                    prepare(current, List.of(new Step(Step.Kind.OTHER, "", "DISCARD SEQUENCES")));
                }
                yield false;
            }
            case WANTS_STATEMENT -> {
                if (current != null) {
                    prepareAgain(current, requests.unprepared());
                }
                yield false;
            }
            case TERMINATED -> {
                client.close();
                yield false;
            }
            case MALFORMED -> {
                fail(requests.error());
                yield false;
            }
        };
    }

    private boolean borrow() {
        ServerConnection free = pool.take(this);
        if (free == null) {
            waitForServer();
        } else {
            take(free);
        }
        return state.is(Phase.ACTIVE);
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        ServerConnection current = state.server();
        if (current != null && (state.is(Phase.ACTIVE))) {
            current.backend().setReading(client.isWritable());
        }
    }

    void backendWritable(boolean writable) {
        if (state.is(Phase.ACTIVE)) {
            client.config().setAutoRead(writable);
        }
    }

    // ---- server to client

    @Override
    public boolean parameter(String name, String value) {
        ServerConnection current = state.server();
        boolean forClient = current == null || current.parameter(name, value);
        if (current != null && !dedicated) {
            reported = current.reported();
        }
        return forClient;
    }

    @Override
    public void statementsGone() {
        ServerConnection current = state.server();
        if (current != null && !dedicated) {
            current.forgetStatements(requests.statements().allDeallocated());
            carried.statementsGone();
        }
    }

    void notified(ByteBuf notifications) {
        client.writeAndFlush(notifications);
    }

    /** Frees the buffer. */
    void received(ByteBuf bytes) {
        ByteBuf forward = answers.feed(bytes, client.alloc());
        if (state.is(Phase.ABANDONED)) {
            forward.release();
            if (requests.allAnswered() && answers.atBoundary()) {
                end();
            }
            return;
        }
        if (forward.isReadable()) {
            pool.traffic().sentToClient(forward.readableBytes());
            client.write(forward);
        } else {
            forward.release();
        }
        switch (answers.verdict()) {
            case GO_ON -> {}
            case FATAL_PASSED -> {
                // The backend's end, which comes next, is that of the session.
                return;
            }
            case ENDED_IDLE -> {
                client.flush();
                onBackendEnded();
                return;
            }
            case COMMIT_UNKNOWN -> {
                fail(UNKNOWN);
                return;
            }
            case MALFORMED -> {
                LOG.error("session {}: the backend does not speak the protocol", connection.id);
                end();
                connection.closeAfterFlush();
                return;
            }
        }
        if (!state.is(Phase.ACTIVE) || dedicated) {
            return;
        }
        if (transactionOver()) {
            // Whoever has the server connection next hears of the end of this read.
            client.flush();
            onTransactionEnded();
        }
        if (early != null && !requests.blocked()) {
            proceed();
        }
    }

    @Override
    public boolean outlivesBackend() {
        // Of what it leaves behind all is known: nothing, or that it listens.
        int unknown = carried.held().isEmpty() ? Effects.CHANGED | Effects.LOAD | Effects.HIDDEN : ~0;
        return !dedicated
                && !carried.lasts()
                && !requests.effects().any(unknown)
                && !requests.effects().readsSequences()
                && !requests.statements().pinsSession()
                && (carried.held().isEmpty() || movable(LeaseEvent.Reason.WRITER_LOST));
    }

    private void onBackendEnded() {
        ServerConnection ended = state.server();
        if (ended == null) {
            return;
        }
        state.detach();
        pool.cut(ended);
        requests.effects().transactionEnded();
        if (carried.held().isEmpty()) {
            state.become(Phase.IDLE);
            proceed();
        } else {
            waitForServer();
        }
    }

    void backendReadComplete() {
        client.flush();
    }

    private boolean transactionOver() {
        return answers.status() == Protocol.STATUS_IDLE && requests.allAnswered() && answers.atBoundary();
    }

    boolean idleInTransaction() {
        return state.is(Phase.ACTIVE)
                && early == null
                && answers.status() != Protocol.STATUS_IDLE
                && requests.allAnswered()
                && answers.atBoundary();
    }

    /** To be called again and again: it is idle from the first time on that it is seen so. */
    void endIfIdleInTransaction(long now, Duration limit) {
        if (!idleInTransaction()) {
            idleInTransactionNanos = 0;
        } else if (idleInTransactionNanos == 0) {
            idleInTransactionNanos = now;
        } else if (now - idleInTransactionNanos > limit.toNanos()) {
            fail(IDLE_IN_TRANSACTION);
        }
    }

    private void onTransactionEnded() {
        ServerConnection current = state.server();
        if (current == null) {
            return;
        }
        pool.traffic().transactionEnded();
        TransactionEffects effects = requests.effects();
        if (effects.any(Effects.LOAD)) {
            carried.keep(PinReason.LOAD);
        }
        if (effects.any(Effects.HIDDEN)) {
            carried.keep(PinReason.HIDDEN);
        }
        if (requests.effects().readsSequences()) {
            carried.keep(PinReason.SEQUENCE);
        }
        if (carried.transactionEnded(current.state()) == CarriedSession.Next.ASK) {
            state.become(Phase.INSPECTING);
            String question = current.state().reports()
                    ? SessionReport.held()
                    : SessionReport.all(pool.sharedData().values().customNames());
            current.run(question, result -> onAnswer(current, result));
        } else {
            requests.effects().transactionEnded();
            settle();
        }
    }

    private void onAnswer(ServerConnection from, InternalQuery.Result result) {
        if (state.server() != from || !state.is(Phase.INSPECTING)) {
            return;
        }
        state.become(Phase.ACTIVE);
        carried.answered(
                from.state(), result.failed() ? Optional.empty() : Optional.of(SessionReport.of(result.rows())));
        if (requests.effects().namesLost()) {
            carried.keep(PinReason.HIDDEN);
        }
        requests.effects().transactionEnded();
        settle();
        proceed();
    }

    /** Between transactions: gives the server connection back if nothing holds it. */
    private void settle() {
        ServerConnection current = state.server();
        if (current == null) {
            return;
        }
        if (requests.statements().pinsSession()) {
            carried.hold(PinReason.STATEMENT, true);
        } else if (!carried.hasPrepared()) {
            carried.hold(PinReason.STATEMENT, false);
        }
        if (carried.held().isEmpty()) {
            state.detach();
            state.become(Phase.IDLE);
            current.backend().setReading(true);
            pool.giveBack(current);
        } else if (!current.state().settings().equals(carried.settings())
                && !carried.held().contains(PinReason.NOT_UNDERSTOOD)) {
            // A RESET went back to what the server has, not to what this client's startup packet says.
            List<Step> missing = missing(current, false);
            if (!missing.isEmpty()) {
                prepare(current, missing);
            }
        }
        pool.reportDraining();
    }

    // ---- cancel

    /** A cancel request of this session's client. From any thread. */
    CompletionStage<Done> cancel() {
        CompletableFuture<Done> done = new CompletableFuture<>();
        pool.loop().execute(() -> onCancel(done));
        return done;
    }

    private void onCancel(CompletableFuture<Done> done) {
        ServerConnection current = state.server();
        if (!loginCompleted && (state.is(Phase.WAITING) || state.is(Phase.RESTORING))) {
            fail(CANCELED);
        } else if (state.is(Phase.ACTIVE) && responses.inFlight() && current != null) {
            current.cancel().thenAccept(done::complete);
            return;
        } else if (loginCompleted && queued()) {
            cancelQueued();
        }
        done.complete(Done.getInstance());
    }

    /** The client has asked for something that no server connection has seen. */
    private boolean queued() {
        boolean unseen = switch (state.phase()) {
            case WAITING, RESTORING, INSPECTING -> true;
            case ACTIVE -> transactionOver();
            case JOINING, IDLE, ABANDONED, CLOSED -> false;
        };
        return unseen && !skipped.active() && early != null && early.isReadable();
    }

    /** The request is answered as if it had been cancelled while it ran. A session that listens goes on waiting for that. */
    private void cancelQueued() {
        if (state.is(Phase.WAITING) && carried.held().isEmpty()) {
            pool.withdraw(this);
            state.become(Phase.IDLE);
        }
        refuseQueued(CANCELED_STATEMENT);
    }

    /** Answers what no server connection has seen. */
    private void refuseQueued(SqlError error) {
        if (early != null && early.isReadable()) {
            skipped.begin();
            LOG.info("session {}: {} {}", connection.id, error.sqlState(), error.message());
            connection.send(out -> ServerMessages.error(out, error));
        }
        proceed();
    }

    // ---- losing the server connection

    /** Its backend has closed. The pool has forgotten it. */
    void serverClosed(ServerConnection lostServer) {
        writerLost(lostServer, LeaseEvent.Reason.WRITER_LOST);
    }

    /** Its writer is gone; the server connection has been taken away. */
    void writerLost(ServerConnection lostServer, LeaseEvent.Reason reason) {
        if (state.server() != lostServer) {
            return;
        }
        state.detach();
        hearing = false;
        onListening();
        switch (state.phase()) {
            // Nothing of the client's has reached it.
            case RESTORING -> waitForServer();
            case INSPECTING -> onLostWhileAsking(reason);
            case ACTIVE -> {
                if (movable(reason)) {
                    waitForServer();
                } else if (reason == LeaseEvent.Reason.STOPPED && movable(LeaseEvent.Reason.WRITER_LOST)) {
                    // It listens again when somebody has woken the database: asleep there is nobody to notify it.
                    state.become(Phase.IDLE);
                } else {
                    lost(WRITER_LOST);
                }
            }
            case ABANDONED -> end();
            case JOINING, IDLE, WAITING, CLOSED -> {}
        }
    }

    /** What the transaction left behind is not known, unless it was only asked for because its text was new. */
    private void onLostWhileAsking(LeaseEvent.Reason reason) {
        boolean unchanged =
                !requests.effects().any(Effects.CHANGED) && carried.held().isEmpty();
        requests.effects().transactionEnded();
        if (unchanged && reason != LeaseEvent.Reason.DELETED) {
            state.become(Phase.IDLE);
            proceed();
        } else {
            lost(WRITER_LOST);
        }
    }

    /** It only listens: that can be done elsewhere. A database that was stopped is not woken by listeners. */
    private boolean movable(LeaseEvent.Reason reason) {
        return reason == LeaseEvent.Reason.WRITER_LOST
                && onlyListens()
                && requests.allAnswered()
                && answers.status() == Protocol.STATUS_IDLE
                && !answers.midMessage();
    }

    private boolean onlyListens() {
        return carried.held().equals(EnumSet.of(PinReason.LISTEN));
    }

    void databaseGone() {
        if (!state.is(Phase.CLOSED)) {
            lost(WRITER_LOST);
        }
    }

    /** The Gateway is about to stop: whoever is between two transactions goes. On the event loop, again and again. */
    void leaveIfIdle() {
        boolean between = early == null && (state.is(Phase.IDLE) || (state.is(Phase.ACTIVE) && transactionOver()));
        if (between || state.is(Phase.JOINING) || state.is(Phase.ABANDONED)) {
            shutdown();
        }
    }

    /** The Gateway stops. On the event loop. */
    void shutdown() {
        if (state.is(Phase.ABANDONED)) {
            end();
        } else {
            lost(STOPPING);
        }
    }

    // ---- the end

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        ServerConnection current = state.server();
        if (!state.is(Phase.ACTIVE) || current == null || requests.midMessage() || !responses.backendBusy()) {
            end();
            return;
        }
        abandon(current);
    }

    /** Nobody waits for the running query any more. It may end by itself, so that a commit is not cut short. */
    private void abandon(ServerConnection current) {
        state.become(Phase.ABANDONED);
        current.backend().flush();
        current.backend().setReading(true);
        long grace = gateway.settings().times().abandonedQueryGrace().toMillis();
        pool.loop().schedule(() -> onAbandonedTooLong(current), grace, TimeUnit.MILLISECONDS);
    }

    private void onAbandonedTooLong(ServerConnection current) {
        if (state.is(Phase.ABANDONED)) {
            LOG.info("session {}: cancels a query whose client is gone", connection.id);
            current.cancel().thenAccept(done -> pool.loop().execute(this::end));
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        LOG.debug("session {}: {}", connection.id, cause.toString());
        ctx.close();
    }

    /** The server connection is, or has to be, no more. What the client is told depends on what was in flight. */
    private void lost(SqlError otherwise) {
        boolean heard = tracker.terminated() || answers.verdict() == BackendStream.Verdict.FATAL_PASSED;
        if (heard || answers.midMessage()) {
            // In the middle of a message no error can be put in: the broken connection has to say it.
            LOG.info("session {}: closed with the backend connection", connection.id);
            end();
            connection.closeAfterFlush();
        } else {
            fail(tracker.mayCommit() ? UNKNOWN : otherwise);
        }
    }

    void fail(SqlError error) {
        end();
        connection.fatal(error);
    }

    /** Gives everything back. The client channel is closed by whoever calls, or is closed already. */
    private void end() {
        if (state.is(Phase.CLOSED)) {
            return;
        }
        Phase before = state.phase();
        state.become(Phase.CLOSED);
        onListening();
        key.ifPresent(gateway.cancelKeys()::remove);
        key = Optional.empty();
        if (early != null) {
            early.release();
            early = null;
        }
        boolean clean = answers.status() == Protocol.STATUS_IDLE && requests.allAnswered() && answers.atBoundary();
        answers.release();
        requests.statements().release();
        ServerConnection current = state.server();
        state.detach();
        if (current != null) {
            release(current, before, clean);
        }
        if (before != Phase.JOINING) {
            pool.leave(this);
        }
    }

    private void release(ServerConnection current, Phase before, boolean clean) {
        boolean lendable = !dedicated && clean && !carried.lasts(PinReason.LOAD) && !carried.lasts(PinReason.HIDDEN);
        if (lendable && before == Phase.ACTIVE && carried.held().isEmpty()) {
            pool.giveBack(current);
        } else if (lendable && (before == Phase.ACTIVE || before == Phase.ABANDONED)) {
            pool.clean(current);
        } else if (!requests.midMessage() && !responses.inFlight()) {
            pool.drop(current);
            pool.serve();
        } else {
            pool.cut(current);
        }
    }
}
