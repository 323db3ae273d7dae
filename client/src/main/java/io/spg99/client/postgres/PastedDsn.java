package io.spg99.client.postgres;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Reads a connection string as providers' pages and configuration files show it. */
final class PastedDsn {

    /** A line of an .env file or of a shell script. The names of libpq's own keys are in lower case. */
    private static final Pattern VARIABLE =
            Pattern.compile("(?:export\\s+)?[A-Z_]*(?:URL|URI|DSN)\\w*=(.*)", Pattern.DOTALL);

    private static final Pattern QUOTED = Pattern.compile("(?:\"(.*)\"|'(.*)'|`(.*)`|“(.*)”);?", Pattern.DOTALL);
    private static final Pattern COMMAND = Pattern.compile("(?:PG\\w+=(?:'[^']*'|\"[^\"]*\"|\\S*)\\s+)*psql\\s");
    private static final Pattern WORD = Pattern.compile("(?:'[^']*'|\"[^\"]*\"|[^\\s'\"])++");
    private static final Pattern PART_OF_WORD = Pattern.compile("'([^']*)'|\"([^\"]*)\"|([^'\"]+)");

    private static final Map<String, String> OPTIONS = Map.of(
            "-h",
            "host",
            "--host",
            "host",
            "-p",
            "port",
            "--port",
            "port",
            "-U",
            "user",
            "--username",
            "user",
            "-d",
            "dbname",
            "--dbname",
            "dbname");

    private static final Map<String, String> VARIABLES = Map.of(
            "PGPASSWORD",
            "password",
            "PGSSLMODE",
            "sslmode",
            "PGHOST",
            "host",
            "PGPORT",
            "port",
            "PGUSER",
            "user",
            "PGDATABASE",
            "dbname");

    /** In libpq's form, a value before a semicolon would have to be followed by a space and a key. */
    private static final Pattern DOT_NET = Pattern.compile(
            "(?i)(?:host|server|data source|port|database|user ?id|user ?name|uid)\\s*=[^;='\"]*;\\s*[a-z][a-z ]*=");

    private static final Pattern DOT_NET_PAIR = Pattern.compile(
            "\\G[\\s;]*([A-Za-z][A-Za-z ]*)=\\s*(?:\"((?:[^\"]|\"\")*+)\"|'((?:[^']|'')*+)'|([^;]*))\\s*(?:;+\\s*|$)");

    /** The keys are Npgsql's names, in lower case and without spaces. Its other keys are ignored. */
    private static final Map<String, String> DOT_NET_KEYS = Map.ofEntries(
            Map.entry("host", "host"),
            Map.entry("server", "host"),
            Map.entry("datasource", "host"),
            Map.entry("port", "port"),
            Map.entry("database", "dbname"),
            Map.entry("db", "dbname"),
            Map.entry("username", "user"),
            Map.entry("userid", "user"),
            Map.entry("uid", "user"),
            Map.entry("password", "password"),
            Map.entry("pwd", "password"),
            Map.entry("psw", "password"),
            Map.entry("sslmode", "sslmode"),
            Map.entry("rootcertificate", "sslrootcert"),
            Map.entry("sslcertificate", "sslcert"),
            Map.entry("sslkey", "sslkey"),
            Map.entry("channelbinding", "channel_binding"),
            Map.entry("options", "options"));

    private PastedDsn() {}

    /** Removes a variable's name before the text, and quotes around it. */
    static String unwrap(String pasted) {
        Matcher variable = VARIABLE.matcher(pasted.strip());
        String text = (variable.matches() ? variable.group(1) : pasted).strip();
        Matcher quoted = QUOTED.matcher(text);
        return quoted.matches() ? firstGroup(quoted, 1).strip() : text;
    }

    private static String firstGroup(MatchResult match, int from) {
        return IntStream.rangeClosed(from, match.groupCount())
                .mapToObj(match::group)
                .filter(Objects::nonNull)
                .findFirst()
                .orElseThrow();
    }

    static boolean isCommand(String text) {
        return COMMAND.matcher(text).lookingAt();
    }

    /** Reads a call of psql. Nothing in it is run or expanded. */
    static Map<String, String> command(String text) {
        Map<String, String> parameters = new LinkedHashMap<>();
        Deque<String> words = WORD.matcher(text.replace("\\\n", " "))
                .results()
                .map(word -> PART_OF_WORD
                        .matcher(word.group())
                        .results()
                        .map(part -> firstGroup(part, 1))
                        .collect(Collectors.joining()))
                .collect(Collectors.toCollection(ArrayDeque::new));
        while (!words.isEmpty() && !words.peekFirst().equals("psql")) {
            String[] variable = words.removeFirst().split("=", 2);
            if (variable.length == 2 && VARIABLES.containsKey(variable[0])) {
                parameters.put(VARIABLES.get(variable[0]), variable[1]);
            }
        }
        words.pollFirst();
        while (!words.isEmpty()) {
            argument(words, parameters);
        }
        String database = parameters.getOrDefault("dbname", "");
        if (DsnText.isDsn(database) && !isCommand(unwrap(database))) {
            parameters.remove("dbname");
            parameters.putAll(DsnText.parse(database));
        }
        return parameters;
    }

    private static void argument(Deque<String> words, Map<String, String> parameters) {
        String word = words.removeFirst();
        if (!word.startsWith("-")) {
            parameters.putIfAbsent(parameters.containsKey("dbname") ? "user" : "dbname", word);
            return;
        }
        int end = word.startsWith("--") ? (word + "=").indexOf('=') : Math.min(2, word.length());
        String key = OPTIONS.get(word.substring(0, end));
        String value = word.substring(Math.min(word.length(), word.startsWith("--") ? end + 1 : end));
        if (key != null) {
            parameters.put(key, value.isEmpty() ? Objects.requireNonNullElse(words.pollFirst(), "") : value);
        } else if (!List.of("-W", "-w", "--password", "--no-password").contains(word)) {
            throw DsnText.malformed("it has an option of psql other than -h, -p, -U and -d");
        }
    }

    static boolean isDotNet(String text) {
        return DOT_NET.matcher(text).lookingAt();
    }

    static Map<String, String> dotNet(String text) {
        Map<String, String> parameters = new LinkedHashMap<>();
        Matcher pair = DOT_NET_PAIR.matcher(text);
        int end = 0;
        while (pair.find()) {
            String key = DOT_NET_KEYS.get(pair.group(1).replace(" ", "").toLowerCase(Locale.ROOT));
            if (key != null) {
                parameters.put(key, dotNetValue(pair));
            }
            end = pair.end();
        }
        if (end < text.length()) {
            throw DsnText.malformed("a part between its semicolons is not Key=Value");
        }
        parameters.computeIfPresent(
                "sslmode", (key, mode) -> mode.toLowerCase(Locale.ROOT).replaceFirst("^verify-?", "verify-"));
        parameters.computeIfPresent("channel_binding", (key, mode) -> mode.toLowerCase(Locale.ROOT));
        // Npgsql verifies a server with the system's certificates.
        if (parameters.getOrDefault("sslmode", "").equals("verify-full")) {
            parameters.putIfAbsent("sslrootcert", "system");
        }
        String[] address = parameters.getOrDefault("host", "").split(":", -1);
        if (address.length == 2) {
            parameters.put("host", address[0]);
            parameters.put("port", address[1]);
        }
        return parameters;
    }

    private static String dotNetValue(Matcher pair) {
        if (pair.group(2) != null) {
            return pair.group(2).replace("\"\"", "\"");
        }
        return pair.group(3) != null
                ? pair.group(3).replace("''", "'")
                : pair.group(4).strip();
    }
}
