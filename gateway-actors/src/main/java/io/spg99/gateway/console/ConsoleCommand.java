package io.spg99.gateway.console;

import io.spg99.pgwire.SqlError;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/** A statement of the admin console. */
public sealed interface ConsoleCommand {

    record Show(ConsoleSubject subject) implements ConsoleCommand {}

    /** A SET statement. Drivers send these when they connect, so they are accepted and ignored. */
    record Set() implements ConsoleCommand {}

    record Help() implements ConsoleCommand {}

    /** An empty statement. */
    record Nothing() implements ConsoleCommand {}

    /**
     * @param target name of a database, {@code user.name}, or its id; empty for all
     */
    record Act(Action action, Optional<String> target) implements ConsoleCommand {}

    /** A statement that cannot be parsed. */
    record Wrong(SqlError error) implements ConsoleCommand {}

    enum Action {
        /** Lets running transactions finish, and holds new ones back. */
        PAUSE,
        RESUME,
        /** Disconnects all clients of the database. */
        KILL,
        /** Closes each server connection as soon as it is unused. */
        RECONNECT
    }

    String HELP = """
            SHOW POOLS | CLIENTS | SERVERS | STATS | DATABASES | LEASES | PINNED | LISTS | CONFIG | VERSION | HELP
            PAUSE [database]      transactions end, none begins; returns when all have ended
            RESUME [database]
            KILL database         drops its clients
            RECONNECT [database]  closes server connections when nobody uses them
            A database is named by its name, by user.name, or by its id.""";

    Pattern SPACE = Pattern.compile("\\s+");

    static ConsoleCommand parse(String text) {
        String statement = text.strip();
        while (statement.endsWith(";")) {
            statement = statement.substring(0, statement.length() - 1).strip();
        }
        if (statement.isEmpty()) {
            return new Nothing();
        }
        List<String> words = List.of(SPACE.split(statement));
        String verb = words.getFirst().toUpperCase(Locale.ROOT);
        if (verb.equals("SET")) {
            return new Set();
        }
        if (words.size() <= 2) {
            if (verb.equals("SHOW") && words.size() == 2) {
                String subject = words.get(1);
                return subject.equalsIgnoreCase("HELP")
                        ? new Help()
                        : ConsoleSubject.parse(subject)
                                .<ConsoleCommand>map(Show::new)
                                .orElseGet(ConsoleCommand::wrong);
            }
            Optional<String> target = words.stream().skip(1).findFirst().map(ConsoleCommand::name);
            for (Action action : Action.values()) {
                if (action.name().equals(verb) && (target.isPresent() || action != Action.KILL)) {
                    return new Act(action, target);
                }
            }
        }
        return wrong();
    }

    /** Removes the quotes of a quoted name, as PostgreSQL does. */
    private static String name(String word) {
        return word.length() > 1 && word.startsWith("\"") && word.endsWith("\"")
                ? word.substring(1, word.length() - 1).replace("\"\"", "\"")
                : word;
    }

    private static Wrong wrong() {
        return new Wrong(new SqlError("42601", "unrecognized admin console command", "SHOW HELP lists the commands."));
    }
}
