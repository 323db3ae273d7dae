package io.spg99.pageserver.prepare;

import io.spg99.base.file.DiskSize;
import io.spg99.base.thread.Blocking;
import io.spg99.base.thread.IoSupplier;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.agent.OwnerRules;
import io.spg99.storage.history.SealRefusedException;
import io.spg99.storage.history.SealRequest;
import java.io.File;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The preparation of one branch, within its limits. The limits are checked from outside the server, because a script
 * can turn timeouts off and catch a cancellation. All methods block.
 */
public final class PreparationRun {

    private static final Duration CHECK_INTERVAL = Duration.ofMillis(250);

    /** Asking whether the branch was deleted costs a request to object storage, and measuring it lists its files. */
    private static final int CHECKS_PER_COSTLY_CHECK = 8;

    /** The snapshots of other databases need this much of the disk, or a tenth of a small one. */
    private static final long DISK_RESERVE_BYTES = 1L << 30;

    private final OwnerRules.Server rules;
    private final SealRequest.Prepare request;
    private final String database;
    private final Duration limit;
    private final IoSupplier<Boolean> isDeleted;

    /** Empty until the database is open, and for a branch without that limit. */
    private volatile Optional<StorageLimit> storage = Optional.empty();

    PreparationRun(
            OwnerRules.Server rules,
            SealRequest.Prepare request,
            String database,
            Duration limit,
            IoSupplier<Boolean> isDeleted) {
        this.rules = rules;
        this.request = request;
        this.database = database;
        this.limit = limit;
        this.isDeleted = isDeleted;
    }

    /** Returns lines for the server's postgresql.conf. */
    public String settings() throws IOException {
        return rules.settings() + """
                # Nobody reads the WAL of the scripts, so checkpoints may remove it.
                max_wal_size = 512MB
                checkpoint_warning = 0
                # The report of a crash would quote the script.
                log_error_verbosity = terse
                """;
    }

    /**
     * Returns the server's environment. It names a service that does not exist, so libpq refuses every connection. A
     * script then cannot change another server through dblink or a foreign table, and repeating it is harmless.
     */
    public Map<String, String> environment(Map<String, String> base, Path pgdata) throws IOException {
        Map<String, String> all = new HashMap<>(rules.environment(base, pgdata));
        all.put("PGSERVICE", "spg99-no-connections");
        all.put("PGSERVICEFILE", pgdata.resolve("no-services").toString());
        return all;
    }

    /**
     * Runs all steps. After a failure, the caller must interrupt the threads and kill the server.
     *
     * @throws SealRefusedException if a step fails or exceeds a limit
     */
    public void run(long postmaster, Path socket, Path pgdata, Executor threads) throws IOException {
        long began = System.nanoTime();
        File disk = pgdata.toFile();
        Future<?> work = Blocking.run(threads, () -> {
            rules.apply(postmaster, socket, database, request.role(), request.locale());
            // The check below comes first, because its message names the limit.
            try (PrivateDatabase opened = new PrivateDatabase(socket, database, limit.plus(AgentSession.WORK_LIMIT))) {
                if (request.maxStorageBytes() > 0) {
                    storage = Optional.of(StorageLimit.of(request.maxStorageBytes(), opened, pgdata));
                }
                new PreparationSteps(opened, request.role()).run(request.steps());
            }
            return true;
        });
        for (int check = 1; !hasFinished(work); check++) {
            if (System.nanoTime() - began > limit.toNanos()) {
                throw refusal("has taken longer than its limit of " + limit.toSeconds() + " s");
            }
            if (disk.getUsableSpace() < Math.min(DISK_RESERVE_BYTES, DiskSize.of(disk) / 10)) {
                throw refusal("needs more disk space than the Pageserver has");
            }
            if (check % CHECKS_PER_COSTLY_CHECK == 0) {
                if (isDeleted.get()) {
                    throw refusal("was cancelled");
                }
                if (storage.isPresent()) {
                    storage.get().checkWork();
                }
            }
        }
        if (storage.isPresent()) {
            storage.get().checkResult();
        }
    }

    /** Every failure is final, because a script that crashes its server would otherwise be repeated for ever. */
    private static boolean hasFinished(Future<?> work) throws IOException {
        try {
            work.get(CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
            return true;
        } catch (TimeoutException e) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the preparation was interrupted");
        } catch (ExecutionException e) {
            if (e.getCause() instanceof SealRefusedException refused) {
                throw refused;
            }
            if (e.getCause() instanceof SQLException failed) {
                throw refusal("has failed in a statement of the platform, with SQLSTATE " + failed.getSQLState());
            }
            throw refusal("has lost its server, which may have run out of memory (" + e.getCause() + ")");
        }
    }

    private static SealRefusedException refusal(String what) {
        return new SealRefusedException("the preparation " + what);
    }

    /** Call this after the server's processes have ended. */
    public void release() {
        rules.close();
    }
}
