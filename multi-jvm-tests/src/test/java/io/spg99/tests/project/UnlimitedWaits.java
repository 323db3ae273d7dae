package io.spg99.tests.project;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnitAccess;
import io.spg99.base.socket.ChannelLimit;
import io.spg99.base.thread.Blocking;
import io.spg99.storage.agent.QuietSession;
import java.net.Socket;
import java.net.URL;
import java.net.URLConnection;
import java.net.http.HttpRequest;
import java.nio.channels.FileChannel;
import java.nio.channels.SocketChannel;
import java.sql.Driver;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import javax.sql.DataSource;

/** Finds the calls in a node's code that can wait for ever, and lists those that are right. */
final class UnlimitedWaits {

    /** @param names a regular expression */
    private record Methods(Class<?> owner, String names) {

        boolean include(JavaCodeUnitAccess<?> call) {
            return call.getName().matches(names) && call.getTargetOwner().isAssignableTo(owner);
        }
    }

    /** A class that opens such a connection must also call what limits it. */
    private record Limited(Methods opening, Methods limit) {}

    /** Most of these also have a form that takes a limit, which is allowed. */
    private static final List<Methods> WAITS = List.of(
            new Methods(Future.class, "get|join|(await|sync)(Uninterruptibly)?"),
            new Methods(Blocking.class, "await"),
            new Methods(Thread.class, "join"),
            new Methods(Process.class, "waitFor"),
            new Methods(LockSupport.class, "park"),
            new Methods(CountDownLatch.class, "await"),
            new Methods(CyclicBarrier.class, "await"),
            new Methods(Condition.class, "await(Uninterruptibly)?"),
            new Methods(Semaphore.class, "acquire(Uninterruptibly)?"),
            new Methods(BlockingQueue.class, "put|take"),
            new Methods(ExecutorService.class, "close|invokeAll|invokeAny"),
            new Methods(FileChannel.class, "lock"),
            new Methods(QuietSession.class, "runUntilInterrupted"),
            // The limit of a JDBC connection is a property, which the bytecode does not show.
            new Methods(DriverManager.class, "getConnection"),
            new Methods(Driver.class, "connect"),
            new Methods(DataSource.class, "<init>"));

    private static final List<Limited> CONNECTIONS = List.of(
            new Limited(new Methods(Socket.class, "<init>"), new Methods(Socket.class, "setSoTimeout")),
            new Limited(new Methods(SocketChannel.class, "open"), new Methods(ChannelLimit.class, "connect")),
            new Limited(
                    new Methods(HttpRequest.class, "newBuilder"), new Methods(HttpRequest.Builder.class, "timeout")),
            new Limited(
                    new Methods(URL.class, "openConnection|openStream"),
                    new Methods(URLConnection.class, "setReadTimeout")));

    /** Each paragraph is a reason, and the calls for which it holds, as {@code Caller:Owner.method}. */
    private static final String RIGHT = """
            It sets the connection's socketTimeout.
            AgentSession:Driver.connect PgReplicationConnection:Driver.connect NodeJournal:DriverManager.getConnection
            EarlierJournal:DriverManager.getConnection DemoDatabase:DriverManager.getConnection
            PatientDataSource:PGSimpleDataSource.<init> CatalogSql:HikariDataSource.<init>

            PgJDBC sets the timeouts of this socket.
            SystemWriter:Socket.<init> SystemWriter:UnixSocket.<init> UnixSocketFactory:UnixSocket.<init>
            TappedSocketFactory:UnixSocket.<init> TappedSocketFactory:ProbedSocket.<init>

            It only connects, with a limit.
            MachineNetwork:Socket.<init> MemberProbe:Socket.<init>

            The URL names a file in a jar of the program.
            EnvironmentVariables:URL.openStream

            The job's time limit interrupts its thread and closes its tunnel.
            JobPool:CompletableFuture.get JobPool:Object.wait PgDump:Process.waitFor OwnerSession:PGSimpleDataSource.<init>
            GatewayTunnel:Socket.<init>

            The owner's deadline interrupts this step.
            GenerationFiles:Blocking.await Prefetch:Blocking.await ReplicaServer:Blocking.await Startup:Blocking.await

            A tenant's job may run as long as a client's statement. A cancellation or the server's end interrupts it.
            JobRun:QuietSession.runUntilInterrupted

            The future has a timeout or is complete, or it is an ask or a transaction of the catalog.
            JobRun:CompletableFuture.join SystemWriter:CompletableFuture.join EarlierJournal:CompletableFuture.join
            Catalog:CompletableFuture.join NodeJournal:CompletableFuture.join TemporaryBranches:CompletableFuture.join
            TableRestoreRoutes:CompletableFuture.join Rotations:CompletableFuture.join RotationCoordinator:CompletableFuture.join
            RotationCoordinator:Blocking.await ClusterPeers:Blocking.await KeyHolder:Blocking.await NodeRotation:Blocking.await
            SnapshotForSeal:Blocking.await ConsoleSession:CompletableFuture.join DatabasePools:CompletableFuture.join
            StopTurn:CompletableFuture.join HedgedRequest:CompletableFuture.join DiskWrites:CompletableFuture.join
            GapWatch:CompletableFuture.join Revocations:CompletableFuture.join

            It waits for other threads, whose requests to object storage and whose replays have limits.
            Parallel:Future.get IndexCache:CountDownLatch.await ArchiveWriter:Semaphore.acquire ObjectTransfers:Semaphore.acquire
            FairPermits:CountDownLatch.await SealProtocol:Blocking.await
            SealReplay:Blocking.await Sealer:Blocking.await Basebackups:Blocking.await SealThreads:ExecutorService.close

            It binds or closes a port of this process.
            WalServer:ChannelFuture.syncUninterruptibly GatewayServer:ChannelFuture.awaitUninterruptibly
            TrustedSocket:ChannelFuture.awaitUninterruptibly LastingGateway:CompletableFuture.join
            GatewayTunnel:CompletableFuture.join

            The thread has no other work than to wait for the next task.
            TicklessScheduler:LockSupport.park SourceService:Semaphore.acquireUninterruptibly

            The main thread waits for the node's start or end. A node that lacks another one must keep waiting.
            NodeShutdown:CompletableFuture.join NodeResources:CompletableFuture.join
            StartupWait:CompletableFuture.join ControlRole:CompletableFuture.join DevPlatform:CompletableFuture.join
            DevPlatform:ExecutorService.close

            A command waits in its user's terminal.
            CondaForge:Process.waitFor FirstDatabase:CompletableFuture.join BuildInstaller:FileChannel.lock

            The file is new, or another process of this machine locks it only while it writes a few files.
            LocalObjectStore:FileChannel.lock PlatformPki:FileChannel.lock

            This is the form itself, and its callers are listed.
            Blocking:Future.get QuietSession:QuietSession.runUntilInterrupted
            """;

    private UnlimitedWaits() {}

    static Set<String> right() {
        Set<String> calls = new TreeSet<>();
        Stream.of(RIGHT.split("\\s+", -1)).filter(word -> word.contains(":")).forEach(calls::add);
        return calls;
    }

    static Set<String> in(JavaClasses classes) {
        Set<String> calls = new TreeSet<>();
        for (JavaClass type : classes) {
            String caller = type.getName().replaceAll(".*\\.|\\$.*", "");
            type.getCodeUnitAccessesFromSelf().stream()
                    .filter(call -> waits(call) || opensWithoutLimit(call))
                    .forEach(call ->
                            calls.add(caller + ":" + call.getTargetOwner().getSimpleName() + "." + call.getName()));
        }
        return calls;
    }

    private static boolean waits(JavaCodeUnitAccess<?> call) {
        List<JavaClass> parameters = call.getTarget().getRawParameterTypes();
        if (call.getName().equals("wait")) {
            return parameters.isEmpty();
        }
        return WAITS.stream().anyMatch(methods -> methods.include(call))
                && parameters.stream()
                        .noneMatch(type -> type.isEquivalentTo(TimeUnit.class) || type.isEquivalentTo(Duration.class));
    }

    private static boolean opensWithoutLimit(JavaCodeUnitAccess<?> call) {
        JavaClass caller = call.getOriginOwner();
        return !caller.isAssignableTo(Socket.class)
                && CONNECTIONS.stream()
                        .anyMatch(kind -> kind.opening().include(call)
                                && caller.getCodeUnitAccessesFromSelf().stream().noneMatch(kind.limit()::include));
    }
}
