package io.spg99.storage.safekeeper;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Seed;
import java.io.ByteArrayOutputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.channels.Channels;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

/**
 * Writers, readers and a collector work on one archive. Before any request, the caller may crash, or others may run
 * whole operations. One thread does everything, so a seed always gives the same schedule.
 */
class WalArchivePropertyTest {

    private static final int SEGMENT = 256;
    private static final int STEPS = 120;
    private static final TimelineId TIMELINE = new TimelineId("0123456789abcdef0123456789abcdef");

    @Test
    void givenCrashesAndConcurrentWork_whenTheArchiveIsRead_thenItHasTheTrueWalAndLineage() {
        long first = Seed.get();
        for (long seed = first; seed < first + Rounds.of(150, 10_000); seed++) {
            try {
                new World(new Random(seed)).run();
            } catch (IOException | RuntimeException | AssertionError e) {
                throw new AssertionError("repeat it with -Dspg99.seed=" + seed, e);
            }
        }
    }

    private static final class Crash extends IOException {}

    /** What a Database actor has reported at some time. */
    private record Report(WalHistory history, Lsn end) {}

    private static final class World {

        private final Random random;
        private final WatchedBucket bucket = new WatchedBucket();
        private final WalArchive archive = new WalArchive(bucket, TIMELINE, SEGMENT, 1);
        private final byte[] wal = new byte[40 * SEGMENT];
        private final TimelineBase base;
        private final List<Report> reports = new ArrayList<>();

        /** The writers that are not in a call. */
        private final List<ArchiveWriter> writers = new ArrayList<>();

        private WalHistory history;
        private Lsn written;
        private Lsn confirmed;
        private Lsn keptFrom;
        private int depth;

        World(Random random) {
            this.random = random;
            random.nextBytes(wal);
            // Some timelines cross 1/0, where the names of segments change their middle part.
            Lsn start = new Lsn(random.nextBoolean() ? 3 * SEGMENT : (1L << 32) - 5 * SEGMENT);
            base = new TimelineBase(TIMELINE, 1, SEGMENT, start, Arrays.copyOf(wal, 40));
            history = base.history();
            written = base.end();
            confirmed = base.end();
            keptFrom = start;
            reports.add(new Report(history, written));
            writers.add(newWriter());
            writers.add(newWriter());
        }

        private ArchiveWriter newWriter() {
            return new ArchiveWriter(
                    archive,
                    base,
                    random::nextBoolean,
                    new Semaphore(2),
                    ArchiveWriter.Listener.NONE,
                    LineageChunking.DEFAULT);
        }

        void run() throws IOException {
            bucket.watcher = (request, key) -> {
                while (depth < 3 && random.nextInt(8) == 0) {
                    step();
                }
                if (random.nextInt(40) == 0) {
                    throw new Crash();
                }
            };
            for (int i = 0; i < STEPS; i++) {
                step();
            }
            bucket.watcher = (request, key) -> {};
            store(reports.getLast());
            archive.deleteBefore(Lsn.ZERO);
            checkEnd();
            read(archive.begin(base), written);
            checkNothingIsSuperseded();
        }

        private void step() throws IOException {
            depth++;
            try {
                switch (random.nextInt(12)) {
                    case 0, 1, 2, 3, 4 -> {
                        write();
                        store(reports.getLast());
                    }
                    case 5 -> store(reports.get(random.nextInt(reports.size())));
                    case 6, 7 -> checkEnd();
                    case 8, 9 -> {
                        Lsn from = between(keptFrom, confirmed);
                        read(from, between(from, confirmed));
                    }
                    case 10 -> archive.deleteBefore(Lsn.ZERO);
                    default -> {
                        keptFrom = between(keptFrom, confirmed);
                        archive.deleteBefore(keptFrom);
                    }
                }
            } catch (Crash e) {
                // The operation ends here, with whatever it has done.
            } finally {
                depth--;
            }
        }

        private Lsn between(Lsn from, Lsn to) {
            return from.plus(random.nextLong(to.minus(from) + 1));
        }

        private void write() {
            while (random.nextInt(12) == 0) {
                history = history.append(history.last().generation() + 1 + random.nextInt(9), written);
            }
            long length = switch (random.nextInt(25)) {
                case 0 -> random.nextInt(4 * SEGMENT);
                case 1 -> SEGMENT - written.offset(SEGMENT);
                default -> random.nextInt(12);
            };
            written = Lsn.min(written.plus(length), base.start().plus(wal.length));
            reports.add(new Report(history, written));
        }

        private void store(Report report) throws IOException {
            ArchiveWriter writer = writers.isEmpty() ? newWriter() : writers.remove(random.nextInt(writers.size()));
            try {
                writer.store(report.history(), base.start(), report.end(), WalSupplier.of(base.start(), wal));
                confirmed = Lsn.max(confirmed, report.end());
            } finally {
                writers.add(random.nextInt(30) == 0 ? newWriter() : writer);
            }
        }

        private void checkEnd() throws IOException {
            Lsn least = confirmed;
            WalArchive.End found = archive.end(base);
            assertFalse(found.end().isBefore(least), found + " is before the confirmed end " + least);
            assertFalse(found.end().isAfter(written), found + " is after the written end " + written);
            assertEquals(history.upTo(found.end()), found.history());
            confirmed = Lsn.max(confirmed, found.end());
        }

        private void read(Lsn from, Lsn to) throws IOException {
            ByteArrayOutputStream got = new ByteArrayOutputStream();
            try {
                archive.read(base, history.upTo(to), from, to, (at, bytes) -> {
                    assertEquals(from.plus(got.size()), at);
                    Channels.newChannel(got).write(bytes);
                });
                assertEquals(to.minus(from), got.size());
            } catch (FileNotFoundException e) {
                assertTrue(from.plus(got.size()).isBefore(keptFrom.segmentStart(SEGMENT)), e.getMessage());
            }
            int offset = (int) from.minus(base.start());
            assertArrayEquals(Arrays.copyOfRange(wal, offset, offset + got.size()), got.toByteArray());
        }

        private void checkNothingIsSuperseded() throws IOException {
            ArchiveListing listing = archive.objects().list();
            Lsn begin = archive.begin(base);
            assertTrue(listing.histories().size() <= 1 && listing.begins().size() <= 1);
            listing.wal().forEach(object -> assertFalse(object.from().isBefore(begin), object.key()));
            for (ArchivedWal tail : listing.tails()) {
                assertEquals(written.segment(SEGMENT), tail.from().segment(SEGMENT), tail.key());
            }
        }
    }
}
