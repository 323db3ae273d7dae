package io.spg99.cluster.recovery;

import io.spg99.storage.backup.CopyPass;
import java.time.Duration;
import java.util.Locale;
import java.util.function.Consumer;

/** Prints a line every few seconds while a pass copies. Thread-safe. */
final class CopyProgress implements CopyPass.Progress {

    private static final Duration INTERVAL = Duration.ofSeconds(5);

    private final Consumer<String> say;
    private long saidAt = System.nanoTime();
    private int timelines;
    private int timelinesDone;
    private long objects;
    private long bytes;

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
                        ? "The catalog is copied. Copying %d more timelines …".formatted(count)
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

    private void sayIfDue() {
        if (System.nanoTime() - saidAt >= INTERVAL.toNanos()) {
            saidAt = System.nanoTime();
            say.accept("  " + copied()
                    + (timelines == 0 ? "" : ", %d of %d timelines".formatted(timelinesDone, timelines)));
        }
    }

    synchronized String copied() {
        return String.format(Locale.ROOT, "%d objects (%.1f MiB)", objects, bytes / (double) (1 << 20));
    }
}
