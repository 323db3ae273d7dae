package io.spg99.operations.doctor;

import io.spg99.base.input.UserError;
import io.spg99.postgres.BuildDirectories;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.LoggerFactory;

/** Runs checks in parallel, each with a time limit. */
public final class Doctor {

    /** This limit is longer than the waits inside any check. Only a hanging disk or name server reaches it. */
    private static final Duration LIMIT = BucketCheck.LONGEST.plusSeconds(10);

    private Doctor() {}

    /** Runs all checks. */
    public static List<CheckResult> examine(CheckedNode target, Reachability network) {
        Clock clock = Clock.systemUTC();
        List<DoctorCheck> checks = new ArrayList<>();
        target.node().ifPresent(file -> {
            checks.add(new NameCheck(target, file, network));
            for (String seed : file.otherSeeds()) {
                checks.add(new PeerCheck(seed, target, network));
                checks.add(new ClockCheck(seed, file.statusPort(), clock));
            }
            checks.add(new ZoneCheck(
                    file, target.settings().getString("spg99.node.zone").strip()));
        });
        checks.add(new PortCheck(target, network));
        checks.add(new BucketCheck(target, true, clock));
        checks.add(new DiskCheck(target));
        checks.add(new MemoryCheck(target));
        checks.add(new CgroupCheck(target));
        checks.add(new ConfinementCheck(target));
        checks.add(new BuildCheck(target, BuildDirectories.ofThisProcess()));
        checks.add(new BundledBuildCheck(target, BuildDirectories.ofThisProcess()));
        checks.add(new CertificateCheck(target, clock));
        return run(checks, LIMIT);
    }

    /** Runs the checks of what a node's file names: its addresses and its bucket. It writes nothing. */
    public static List<CheckResult> examineFile(CheckedNode target, Reachability network) {
        return run(
                List.of(
                        new NameCheck(target, target.node().orElseThrow(), network),
                        new BucketCheck(target, false, Clock.systemUTC())),
                LIMIT);
    }

    static List<CheckResult> run(List<DoctorCheck> checks, Duration limit) {
        // Logging that starts on several threads at once prints a warning about itself.
        LoggerFactory.getLogger(Doctor.class).debug("running {} checks", checks.size());
        long end = System.nanoTime() + limit.toNanos();
        List<FutureTask<List<CheckResult>>> tasks = new ArrayList<>();
        for (DoctorCheck check : checks) {
            FutureTask<List<CheckResult>> task = new FutureTask<>(check::run);
            tasks.add(task);
            // The thread is a daemon, because a name lookup or a write to a dead disk cannot be interrupted.
            Thread.ofPlatform().daemon().name("doctor-" + check.name()).start(task);
        }
        List<CheckResult> findings = new ArrayList<>();
        for (int i = 0; i < checks.size(); i++) {
            DoctorCheck check = checks.get(i);
            try {
                findings.addAll(tasks.get(i).get(end - System.nanoTime(), TimeUnit.NANOSECONDS));
            } catch (TimeoutException e) {
                tasks.get(i).cancel(true);
                findings.add(check.problem(
                        "the check did not end within %d s".formatted(limit.toSeconds()),
                        "look for a name server, a server or a disk that does not answer"));
            } catch (ExecutionException e) {
                findings.add(check.problem(
                        "the check failed: " + e.getCause(),
                        "remove this cause, and run the check as the user that runs SPG99"));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new UserError("the checks were interrupted");
            }
        }
        return findings;
    }
}
