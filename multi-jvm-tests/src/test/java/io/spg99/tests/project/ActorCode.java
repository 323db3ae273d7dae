package io.spg99.tests.project;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackage;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaField;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.StashBuffer;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/** Finds the code that runs on an actor's thread, and the calls that would block that thread. */
final class ActorCode {

    private static final String ROOT = "io.spg99.";

    /** Only code on an actor's thread may use these. */
    private static final List<Class<?>> ACTOR_TOOLS =
            List.of(ActorContext.class, TimerScheduler.class, StashBuffer.class);

    /** These classes look like parts of actors, but their methods run on other threads. */
    private static final Set<String> ON_OTHER_THREADS = Set.of(
            // The generation only holds these, and calls them in blocking steps.
            "CommitProbe",
            "FinalCommit",
            "Prefetch",
            "StandbyMonitor",
            // Their actors call the methods that wait only in blocking steps.
            "Follower",
            "JobRun",
            "KeptSession",
            "OlderWal",
            "ReplayMonitor",
            "ReplicaServer",
            "ServerRoles",
            "SleepWork",
            "SlotStore",
            "StatementWatch",
            // It holds the services of a whole node, which have threads of their own.
            "ComputeNode",
            // It passes control between the threads of the simulation, which has no dispatcher.
            "Fiber");

    private static final Map<Class<?>, Set<String>> BLOCKING = Map.of(
            Future.class, Set.of("get", "join"),
            Thread.class, Set.of("sleep", "join"),
            TimeUnit.class, Set.of("sleep", "timedJoin", "timedWait"),
            LockSupport.class, Set.of("park", "parkNanos", "parkUntil"),
            CountDownLatch.class, Set.of("await"),
            Condition.class, Set.of("await", "awaitNanos", "awaitUninterruptibly", "awaitUntil"),
            Semaphore.class, Set.of("acquire", "acquireUninterruptibly"),
            BlockingQueue.class, Set.of("put", "take"),
            ExecutorService.class, Set.of("awaitTermination", "invokeAll", "invokeAny"),
            Process.class, Set.of("waitFor"));

    /** Matches a call of, or a reference to, a method that waits. */
    static final DescribedPredicate<JavaAccess<?>> WAITS = DescribedPredicate.describe(
            "a method waits",
            access -> access.getName().equals("wait")
                    || BLOCKING.entrySet().stream()
                            .anyMatch(type -> type.getValue().contains(access.getName())
                                    && access.getTargetOwner().isAssignableTo(type.getKey())));

    /** Matches the parts of the Database actor. They are public, because they are in packages of their own. */
    static final DescribedPredicate<JavaClass> DATABASE_PARTS = resideInAPackage("io.spg99.lifecycle.database.*..")
            .and(resideOutsideOfPackage("io.spg99.lifecycle.database.event"));

    private ActorCode() {}

    /** Matches actors and their parts: inner classes, and the classes of the same module that they keep in fields. */
    static DescribedPredicate<JavaClass> in(JavaClasses all) {
        Set<JavaClass> found = new HashSet<>();
        Deque<JavaClass> unread =
                new ArrayDeque<>(all.stream().filter(ActorCode::isActor).toList());
        while (!unread.isEmpty()) {
            JavaClass type = unread.pop();
            if (!ON_OTHER_THREADS.contains(type.getSimpleName()) && found.add(type)) {
                all.stream().filter(other -> isInner(other, type)).forEach(unread::add);
                type.getFields().stream()
                        .map(JavaField::getAllInvolvedRawTypes)
                        .flatMap(Set::stream)
                        .filter(kept -> isPart(kept, type))
                        .forEach(unread::add);
            }
        }
        return DescribedPredicate.describe("run on an actor's thread", found::contains);
    }

    private static boolean isActor(JavaClass type) {
        return DATABASE_PARTS.test(type)
                || type.isAssignableTo(Behavior.class)
                || type.getMethods().stream()
                        .anyMatch(method -> method.getRawReturnType().isAssignableTo(Behavior.class))
                || type.getDirectDependenciesFromSelf().stream()
                        .anyMatch(used -> ACTOR_TOOLS.stream().anyMatch(used.getTargetClass()::isEquivalentTo));
    }

    private static boolean isInner(JavaClass other, JavaClass type) {
        return other.isInnerClass() && other.getEnclosingClass().orElseThrow().equals(type);
    }

    /** A class of another module is a service that others use too. A part can be public, in a package of its own. */
    private static boolean isPart(JavaClass kept, JavaClass owner) {
        return kept.getPackageName().startsWith(ROOT) && module(kept).equals(module(owner));
    }

    private static String module(JavaClass type) {
        return type.getPackageName().substring(ROOT.length()).replaceFirst("\\..*", "");
    }
}
