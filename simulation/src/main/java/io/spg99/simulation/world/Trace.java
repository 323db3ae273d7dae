package io.spg99.simulation.world;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.Marker;
import org.slf4j.event.Level;
import org.slf4j.helpers.LegacyAbstractLogger;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.helpers.NOPLogger;

/** Keeps the latest events of a run as text. It costs nothing when it is off. */
public final class Trace {

    private final int most;
    private final Deque<String> lines = new ArrayDeque<>();

    private @Nullable SimScheduler scheduler;

    private Trace(int most) {
        this.most = most;
    }

    public static Trace off() {
        return new Trace(0);
    }

    /** Keeps the last {@code most} lines. */
    public static Trace last(int most) {
        return new Trace(most);
    }

    void say(long micros, @Nullable SimProcess who, Supplier<String> what) {
        if (most == 0) {
            return;
        }
        if (lines.size() == most) {
            lines.removeFirst();
        }
        lines.addLast("%,12d µs  %-10s %s".formatted(micros, who == null ? "-" : who, brief(what.get())));
    }

    /** Shortens the text of records, by leaving out what is the same in all of them. */
    private static String brief(String text) {
        return text.replaceAll("(, )?timeline=00112233[0-9a-f]{24}(, | )?", " ")
                .replaceAll("Term\\[generation=(\\d+), begin=([0-9A-F/]+)]", "$1@$2")
                .replaceAll("WalHistory\\[terms=\\[([^]]*)]]", "[$1]")
                .replaceAll("WalSource\\[safekeeper=(sk\\d)[^]]*]", "$1")
                .replaceAll("TimelineBase\\[.*firstWal=[^]]*]", "base");
    }

    /** Adds a line for the process that is running now. */
    public void say(String what) {
        SimScheduler running = scheduler;
        if (running != null) {
            running.say(() -> what);
        }
    }

    public boolean isOn() {
        return most > 0;
    }

    public List<String> lines() {
        return List.copyOf(lines);
    }

    /** Returns a logger that writes the production code's log into this trace. */
    Logger logger(SimScheduler running) {
        scheduler = running;
        return most == 0 ? NOPLogger.NOP_LOGGER : new TraceLogger(running);
    }

    private static final class TraceLogger extends LegacyAbstractLogger {

        private static final long serialVersionUID = 1;

        private final transient SimScheduler scheduler;

        TraceLogger(SimScheduler scheduler) {
            this.scheduler = scheduler;
        }

        @Override
        protected @Nullable String getFullyQualifiedCallerName() {
            return null;
        }

        @Override
        protected void handleNormalizedLoggingCall(
                Level level,
                @Nullable Marker marker,
                String pattern,
                @Nullable Object @Nullable [] arguments,
                @Nullable Throwable cause) {
            scheduler.say(() -> "[" + MessageFormatter.basicArrayFormat(pattern, arguments) + "]");
        }

        @Override
        public boolean isTraceEnabled() {
            return false;
        }

        @Override
        public boolean isDebugEnabled() {
            return true;
        }

        @Override
        public boolean isInfoEnabled() {
            return true;
        }

        @Override
        public boolean isWarnEnabled() {
            return true;
        }

        @Override
        public boolean isErrorEnabled() {
            return true;
        }
    }
}
