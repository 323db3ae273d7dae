package io.spg99.simulation.world;

import static io.spg99.simulation.world.SimScheduler.SECOND;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Runs blocking work over a {@link SimBucket}, and delays, stalls, fails and kills it at its requests. */
final class SimTasks implements SimBucket.Faults {

    static final long MINUTE = 60 * SECOND;

    /** Requests are this slow so that tasks overlap, and so that the grace period ends while they run. */
    private static final long SLOWEST_REQUEST = 12 * SECOND;

    /**
     * The limit for all stalls of a task together. A late writer thus ends within the hour for which a marker stays.
     */
    private static final long LONGEST_STALL = 30 * MINUTE;

    @FunctionalInterface
    interface Work {
        void run() throws IOException;
    }

    private static final class Task {
        private final SimProcess instance;
        private long stallLeft = LONGEST_STALL;
        private boolean brief;
        private String briefFrom = "";

        Task(SimProcess instance) {
            this.instance = instance;
        }
    }

    private final SimScheduler scheduler;
    private final Coverage coverage;
    private final Map<Fiber, Task> running = new HashMap<>();
    private final double crashes;
    private final double lostAnswers;
    private final double stalls;
    private int started;

    SimTasks(SimScheduler scheduler, Coverage coverage) {
        this.scheduler = scheduler;
        this.coverage = coverage;
        this.crashes = scheduler.chance(0.2) ? 0 : scheduler.random().nextDouble(0.02);
        this.lostAnswers = scheduler.chance(0.5) ? 0 : scheduler.random().nextDouble(0.02);
        this.stalls = scheduler.chance(0.2) ? 0 : scheduler.random().nextDouble(0.08);
    }

    /** @param ended is told whether the work has succeeded, unless a rule was broken */
    void start(String name, Work work, Consumer<Boolean> ended) {
        Task task = new Task(new SimProcess(name + "-" + ++started, name));
        running.put(new Fiber(scheduler, task.instance, 0, () -> run(work, ended)), task);
    }

    private void run(Work work, Consumer<Boolean> ended) {
        Fiber fiber = scheduler.ownFiber();
        boolean succeeded = false;
        try {
            work.run();
            succeeded = true;
        } catch (IOException | Killed e) {
            say("ends: " + e.getMessage());
        } finally {
            running.remove(fiber);
        }
        boolean result = succeeded;
        scheduler.at(null, 0, () -> ended.accept(result));
    }

    /**
     * The running task does not stall until it has put a manifest or a hold. This is the one assumption about time that
     * the real code makes: such a put follows its check within the grace period.
     */
    void hurry() {
        Task task = current();
        if (task != null) {
            task.brief = true;
        }
    }

    /** Like {@link #hurry}, from the moment at which the running task lists this prefix. */
    void hurryFrom(String prefix) {
        task().briefFrom = prefix;
    }

    private Task task() {
        Task task = current();
        if (task == null) {
            throw new IllegalStateException("no task is running");
        }
        return task;
    }

    private @Nullable Task current() {
        return running.get(scheduler.fiber());
    }

    @Override
    public void before(String request, String key) {
        Task task = current();
        if (task == null) {
            return;
        }
        coverage.count(HistoryVisited.STORAGE_REQUESTS);
        long delay = scheduler.between(1, SLOWEST_REQUEST);
        // A listing itself is quick.
        if (!task.brief && !request.equals("list on") && scheduler.chance(stalls)) {
            coverage.count(HistoryVisited.STALLS);
            long stall = scheduler.between(0, task.stallLeft);
            task.stallLeft -= stall;
            delay += stall;
        }
        task.brief |= key.equals(task.briefFrom);
        scheduler.ownFiber().pause(delay);
        mayCrash(task, HistoryVisited.CRASHES_BEFORE_A_REQUEST);
        scheduler.say(() -> request + " " + key.replace("0".repeat(29), ""));
    }

    @Override
    public void after(String request, String key) throws IOException {
        Task task = current();
        if (task == null) {
            return;
        }
        task.brief &= !key.contains("/snapshots/") && !key.contains("/held/");
        mayCrash(task, HistoryVisited.CRASHES_AFTER_A_REQUEST);
        if (scheduler.chance(lostAnswers)) {
            coverage.count(HistoryVisited.ANSWERS_LOST);
            throw new IOException("the answer is lost: request=" + request);
        }
    }

    private void mayCrash(Task task, HistoryVisited when) {
        if (scheduler.chance(crashes)) {
            coverage.count(when);
            task.instance.die();
            throw new Killed();
        }
    }

    private void say(String what) {
        scheduler.say(() -> what);
    }
}
