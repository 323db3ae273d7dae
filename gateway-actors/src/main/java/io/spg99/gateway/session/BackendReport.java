package io.spg99.gateway.session;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The state of its session that a backend reports at the end of a transaction. The first comment in the source of the
 * library {@code spg99_session} has the format.
 *
 * @param asks counts the reasons to query for what the report lacks: channels, prepared statements, temporary objects
 * @param defaults counts the changes of the defaults for new sessions
 * @param sequences counts the calls of currval and lastval
 * @param hidden counts the changes of state that no query can show
 * @param loads counts the libraries that were loaded on demand
 * @param locks the session holds advisory locks
 * @param cursors cursors WITH HOLD are open
 * @param buffers the backend has a temporary schema, and {@code temp_buffers} may be fixed
 * @param tracks the backend sends each change of statements, channels and sequence values; see {@link #CHANGE}
 * @param exceeds the settings exceed the library's limit and are left out
 * @param settings the session's settings
 * @param replaced the defaults as they were before the last change
 */
public record BackendReport(
        long asks,
        long defaults,
        long sequences,
        long hidden,
        long loads,
        boolean locks,
        boolean cursors,
        boolean buffers,
        boolean tracks,
        boolean exceeds,
        SessionSettings settings,
        Map<String, String> replaced) {

    /** Stands for the report until the backend has logged in. */
    static final BackendReport NONE =
            new BackendReport(0, 0, 0, 0, 0, false, false, false, false, false, SessionSettings.NONE, Map.of());

    /** The parameter that has the report. No client is shown it. */
    public static final String PARAMETER = "spg99.session";

    /** The startup parameter that asks for the report. */
    public static final String WANTED = "spg99.session_report";

    /** The startup parameter that says whether clients share the connection: {@code shared} or {@code dedicated}. */
    public static final String KIND = "spg99.session_kind";

    /** The parameter that reports one change; {@code session_changes.h} has the format. No client is shown it. */
    public static final String CHANGE = "spg99.change";

    private static final String VERSION = "1 ";
    private static final Pattern NUMBER = Pattern.compile("([a-z]+)=([0-9]+)");
    private static final Pattern PROCESS_ID_READS = Pattern.compile(VERSION + "(?:[a-z]+=[0-9]+ )*?pid=([0-9]{1,18}) ");

    /** Returns how often the backend's clients have called {@code pg_backend_pid}. */
    public static long processIdReads(String text) {
        Matcher count = PROCESS_ID_READS.matcher(text);
        return count.lookingAt() ? Long.parseLong(count.group(1)) : 0;
    }

    /** Returns empty if the text is of another version, or damaged. */
    public static Optional<BackendReport> parse(String text) {
        int flags = text.indexOf("flags=");
        int end = flags < 0 ? -1 : text.indexOf(' ', flags);
        if (!text.startsWith(VERSION) || end < 0) {
            return Optional.empty();
        }
        Map<String, Long> numbers = new HashMap<>();
        Map<String, String> settings = new HashMap<>();
        Map<String, String> replaced = new HashMap<>();
        try {
            NUMBER.matcher(text.substring(0, flags))
                    .results()
                    .forEach(number -> numbers.put(number.group(1), Long.parseLong(number.group(2))));
            for (ReportEntry entry : ReportEntry.parseAll(text.substring(end + 1))) {
                switch (entry.kind()) {
                    case 's', 'c' -> settings.put(entry.name(), entry.value());
                    case 'r' -> settings.put(entry.name(), SessionSettings.EMPTIED);
                    case 'd' -> replaced.put(SessionSettings.folded(entry.name()), entry.value());
                    default -> throw new NumberFormatException("unknown kind of entry");
                }
            }
        } catch (IndexOutOfBoundsException | NumberFormatException e) {
            return Optional.empty();
        }
        String held = text.substring(flags, end);
        return Optional.of(new BackendReport(
                numbers.getOrDefault("ask", 0L),
                numbers.getOrDefault("defaults", 0L),
                numbers.getOrDefault("sequence", 0L),
                numbers.getOrDefault("hidden", 0L),
                numbers.getOrDefault("load", 0L),
                held.indexOf('L') > 0,
                held.indexOf('C') > 0,
                held.indexOf('B') > 0,
                held.indexOf('T') > 0,
                held.indexOf('X') > 0,
                SessionSettings.of(settings),
                Map.copyOf(replaced)));
    }
}
