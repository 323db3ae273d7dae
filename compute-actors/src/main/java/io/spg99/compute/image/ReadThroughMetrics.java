package io.spg99.compute.image;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.spg99.snapshot.readthrough.ReadThroughFigures;
import io.spg99.snapshot.readthrough.RelationFile;
import java.util.function.ToLongFunction;

/** The metrics {@code spg99_read_through_…}, summed over a node's caches. Counters are in blocks of 8 kB. */
final class ReadThroughMetrics {

    private ReadThroughMetrics() {}

    /** @return for requests to the Pageserver's store */
    static Timer register(ReadThroughCaches caches, MeterRegistry meters) {
        counter(caches, meters, "hits", "blocks that were local when PostgreSQL read them", ReadThroughFigures::hits);
        counter(caches, meters, "misses", "blocks that PostgreSQL waited for", ReadThroughFigures::misses);
        counter(caches, meters, "read.ahead", "blocks fetched ahead of a read", ReadThroughFigures::aheadBlocks);
        counter(caches, meters, "evictions", "blocks evicted from the cache", ReadThroughFigures::evictedBlocks);
        counter(
                caches,
                meters,
                "failed.reads",
                "reads of PostgreSQL that ended with an I/O error",
                ReadThroughFigures::failedReads);
        FunctionCounter.builder("spg99.read.through.whole.file.blocks", caches, ReadThroughCaches::wholeFileBlocks)
                .description("blocks requested because their file had many single misses")
                .register(meters);
        FunctionCounter.builder(
                        "spg99.read.through.wait.seconds",
                        caches,
                        all -> all.figures().waited().toNanos() / 1e9)
                .description("total time that reads of PostgreSQL waited")
                .register(meters);
        Gauge.builder(
                        "spg99.read.through.resident.bytes",
                        caches,
                        all -> (double) all.figures().residentBlocks() * RelationFile.BLOCK)
                .description("bytes of cached files on the local disk")
                .register(meters);
        Gauge.builder("spg99.read.through.limit.bytes", caches, ReadThroughCaches::limit)
                .description("sum of the caches' shares and hard limits")
                .register(meters);
        Gauge.builder(
                        "spg99.read.through.borrowed.bytes",
                        caches,
                        all -> all.disk().borrowedBytes())
                .description("bytes that caches hold beyond their shares")
                .register(meters);
        Gauge.builder(
                        "spg99.read.through.unused.share.bytes",
                        caches,
                        all -> all.disk().unusedShareBytes())
                .description("bytes that caches can still fetch within their shares")
                .register(meters);
        Gauge.builder("spg99.read.through.disk.free.bytes", caches, ReadThroughCaches::freeBytes)
                .description("free space on the disk of the caches")
                .register(meters);
        return Timer.builder("spg99.read.through.fetch")
                .description("duration of one request for up to 64 blocks of a snapshot")
                .publishPercentileHistogram()
                .register(meters);
    }

    private static void counter(
            ReadThroughCaches caches,
            MeterRegistry meters,
            String name,
            String description,
            ToLongFunction<ReadThroughFigures> figure) {
        FunctionCounter.builder("spg99.read.through." + name, caches, all -> figure.applyAsLong(all.figures()))
                .description(description)
                .register(meters);
    }
}
