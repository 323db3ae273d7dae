package io.spg99.gateway.server;

import io.spg99.gateway.client.ClientOrigin;
import io.spg99.gateway.lease.DatabaseLeases;
import io.spg99.gateway.lease.LeaseCommand;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.lease.ReplicaDemand;
import io.spg99.gateway.lease.ReplicaRoutes;
import io.spg99.gateway.lease.WriterLocation;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.pekko.actor.typed.ActorRef;

/** All databases of a test: awake, asleep or refusing, as the test says; remembers what it was told. */
public final class FakeLeases implements DatabaseLeases {

    /** No lease expires here. This only makes the Gateway renew every second, which tests wait for. */
    static final Duration TTL = Duration.ofSeconds(3);

    /** The clients that were named as waiting. */
    public final List<ClientOrigin> named = new CopyOnWriteArrayList<>();

    private final int writerPort;
    private final List<LeaseCommand> told = new ArrayList<>();
    private final List<ActorRef<LeaseEvent>> waiting = new ArrayList<>();
    private Optional<LeaseEvent> answer = Optional.empty();
    private int generation = 2;
    private Optional<ReplicaDemand> demand = Optional.empty();
    private Optional<ReplicaRoutes> routes = Optional.of(ReplicaRoutes.NONE);
    private int serverConnections = 50;

    FakeLeases(int writerPort) {
        this.writerPort = writerPort;
    }

    static WriterLocation at(int port) {
        return new WriterLocation("127.0.0.1", port, Optional.empty());
    }

    @Override
    public synchronized void tell(String databaseId, LeaseCommand command) {
        told.add(command);
        if (command instanceof LeaseCommand.Acquire acquire) {
            waiting.add(acquire.replyTo());
            answer.ifPresent(acquire.replyTo()::tell);
        }
    }

    @Override
    public void nameWaiting(String databaseId, ClientOrigin client) {
        named.add(client);
    }

    @Override
    public synchronized void demand(String databaseId, ReplicaDemand next) {
        demand = Optional.of(next);
        routes.ifPresent(next.replyTo()::tell);
    }

    synchronized Optional<ReplicaDemand> lastDemand() {
        return demand;
    }

    /** Sends these routes now and in each later answer. Without routes, the database stops answering. */
    synchronized void route(Optional<ReplicaRoutes> next) {
        routes = next;
        demand.ifPresent(last -> routes.ifPresent(last.replyTo()::tell));
    }

    synchronized void freeze() {
        waiting.getLast().tell(new LeaseEvent.Frozen(generation, 1, Duration.ofMinutes(10), Optional.empty(), false));
    }

    /** Share of the next grants. */
    public synchronized void serverConnections(int share) {
        serverConnections = share;
    }

    /** From now on an Acquire is granted; those that wait are. */
    public synchronized void awake() {
        answerWith(new LeaseEvent.Granted(generation, at(writerPort), TTL, serverConnections));
    }

    /** A writer comes up: those who wait are told, and those who begin to. They wait on. */
    public synchronized void coming() {
        comingAt(writerPort);
    }

    synchronized void comingAt(int port) {
        answerWith(new LeaseEvent.Coming(generation, at(port)));
    }

    /** The attempt has failed: the next that comes is of the next generation. */
    public synchronized void attemptFailed() {
        generation++;
    }

    /** Says that the writer is there, which it is not. */
    synchronized void awakeAt(int port) {
        answerWith(new LeaseEvent.Granted(generation, at(port), TTL, serverConnections));
    }

    /** The writer is behind a Unix socket too. */
    public synchronized void awakeAt(Path socket) {
        WriterLocation writer = new WriterLocation("127.0.0.1", writerPort, Optional.of(socket.toString()));
        answerWith(new LeaseEvent.Granted(generation, writer, TTL, serverConnections));
    }

    synchronized void refusing(LeaseEvent.Refused refused) {
        answerWith(refused);
    }

    private void answerWith(LeaseEvent event) {
        answer = Optional.of(event);
        waiting.forEach(waiter -> waiter.tell(event));
    }

    /** An Acquire is not answered any more; a later grant is of the next generation. */
    public synchronized void asleep() {
        answer = Optional.empty();
        told.clear();
        generation++;
        waiting.clear();
    }

    public synchronized void revoke(LeaseEvent.Reason reason) {
        waiting.forEach(waiter -> waiter.tell(new LeaseEvent.Revoked(generation, reason)));
        asleep();
    }

    public synchronized <T extends LeaseCommand> List<T> told(Class<T> type) {
        return told.stream().filter(type::isInstance).map(type::cast).toList();
    }
}
