package io.spg99.client.transfer;

import io.spg99.client.io.Progress;
import io.spg99.client.postgres.AtExit;
import io.spg99.client.postgres.Endpoint;
import io.spg99.client.postgres.TransferFailure;
import java.sql.Connection;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/**
 * The database that an import fills. The platform marks it as unfinished from its creation until {@link #finish}, and
 * refuses all other clients meanwhile. So nothing has to run for a failed import to be recognized as one.
 */
public final class TransferTarget implements AutoCloseable {

    public static final String RUNNING = "running";
    public static final String FOLLOWING = "following";
    public static final String FAILED = "failed";
    private static final String COMPLETE = "complete";

    private static final Duration HEARTBEAT = Duration.ofSeconds(2);

    /** How long a retry waits for a heartbeat of an import that may have been killed. */
    private static final Duration SILENCE = HEARTBEAT.multipliedBy(4);

    private static final int ERROR_LENGTH = 1000;

    private final ImportPlatform platform;
    private final String id;
    private final Endpoint endpoint;
    private final boolean created;
    private final AtExit atExit;
    private String status;

    private TransferTarget(ImportPlatform platform, String id, String status, boolean created) {
        this.created = created;
        this.platform = platform;
        this.id = id;
        this.status = status;
        // The Gateway admits this name only. The ID keeps the programs of a replaced import out of the new database.
        this.endpoint = platform.endpoint().with("application_name", "spg99-import-" + id);
        this.atExit = new AtExit(this::interrupted);
    }

    /**
     * Creates an empty database with the source's locale and major version. It replaces one whose import has failed or
     * was interrupted, and no other.
     */
    public static TransferTarget create(
            ImportPlatform platform,
            String source,
            Optional<String> locale,
            Optional<Integer> version,
            Progress progress) {
        Optional<ImportPlatform.Database> existing = platform.find();
        if (existing.isPresent()) {
            requireReplaceable(platform, existing.get());
            if (!existing.get().deleting()) {
                requireSilent(platform, existing.get());
                progress.say("Deleting what an unfinished import has left in %s.".formatted(platform.name()));
            }
            platform.delete();
        }
        TransferTarget target = new TransferTarget(platform, platform.create(source, locale, version), RUNNING, true);
        Thread.ofPlatform().daemon().name("heartbeat").start(target::beat);
        return target;
    }

    /** Opens the database of an unfinished import. */
    public static TransferTarget open(ImportPlatform platform) {
        ImportPlatform.Database found =
                platform.find().orElseThrow(() -> new TransferFailure("there is no database " + platform.name()));
        return new TransferTarget(
                platform,
                found.id(),
                found.status().orElseThrow(() -> new TransferFailure(platform.name() + " has no unfinished import")),
                false);
    }

    /** @throws TransferFailure if an import must not replace this database */
    static void requireReplaceable(ImportPlatform platform, ImportPlatform.Database existing) {
        String name = platform.name();
        if (existing.deleting()) {
            return;
        }
        if (existing.status().isEmpty()) {
            throw new TransferFailure(("%s already exists, and an import only fills a new database: choose another"
                            + " name, or delete it with 'spg99 db delete %s'")
                    .formatted(name, name));
        }
        if (existing.status().get().equals(FOLLOWING)) {
            throw new TransferFailure(
                    "%s is following its source: 'spg99 db cutover %s' ends that".formatted(name, name));
        }
    }

    private static void requireSilent(ImportPlatform platform, ImportPlatform.Database existing) {
        if (!existing.status().equals(Optional.of(RUNNING))) {
            return;
        }
        long end = System.nanoTime() + SILENCE.toNanos();
        while (System.nanoTime() < end) {
            LockSupport.parkNanos(HEARTBEAT.toNanos() / 4);
            if (platform.find()
                    .filter(now -> !now.updatedAt().equals(existing.updatedAt()))
                    .isPresent()) {
                throw new TransferFailure(
                        "another import into %s is running: wait for it, or stop it first".formatted(platform.name()));
            }
        }
    }

    private void beat() {
        do {
            LockSupport.parkNanos(HEARTBEAT.toNanos());
        } while (stillRunning());
    }

    private synchronized boolean stillRunning() {
        if (!status.equals(RUNNING)) {
            return false;
        }
        tryToReport(RUNNING, Optional.empty());
        return true;
    }

    public String id() {
        return id;
    }

    /** Returns {@code TENANT/DB}. */
    public String name() {
        return platform.name();
    }

    public synchronized String status() {
        return status;
    }

    /** Returns the owner's login, which the Gateway admits although the import is unfinished. */
    public Endpoint endpoint() {
        return endpoint;
    }

    public Connection connect() {
        return endpoint.connect();
    }

    long snapshotPosition() {
        return platform.snapshotPosition();
    }

    public String owner() {
        return endpoint.role();
    }

    /** Records that the database follows its source. The mark stays, and no retry replaces the database. */
    public synchronized void following() {
        platform.report(id, FOLLOWING, Optional.empty());
        status = FOLLOWING;
    }

    /** Removes the mark, so that applications can connect. */
    public synchronized void finish() {
        platform.report(id, COMPLETE, Optional.empty());
        status = COMPLETE;
    }

    /** Records why the import has failed. It throws nothing, because the mark stays in any case. */
    public synchronized void fail(String reason) {
        status = FAILED;
        // The details of an error can quote rows, and a key that may not read rows can read the mark.
        String shown = reason.replaceFirst("(?s) (DETAIL:|CONTEXT:|Command was:).*", "");
        tryToReport(FAILED, Optional.of(shown.substring(0, Math.min(shown.length(), ERROR_LENGTH))));
    }

    private void tryToReport(String reported, Optional<String> error) {
        try {
            platform.report(id, reported, error);
        } catch (RuntimeException e) {
            // The platform shows an import as interrupted when its reports stop.
        }
    }

    private synchronized void interrupted() {
        if (status.equals(RUNNING) && created) {
            fail("the command was interrupted");
        }
    }

    /** Records a failure if this command's import is still running. */
    @Override
    public void close() {
        interrupted();
        atExit.close();
    }
}
