package io.spg99.client.transfer.dump;

import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** The commands of psql that a script may have. None of them is run: they only print, or change how psql prints. */
final class PsqlCommands {

    /** A plain name, a quoted name, or the form that pg_dump uses for other names. A user can follow it. */
    private static final Pattern CONNECT = Pattern.compile(
            "(?:([\\p{L}\\w.$-]+)|\"((?:[^\"]|\"\")+)\"|'([^'\\\\]+)'|(-reuse-previous=on \"dbname=(?:[^\"]|\"\")+\"))"
                    + "(?:\\s+(?:[\\w.$-]+|\"[^\"]+\"))?\\s*;*\\s*(?:--.*)?");

    private static final Pattern DISPLAY =
            Pattern.compile("\\\\(echo|qecho|warn|timing|pset|x|a|t|conninfo|l\\+?|list|d[a-zA-Z]{0,3}\\+?);?");

    private static final Pattern DISPLAY_VARIABLE =
            Pattern.compile("(ON_ERROR_STOP|QUIET|ECHO|VERBOSITY|SHOW_CONTEXT)(\\s+'?\\w+'?)?\\s*;?");

    private PsqlCommands() {}

    static boolean connects(ScriptItem.MetaCommand command) {
        return List.of("\\c", "\\connect").contains(command.name());
    }

    /**
     * Returns the database that the command connects to, if it names one.
     *
     * @throws BadDump if psql would do something that an import does not
     */
    static Optional<String> check(ScriptItem.MetaCommand command, ScriptText text) throws BadDump {
        String arguments = command.arguments();
        Matcher connect = CONNECT.matcher(arguments);
        if (connects(command) && connect.matches()) {
            return IntStream.rangeClosed(1, connect.groupCount())
                    .mapToObj(connect::group)
                    .filter(name -> name != null && !name.equals("-"))
                    .findFirst();
        }
        boolean harmless = switch (command.name()) {
            // The dashes are the first line of a further dump, if this one has no final line end.
            case "\\restrict", "\\unrestrict" -> arguments.matches("[A-Za-z0-9]+(--)?");
            // pg_dump writes SQL_ASCII before a \connect to a name that needs quotes.
            case "\\encoding" -> arguments.equals("SQL_ASCII") || text.isIn(arguments.replaceAll("[';]", ""));
            case "\\set", "\\unset" -> DISPLAY_VARIABLE.matcher(arguments).matches();
            // Outside the rows of a COPY, this line has nothing to end.
            case "\\." -> arguments.isEmpty();
            // Outside quotes, a backslash begins another command or SQL. A backtick runs a program.
            default ->
                DISPLAY.matcher(command.name()).matches()
                        && !arguments.replaceAll("'[^']*'", "").matches(".*[\\\\`].*");
        };
        if (!harmless) {
            throw BadDump.at(
                    command.line(),
                    "%s is a psql command that an import cannot run in this form; remove the line"
                            .formatted(command.name().replaceFirst("(?s)^(.[A-Za-z_]{1,20}|..).*", "$1")));
        }
        return Optional.empty();
    }
}
