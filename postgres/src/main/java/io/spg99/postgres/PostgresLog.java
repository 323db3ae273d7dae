package io.spg99.postgres;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/**
 * Passes a server's log lines on to the logger {@code postgres}. Errors and warnings that the tenant's own statements
 * cause are logged at DEBUG, because they may hold the tenant's data and say nothing about the server. So are the lines
 * that accompany a message, such as a detail, because they may quote a statement.
 */
public final class PostgresLog {

    private static final Logger LOG = LoggerFactory.getLogger("postgres");
    private static final Pattern SEVERITY = Pattern.compile("\\b(PANIC|FATAL|ERROR|WARNING|LOG):  ");

    /**
     * Matches the prefix that {@code log_line_prefix = '[%p] %b '} writes, with or without {@code %e}, and a severity.
     */
    private static final Pattern PROCESS =
            Pattern.compile("^\\[\\d+] ([a-z ]+) (?:[0-9A-Z]{5} )?(?:PANIC|FATAL|ERROR|WARNING|LOG):  ");

    /** Processes that run no statement of a tenant. Autovacuum and background workers do. */
    private static final Set<String> OWN = Set.of(
            "postmaster",
            "startup",
            "checkpointer",
            "background writer",
            "walwriter",
            "walsender",
            "walreceiver",
            "archiver",
            "autovacuum launcher");

    /** The beginnings of messages that are the same at every wake or sleep, and that explain no failure. */
    private static final List<String> ROUTINE = List.of(
            "listening on ",
            "specified neither ",
            "entering standby mode",
            "consistent recovery state reached",
            "received promote request",
            "redo is not required",
            "selected new timeline ID",
            "archive recovery complete",
            "standby \"",
            "aborting any active transactions");

    private PostgresLog() {}

    /**
     * Returns a sink for the log of a server that has a tenant or will get one. {@code context} becomes the logging
     * context (MDC).
     *
     * <p>Its {@code log_line_prefix} must be {@code '[%p] %b '} or {@code '[%p] %b %e '}.
     */
    public static Consumer<String> sink(Map<String, String> context) {
        return sink(context, line -> {
            Matcher process = PROCESS.matcher(line);
            return process.find() && OWN.contains(process.group(1)) && !isRoutine(line, process.end());
        });
    }

    private static boolean isRoutine(String line, int message) {
        return ROUTINE.stream().anyMatch(beginning -> line.startsWith(beginning, message));
    }

    /** Returns a sink for a server that no tenant can reach, so none of its messages is lowered to DEBUG. */
    public static Consumer<String> platformSink(Map<String, String> context) {
        return sink(context, line -> SEVERITY.matcher(line).find());
    }

    private interface Filter {
        boolean isAboutTheServer(String line);
    }

    private static Consumer<String> sink(Map<String, String> context, Filter filter) {
        Map<String, String> mdc = Map.copyOf(context);
        return line -> {
            mdc.forEach(MDC::put);
            write(line, filter);
        };
    }

    private static void write(String line, Filter filter) {
        Matcher severity = SEVERITY.matcher(line);
        String word = severity.find() ? severity.group(1) : "";
        if (word.equals("PANIC")) {
            LOG.error(line);
        } else if (word.equals("FATAL") || filter.isAboutTheServer(line)) {
            LOG.info(line);
        } else {
            LOG.debug(line);
        }
    }
}
