package io.spg99.server.cli;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.base.input.UserError;
import io.spg99.base.thread.Blocking;
import io.spg99.compute.log.ShownText;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Copies warnings, errors and changes of membership to standard error, where systemd and container runtimes collect
 * them. A reader that stalls must not stall the node, so one thread writes the lines, and drops them when too many
 * wait. The log file has them all. See logback.xml.
 */
public final class ConsoleLog extends UnsynchronizedAppenderBase<ILoggingEvent> {

    private static final String VARIABLE = "SPG99_LOG_FORMAT";
    private static final String PROPERTY = "spg99.log.console";
    private static final String TEXT = "text";
    private static final String JSON = "json";

    /** The INFO lines of these loggers report changes of membership, or the end of a problem. */
    private static final Set<String> NOTABLE =
            Set.of("membership", "io.spg99.operations.health.HealthCollector", "io.spg99.server.health.HealthChecks");

    static final int MOST_WAITING = 1000;

    /** An error is often the last line before the process ends, so its caller waits this long for it to be written. */
    private static final Duration ERROR_WAIT = Duration.ofMillis(100);

    private final PrintStream out = System.err;
    private final PatternLayout text = new PatternLayout();
    private final DatabaseNameConverter names = new DatabaseNameConverter();
    private final ThreadPoolExecutor writer = new ThreadPoolExecutor(
            1,
            1,
            0,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(MOST_WAITING),
            Thread.ofPlatform().daemon().name("console-log").factory(),
            new ThreadPoolExecutor.DiscardPolicy());

    private String format = "";

    /**
     * Must be called before the first logger is made.
     *
     * @param byDefault whether the lines are written although the environment names no format
     */
    static void enable(boolean byDefault) {
        String asked = System.getenv().getOrDefault(VARIABLE, "");
        if (!Set.of("", TEXT, JSON).contains(asked)) {
            throw new UserError("%s=%s: must be text or json".formatted(VARIABLE, asked));
        }
        if (byDefault || !asked.isEmpty()) {
            System.setProperty(PROPERTY, asked.isEmpty() ? TEXT : asked);
        }
    }

    /** Gives a progress message of a node the format of its log, because collectors read both streams as one. */
    static String progress(String message) {
        return JSON.equals(System.getProperty(PROPERTY))
                ? json(Instant.now(), Level.INFO, "node", message).toString()
                : message;
    }

    /** Called by Logback. Any format but text and json writes nothing. */
    public void setFormat(String format) {
        this.format = format;
    }

    /** Called by Logback. */
    public void setPattern(String pattern) {
        text.setPattern(pattern);
    }

    @Override
    public void start() {
        text.setContext(getContext());
        if (format.equals(TEXT)) {
            text.start();
        }
        super.start();
    }

    @Override
    protected void append(ILoggingEvent event) {
        if (!(format.equals(TEXT) || format.equals(JSON)) || !isWanted(event)) {
            return;
        }
        String line = format.equals(JSON) ? json(event) + "\n" : text.doLayout(event);
        boolean keepsUp = writer.getQueue().isEmpty();
        CompletableFuture<Void> written = CompletableFuture.runAsync(
                () -> {
                    out.print(line);
                    out.flush();
                },
                writer);
        if (keepsUp && event.getLevel().equals(Level.ERROR)) {
            Blocking.awaitEnd(written, ERROR_WAIT);
        }
    }

    /** {@link ServerMain} prints the failure of a command itself. */
    private static boolean isWanted(ILoggingEvent event) {
        return event.getLevel().isGreaterOrEqual(Level.WARN)
                ? !event.getLoggerName().equals(ServerMain.class.getName())
                : NOTABLE.contains(event.getLoggerName());
    }

    private ObjectNode json(ILoggingEvent event) {
        ObjectNode line = json(
                event.getInstant(),
                event.getLevel(),
                event.getLoggerName(),
                names.convert(event) + event.getFormattedMessage());
        String database = event.getMDCPropertyMap().get("database");
        if (database != null) {
            line.put("database", ShownText.harmless(database));
        }
        if (event.getThrowableProxy() != null) {
            line.put(
                    "exception",
                    ThrowableProxyUtil.asString(event.getThrowableProxy())
                            .lines()
                            .map(ShownText::harmless)
                            .collect(Collectors.joining("\n")));
        }
        return line;
    }

    private static ObjectNode json(Instant time, Level level, String logger, String message) {
        return JsonNodeFactory.instance
                .objectNode()
                .put("time", time.toString())
                .put("level", level.toString())
                .put("logger", logger)
                .put("message", ShownText.harmless(message.replace('\n', ' ')));
    }

    @Override
    public void stop() {
        writer.shutdown();
        super.stop();
    }
}
