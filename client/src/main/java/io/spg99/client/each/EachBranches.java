package io.spg99.client.each;

import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.history.BranchOrigin;
import io.spg99.client.command.history.TemporaryBranch;
import io.spg99.client.each.EachResult.Status;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.option.MomentArgument;
import io.spg99.client.postgres.TransferFailure;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;

/** Gives each rehearsal a temporary branch of its database, and removes that afterwards. */
final class EachBranches {

    /** A migration that fails everywhere would otherwise double the tenant's databases for a day. */
    static final int MOST_KEPT = 10;

    /** A branch counts against the plan until its deletion is complete. */
    private static final Duration DELETION_TIME = Duration.ofSeconds(10);

    private record Made(TemporaryBranch branch, Json fields) {}

    /** Runs on the branch of a rehearsal that has succeeded. */
    interface Check {
        EachResult apply(DatabaseName parent, DatabaseName branch, EachResult succeeded);
    }

    private final Call call;
    private final EachAccess access;
    private final TemporaryBranch.Rights rights;
    private final Check check;

    /** The branches that rehearsals are using now. */
    private int inUse;

    /** The failed rehearsals whose branches {@code --keep-failed} has asked for. */
    private int askedToKeep;

    /** The {@link System#nanoTime} until which a branch that was in use may take room. */
    private long freedAt = System.nanoTime();

    /** @throws Failure if the key could not create and delete a branch */
    EachBranches(Call call, EachAccess access, Check check) {
        this.check = check;
        this.call = call;
        this.access = access;
        this.rights = TemporaryBranch.Rights.require(call.api(), "a rehearsal");
    }

    /**
     * Runs the work on a new branch.
     *
     * @param body further fields of the request for the branch
     * @param work gets the branch's name and fields
     */
    EachResult rehearse(DatabaseName parent, Json fields, Json body, BiFunction<DatabaseName, Json, EachResult> work) {
        body.with("from", BranchOrigin.from(call, parent, MomentArgument.NOW)).with("size", fields.get("size"));
        // A branch inherits the other settings that a statement can notice.
        if (fields.isTrue("logical_replication")) {
            body.with("logical_replication", true);
        }
        if (fields.isTrue("autoscale")) {
            List.of("autoscale", "min_profile", "max_profile").forEach(field -> body.with(field, fields.get(field)));
        }
        Made made = createWhenThereIsRoom(parent, body);
        TemporaryBranch branch = made.branch();
        try {
            EachResult result = work.apply(branch.name(), made.fields());
            result = result.status() == Status.SUCCEEDED ? check.apply(parent, branch.name(), result) : result;
            boolean keeps = result.status() == Status.FAILED && call.has("--keep-failed") && askToKeep();
            return keeps ? keep(branch, result) : result;
        } finally {
            branch.delete();
            count(-1);
        }
    }

    private synchronized boolean askToKeep() {
        return ++askedToKeep <= MOST_KEPT;
    }

    synchronized void sayIfSomeWereNotKept() {
        if (askedToKeep > MOST_KEPT) {
            call.say("--keep-failed has kept only the branches of the first %d failed rehearsals.".formatted(MOST_KEPT)
                    + " To keep another one, rehearse that database by its name.");
        }
    }

    private EachResult keep(TemporaryBranch branch, EachResult result) {
        access.letSleep(branch.name());
        return branch.keep()
                .map(kept -> result.with("branch", branch.name().toString())
                        .with("branch_expires_at", kept.get("expires_at")))
                .orElse(result);
    }

    /** A plan may have room for fewer branches than run in parallel. */
    private Made createWhenThereIsRoom(DatabaseName parent, Json body) {
        long end = System.nanoTime() + call.patience().toNanos();
        while (true) {
            boolean mayGetRoom = System.nanoTime() - end < 0 && !call.isInterrupted();
            Optional<Made> made = access.patiently(() -> create(parent, body, mayGetRoom));
            if (made.isPresent()) {
                return made.get();
            }
            LockSupport.parkNanos(EachAccess.PAUSE.toNanos());
        }
    }

    /** Each attempt has a new name, because a request whose answer was lost may have created a branch. */
    private Optional<Made> create(DatabaseName parent, Json body, boolean mayGetRoom) {
        TemporaryBranch branch = new TemporaryBranch(call, parent, "rehearsal", rights);
        try {
            Made made = new Made(branch, branch.create(body, TemporaryBranch.RENEWAL));
            count(1);
            return Optional.of(made);
        } catch (Failure e) {
            if (e.isTemporary()) {
                // The deletion would fail too while the platform is away.
                awaitPlatform(parent);
            }
            branch.delete();
            if (!branch.lackedRoom()) {
                throw e;
            }
            if (mayGetRoom && freesRoom()) {
                return Optional.empty();
            }
            // This ends the command, because no other database would get a branch either.
            throw new TransferFailure(e.getMessage() + " (each rehearsal that runs needs room for a temporary branch)");
        }
    }

    private void awaitPlatform(DatabaseName parent) {
        try {
            access.patiently(() -> call.api().find(parent.path()));
        } catch (Failure e) {
            // The caller reports the first failure.
        }
    }

    private synchronized void count(int change) {
        inUse += change;
        freedAt = System.nanoTime() + DELETION_TIME.toNanos();
    }

    private synchronized boolean freesRoom() {
        return inUse > 0 || System.nanoTime() - freedAt < 0;
    }
}
