package io.spg99.postgres;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Finds the lines of a server's log that say why the whole server has failed. A session's FATAL ends only that session. */
final class FailureLines {

    /** The dynamic linker's message for a library that it skips. */
    private static final Predicate<String> NOT_LOADED = begins("ERROR: ld\\.so:.*from LD_PRELOAD cannot be preloaded");

    /** A server uses no prefix before it has read its configuration, and PostgreSQL's default one if that sets none. */
    private static final String UNNAMED_PROCESS = "(\\d{4}-\\S+ \\S+ \\S+ \\[\\d+] )?";

    private static final Predicate<String> PANIC = begins(loggedBy("[^:]+") + "PANIC:  ");

    private static final Predicate<String> FATAL =
            begins(loggedBy("(postmaster|startup|checkpointer|background writer|walwriter)") + "FATAL:  ");

    private static final String BY_POSTMASTER = loggedBy("postmaster") + "LOG:  ";

    /** Background workers exit with code 1 at any error and at every shutdown. */
    private static final Predicate<String> CHILD_DIED = begins(BY_POSTMASTER
            + "(?!background worker .* exit code 1$).* \\(PID \\d+\\) (was terminated by|exited with exit code) ");

    private static final Predicate<String> SHUTDOWN =
            begins(BY_POSTMASTER + "(received \\w+ shutdown request|performing immediate shutdown)");

    private FailureLines() {}

    private static String loggedBy(String process) {
        return "(\\[\\d+] " + process + " (\\w{5} )?|" + UNNAMED_PROCESS + ")";
    }

    /** A tenant's error or statement may have the same words, but not at the beginning of a line. */
    private static Predicate<String> begins(String regex) {
        Pattern pattern = Pattern.compile(regex);
        return line -> pattern.matcher(line).lookingAt();
    }

    static boolean saysThatALibraryIsMissing(String line) {
        return NOT_LOADED.test(line);
    }

    /** Returns the first error that ends a server and the postmaster's report of a dead process, as far as they exist. */
    static Optional<String> failure(List<String> lines) {
        Optional<String> error = first(lines, PANIC.or(NOT_LOADED)).or(() -> first(lines, FATAL));
        Optional<String> death = first(lines, CHILD_DIED).map(FailureLines::message);
        return error.map(line -> line + death.map(report -> "; " + report).orElse(""))
                .or(() -> death);
    }

    /** Returns the postmaster's report that something has made it shut down. */
    static Optional<String> shutdown(List<String> lines) {
        return first(lines, SHUTDOWN).map(line -> "the postmaster has logged: " + message(line));
    }

    private static Optional<String> first(List<String> lines, Predicate<String> wanted) {
        return lines.stream().filter(wanted).findFirst();
    }

    private static String message(String line) {
        return line.split("LOG:  ", 2)[1];
    }
}
