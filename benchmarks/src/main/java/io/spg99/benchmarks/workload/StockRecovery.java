package io.spg99.benchmarks.workload;

import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.measure.ProcessorTime;
import io.spg99.harness.LocalPostgres;
import io.spg99.postgres.PgControl;
import io.spg99.postgres.WalFiles;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.postgres.wal.record.MalformedWalException;
import io.spg99.postgres.wal.record.WalRecordWalker;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * The crash recovery of a stock server.
 *
 * @param away the time from the crash to the first row
 */
public record StockRecovery(Duration away, ReplayFigures replay) {

    /**
     * Recovery removes the WAL, so its blocks are counted before the restart. That time does not count.
     *
     * @param endClients runs after the crash, because the server would spend CPU time on refusing them
     */
    public static StockRecovery measure(LocalPostgres server, Runnable endClients, String firstRow) throws Exception {
        long crashed = System.nanoTime();
        server.crash();
        long down = System.nanoTime() - crashed;
        endClients.run();
        ChangedBlocks blocks = new ChangedBlocks();
        long walBytes = readWal(server.data(), blocks);

        long started = System.nanoTime();
        server.launch().ready().toCompletableFuture().get(MeasuredDatabase.LIMIT.toSeconds(), TimeUnit.SECONDS);
        Duration recovery = Duration.ofNanos(System.nanoTime() - started);
        CommonSteps.executeAndClose(server.connect(), firstRow);
        Duration away = Duration.ofNanos(down + System.nanoTime() - started);
        Duration cpu = Duration.ofNanos(ProcessorTime.of(HeavyWork.processes(server)));
        return new StockRecovery(away, new ReplayFigures(walBytes, blocks.count(), recovery, cpu));
    }

    /** Returns the number of bytes from the redo point to the end of the WAL. */
    private static long readWal(Path data, ChangedBlocks blocks) throws IOException {
        PgControl control = PgControl.read(data);
        int size = control.segmentSize();
        WalRecordWalker walker = WalRecordWalker.withListener(
                control.systemIdentifier(), size, WalHistory.of(control.timeline(), Lsn.ZERO), control.redo(), blocks);
        for (Lsn at = control.redo().segmentStart(size); ; at = at.plus(size)) {
            Path file =
                    data.resolve("pg_wal").resolve(WalFiles.segmentName(control.timeline(), at.segment(size), size));
            if (!Files.exists(file) || !walk(walker, at, file)) {
                return walker.recordEnd().minus(control.redo());
            }
        }
    }

    /** As for PostgreSQL itself, the WAL ends at the first bytes that are no record. */
    private static boolean walk(WalRecordWalker walker, Lsn at, Path segment) throws IOException {
        try {
            walker.accept(at, ByteBuffer.wrap(Files.readAllBytes(segment)));
            return true;
        } catch (MalformedWalException end) {
            return false;
        }
    }
}
