package io.spg99.operations.recovery;

import io.spg99.settings.Plural;
import io.spg99.snapshot.backup.CopyPass;
import java.time.Duration;
import java.util.Locale;
import java.util.function.Consumer;

/** Prints a line every few seconds while a pass copies. Thread-safe. */
final class CopyProgress implements CopyPass.Progress {

    private static final Duration INTERVAL = Duration.ofSeconds(5);

    private static final int MOST_NAMED = 100;

    private final Consumer<String> say;
    private long saidAt = System.nanoTime();
    private int timelines;
    private int timelinesDone;
    private long objects;
    private long bytes;
    private long objectsReread;
    private long bytesReread;
    private long mended;

    CopyProgress(Consumer<String> say) {
        this.say = say;
    }

    @Override
    public synchronized void onRound(int number, int count) {
        timelines = count;
        timelinesDone = 0;
        saidAt = System.nanoTime();
        say.accept(
                number == 1
                        ? "The catalog is copied. Copying %s …".formatted(Plural.of(count, "more timeline"))
                        : "Something is missing. Copying again, because the platform may have changed it …");
    }

    @Override
    public synchronized void onTimeline() {
        timelinesDone++;
        sayIfDue();
    }

    @Override
    public synchronized void onObject(long length) {
        objects++;
        bytes += length;
        sayIfDue();
    }

    @Override
    public synchronized void onReread(long length) {
        objectsReread++;
        bytesReread += length;
        sayIfDue();
    }

    @Override
    public synchronized void onMended(String key) {
        if (++mended <= MOST_NAMED) {
            say.accept("Warning: %s was damaged in the copy, and is mended from the source.".formatted(key));
        }
    }

    private void sayIfDue() {
        if (System.nanoTime() - saidAt >= INTERVAL.toNanos()) {
            saidAt = System.nanoTime();
            say.accept("  " + copied() + " copied, " + reread() + " read again"
                    + (timelines == 0 ? "" : ", %d of %s".formatted(timelinesDone, Plural.of(timelines, "timeline"))));
        }
    }

    synchronized String copied() {
        return amount(objects, bytes);
    }

    synchronized String reread() {
        return amount(objectsReread, bytesReread);
    }

    private static String amount(long objects, long bytes) {
        return String.format(Locale.ROOT, "%s (%.1f MiB)", Plural.of(objects, "object"), bytes / (double) (1 << 20));
    }
}
