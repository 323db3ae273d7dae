package io.spg99.control.sql.runner;

import io.spg99.base.share.Shares;
import io.spg99.pgwire.BackendMessage;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.OverflowStrategy;
import org.apache.pekko.stream.SystemMaterializer;
import org.apache.pekko.stream.UniqueKillSwitch;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/**
 * Runs the statements of HTTP requests. For each request it logs in to the Gateway as a client, so wakes, pooling,
 * limits and errors are the same as for any client.
 */
public final class SqlRunner {

    /** A cancelled query gets this long to end. Then its connection is closed. */
    private static final Duration CANCEL_GRACE = Duration.ofSeconds(5);

    /** A cancel request is repeated, because PostgreSQL ignores one that arrives between two statements. */
    private static final Duration CANCEL_INTERVAL = Duration.ofSeconds(1);

    /** What the buffers of a streamed export or import hold at most. */
    private static final long STREAM_BYTES = 2L << 20;

    private final ActorSystem<?> system;
    private final Materializer materializer;
    private final SqlSettings settings;
    private final SqlSlots slots;
    private final WrongPasswords wrongInTunnels;
    private final GatewayConnector gateway;

    /**
     * @param address the Gateway's {@code host:port}
     * @param ca is asked for each new connection
     */
    public SqlRunner(ActorSystem<?> system, SqlSettings settings, Supplier<String> address, Supplier<String> ca) {
        this.system = system;
        this.materializer = SystemMaterializer.get(system).materializer();
        this.settings = settings;
        this.slots = new SqlSlots(settings);
        this.wrongInTunnels = new WrongPasswords(settings.maxTunnels());
        this.gateway = new GatewayConnector(system, address, ca);
    }

    public ActorSystem<?> system() {
        return system;
    }

    public SqlSettings settings() {
        return settings;
    }

    /**
     * Passes PostgreSQL's protocol from a WebSocket on to the Gateway.
     *
     * @param added entries that are added to the client's startup packet
     * @param hasRoom is asked once the client has named its user and its database
     */
    public Flow<ByteString, ByteString, ?> tunnel(Map<String, String> added, Predicate<Shares.Holder> hasRoom) {
        return TunnelLogin.flow(gateway.connection(), added, hasRoom, wrongInTunnels);
    }

    /**
     * Runs one request.
     *
     * @param login names the user and the database for which the request counts
     * @param requestBytes the memory that the request takes
     * @param reader reads the request, once there is room for it
     * @param abandoned completes if nobody waits for the answer any more, which cancels the running statement
     * @return a stage that fails only if {@code reader} does
     */
    public CompletionStage<SqlOutcome> run(
            SqlLogin login,
            long requestBytes,
            Supplier<CompletionStage<SqlRequest>> reader,
            CompletionStage<?> abandoned) {
        return admit(
                login,
                requestBytes,
                reader,
                refusal -> refusal,
                (request, slot) ->
                        start(request, slot, RowTransfer.NONE, abandoned).outcome());
    }

    /**
     * As {@link #run}, for a request with the work of {@link CsvExport#work}.
     *
     * @param isExact whether a text that looks like a formula stays as it is
     */
    public CompletionStage<CsvExport.Answer> export(
            SqlLogin login,
            long requestBytes,
            Supplier<CompletionStage<SqlRequest>> reader,
            CompletionStage<?> abandoned,
            boolean isExact) {
        return admit(login, requestBytes + STREAM_BYTES, reader, CsvExport.NotBegun::new, (request, slot) -> {
            CsvExport export = new CsvExport(materializer, isExact);
            return export.answer(start(request, slot, export, abandoned).outcome());
        });
    }

    /** A request with the work of {@link CsvImport#work}, and its file, header included. */
    public record Upload(SqlRequest request, Source<ByteString, ?> file) {}

    /** As {@link #run}. If {@code reader} succeeds, its file is read to the end. */
    public CompletionStage<SqlOutcome> load(
            SqlLogin login, Supplier<CompletionStage<Upload>> reader, CompletionStage<?> abandoned) {
        return admit(login, STREAM_BYTES, reader, refusal -> refusal, (upload, slot) -> {
            CsvImport load = new CsvImport(upload.file());
            SqlExchange exchange = start(upload.request(), slot, load, abandoned);
            return load.feed(exchange.outcome(), exchange::stop, materializer);
        });
    }

    /** @param begin must make sure that the slot is closed */
    private <R, T> CompletionStage<T> admit(
            SqlLogin login,
            long requestBytes,
            Supplier<CompletionStage<R>> reader,
            Function<SqlOutcome, T> refuse,
            BiFunction<R, SqlSlots.Slot, CompletionStage<T>> begin) {
        CompletableFuture<T> refused = new CompletableFuture<>();
        Optional<SqlSlots.Slot> taken = slots.take(login, why -> refused.complete(refuse.apply(why)));
        if (taken.isEmpty()) {
            return refused;
        }
        SqlSlots.Slot slot = taken.get();
        if (!slot.hold(requestBytes)) {
            slot.close();
            return CompletableFuture.completedStage(refuse.apply(SqlOutcome.Limited.NO_MEMORY));
        }
        return read(reader)
                .whenComplete((request, failure) -> {
                    if (failure != null) {
                        slot.close();
                    }
                })
                .thenCompose(request -> begin.apply(request, slot));
    }

    private static <R> CompletionStage<R> read(Supplier<CompletionStage<R>> reader) {
        try {
            return reader.get();
        } catch (RuntimeException e) {
            return CompletableFuture.failedStage(e);
        }
    }

    private SqlExchange start(
            SqlRequest request, SqlSlots.Slot slot, RowTransfer transfer, CompletionStage<?> abandoned) {
        SqlExchange exchange = new SqlExchange(request, settings, slot, transfer);
        Pair<UniqueKillSwitch, CompletionStage<Done>> running = connect(exchange, transfer);
        exchange.stopped().thenRunAsync(() -> cancel(exchange, running), system.executionContext());
        Cancellable limit = system.scheduler()
                .scheduleOnce(
                        settings.timeLimit(),
                        () -> exchange.stop(SqlFailure.outOfTime(settings)),
                        system.executionContext());
        abandoned.thenRun(() -> exchange.stop(SqlFailure.CLIENT_GONE));
        running.second().whenComplete((done, failure) -> {
            limit.cancel();
            exchange.lost(failure);
            slot.close();
        });
        return exchange;
    }

    private Pair<UniqueKillSwitch, CompletionStage<Done>> connect(SqlExchange exchange, RowTransfer transfer) {
        Flow<ByteString, ByteString, Pair<UniqueKillSwitch, CompletionStage<Done>>> conversation = Flow.of(
                        ByteString.class)
                .viaMat(KillSwitches.single(), Keep.right())
                .watchTermination(Pair::create)
                .map(exchange::hear)
                .takeWhile(said -> !exchange.isOver(), true)
                .via(transfer.stage())
                .filter(said -> !said.isEmpty())
                // The buffer lets this side go on reading while the Gateway is slow to take what was sent. Otherwise
                // both would wait for ever.
                .buffer(4, OverflowStrategy.backpressure())
                .prepend(Source.single(exchange.begin()));
        return gateway.connection().joinMat(conversation, Keep.right()).run(materializer);
    }

    private void cancel(SqlExchange exchange, Pair<UniqueKillSwitch, CompletionStage<Done>> running) {
        if (running.second().toCompletableFuture().isDone()) {
            return;
        }
        Optional<BackendMessage.Key> key = exchange.key();
        if (key.isEmpty()) {
            running.first().shutdown();
            return;
        }
        gateway.cancel(key.get());
        Cancellable again = system.scheduler()
                .scheduleWithFixedDelay(
                        CANCEL_INTERVAL, CANCEL_INTERVAL, () -> gateway.cancel(key.get()), system.executionContext());
        Cancellable grace =
                system.scheduler().scheduleOnce(CANCEL_GRACE, running.first()::shutdown, system.executionContext());
        running.second().whenComplete((done, failure) -> {
            again.cancel();
            grace.cancel();
        });
    }
}
