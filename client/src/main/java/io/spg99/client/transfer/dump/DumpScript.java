package io.spg99.client.transfer.dump;

import java.io.IOException;
import java.util.Collection;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The statements of a plain dump of one database. It skips the {@link PsqlCommands} that need no effect here, and
 * refuses all others. It also leaves out what {@code --clean} drops, because the target is empty.
 */
public final class DumpScript {

    private static final String HEADER = "PostgreSQL database dump";
    private static final String TRAILER = "PostgreSQL database dump complete";
    private static final String CLUSTER_HEADER = "PostgreSQL database cluster dump";
    private static final Pattern VERSION = Pattern.compile("Dumped from database version (\\d{1,3})\\b.*");

    /** With --clean, a view that has a circular dependency is first replaced by one that selects only NULLs. */
    private static final String PLACEHOLDER = "AS SELECT NULL : :";

    /** The comment that pg_dump writes before each object. Only this tells the schema of a statement. */
    private static final Pattern ENTRY =
            Pattern.compile("(?:\\w+ for )?Name: (.*); Type: ([A-Z ]+); Schema: (.*); Owner:.*");

    private final Collection<String> excludedSchemas;
    private final Set<String> schemas = new HashSet<>();
    private final ScriptText text;
    private final ScriptReader reader;
    private Optional<String> database = Optional.empty();
    private Optional<Integer> serverVersion = Optional.empty();
    private Optional<Long> earlyHeader = Optional.empty();
    private int sessions = 1;
    private boolean trailerDue;
    private boolean statementDue;
    private boolean onlyPreambleSoFar = true;
    private boolean inExcludedSchema;

    public DumpScript(ScriptText text, Collection<String> excludedSchemas) {
        this.excludedSchemas = excludedSchemas;
        this.text = text;
        this.reader = new ScriptReader(text.utf8());
    }

    public ScriptText text() {
        return text;
    }

    /** Returns the schemas that the comments have named so far, including the excluded ones. */
    public Set<String> schemas() {
        return Set.copyOf(schemas);
    }

    /** Returns the major version of the dumped server, once the header has been read. */
    public Optional<Integer> serverVersion() {
        return serverVersion;
    }

    /** Returns how many sessions psql would have begun so far. */
    public int sessions() {
        return sessions;
    }

    /** Whether a dump has ended after a whole statement, but without its last comment. Ask at the end. */
    public boolean lacksLastComment() {
        return trailerDue;
    }

    /** Returns the first line on which a dump begins although the one before it lacks its last comment. */
    public Optional<Long> earlyHeader() {
        return earlyHeader;
    }

    public Optional<DumpStatement> next() throws IOException {
        for (Optional<ScriptItem> item = reader.next(); item.isPresent(); item = reader.next()) {
            switch (item.get()) {
                case ScriptItem.Comment comment -> read(comment);
                case ScriptItem.MetaCommand command -> check(command);
                case DumpStatement statement -> {
                    statementDue = false;
                    if (isWanted(statement)) {
                        return Optional.of(statement);
                    }
                }
            }
        }
        if (trailerDue && (statementDue || onlyPreambleSoFar)) {
            throw BadDump.truncated("it lacks pg_dump's last comment, '" + TRAILER + "'");
        }
        return Optional.empty();
    }

    /** See {@link ScriptReader#copyRows}. */
    public <E extends Exception> long copyRows(ScriptReader.Rows<E> rows) throws IOException, E {
        return reader.copyRows(rows);
    }

    private void read(ScriptItem.Comment comment) throws BadDump {
        switch (comment.text()) {
            case HEADER -> beginDump(comment.line());
            // If a file has no final line end, cat appends the first line of the next one.
            case TRAILER, TRAILER + "--" -> {
                trailerDue = false;
                inExcludedSchema = false;
            }
            case CLUSTER_HEADER ->
                throw new BadDump("this file is from pg_dumpall and describes a whole server, but import fills one"
                        + " database; dump each database with pg_dump, or import it from its DSN");
            default -> {
                Matcher version = VERSION.matcher(comment.text());
                if (version.matches()) {
                    serverVersion = Optional.of(Integer.parseInt(version.group(1)));
                }
                Matcher entry = ENTRY.matcher(comment.text());
                statementDue |= comment.text().matches("(\\w+ for )?Name: .*");
                if (entry.matches()) {
                    String schema = schema(entry.group(1), entry.group(2), entry.group(3));
                    schemas.add(schema);
                    inExcludedSchema = excludedSchemas.contains(schema);
                }
            }
        }
    }

    /** People join a schema and its rows into one file, and each part may end as a file of its own may. */
    private void beginDump(long line) throws BadDump {
        if (trailerDue && statementDue) {
            throw BadDump.truncated(
                    "a second dump begins on line %d, where the first lacks a statement".formatted(line));
        }
        if (trailerDue && earlyHeader.isEmpty()) {
            earlyHeader = Optional.of(line);
        }
        trailerDue = true;
        // A last comment that is cut short reads like a header, and no statement follows it.
        statementDue = true;
        inExcludedSchema = false;
    }

    /** A schema, its comment and its privileges are in no schema themselves. */
    private static String schema(String name, String type, String schema) {
        if (type.equals("SCHEMA")) {
            return name;
        }
        return schema.equals("-") && name.startsWith("SCHEMA ")
                ? name.replaceFirst("SCHEMA \"?(.*?)\"?$", "$1").replace("\"\"", "\"")
                : schema;
    }

    private void check(ScriptItem.MetaCommand command) throws BadDump {
        Optional<String> connected = PsqlCommands.check(command, text);
        sessions += PsqlCommands.connects(command) ? 1 : 0;
        if (connected.isEmpty() || connected.equals(database)) {
            return;
        }
        // A script can connect to another database first, to create its own.
        if (!onlyPreambleSoFar
                || database.filter(name -> !name.matches("postgres|template1")).isPresent()) {
            throw BadDump.at(
                    command.line(),
                    "\\connect changes to a second database, but import fills one; dump each with pg_dump");
        }
        database = connected;
    }

    private boolean isWanted(DumpStatement statement) throws BadDump {
        if (statement.startsWith("SET client_encoding")) {
            if (!text.isIn(statement.value(3))) {
                throw BadDump.at(
                        statement.line(),
                        "the encoding changes from %s to %s, but a file must have one, which it names at its top"
                                .formatted(text.encoding(), statement.value(3)));
            }
            return false;
        }
        if (onlyPreambleSoFar && isCleaning(statement)) {
            return false;
        }
        onlyPreambleSoFar &= statement.startsWith("SET")
                || statement.startsWith("SELECT pg_catalog . set_config")
                || statement.has(1, "DATABASE")
                || statement.contains("ON DATABASE")
                || statement.has(1, "ROLE")
                || (statement.has(1, "USER") && !statement.has(2, "MAPPING"));
        // pg_dump sets the parameters for an object before its comment.
        return !inExcludedSchema || statement.startsWith("SET") || statement.startsWith("RESET");
    }

    private static boolean isCleaning(DumpStatement statement) {
        return statement.startsWith("DROP")
                || (statement.startsWith("ALTER") && statement.contains("DROP"))
                || statement.startsWith("SELECT pg_catalog . lo_unlink")
                || statement.startsWith("UPDATE pg_catalog . pg_database")
                || (statement.startsWith("CREATE OR REPLACE VIEW") && statement.contains(PLACEHOLDER));
    }
}
