package io.spg99.postgres;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The names that the log shows for the IDs of databases and timelines. Most parts know only an ID, so the few that
 * know the name record it here, and the log's layout adds it to each line. Like the log itself, this is shared by the
 * whole process. It is thread-safe.
 */
public final class LogNames {

    /** Far more than the awake databases of a node. A line whose name was dropped still has its ID. */
    private static final int MOST_IDS = 20_000;

    private static final Pattern ID = Pattern.compile("\\b(?:database=|timeline=|database (?=[\\w-]+:))([\\w-]+)");

    /** The least recently used entry comes first. */
    private static final Map<String, String> NAMES = new LinkedHashMap<>(16, 0.75f, true);

    private LogNames() {}

    /** @param id of a database, or of one of its timelines */
    public static synchronized void put(String id, String tenant, String database) {
        NAMES.put(id, tenant + "/" + database);
        if (NAMES.size() > MOST_IDS) {
            NAMES.remove(NAMES.keySet().iterator().next());
        }
    }

    /** Drops the ID of a purged database, or of its timeline. */
    public static synchronized void remove(String id) {
        NAMES.remove(id);
    }

    /** Returns {@code tenant/name} for the ID of a database or a timeline. */
    public static synchronized Optional<String> of(String id) {
        return Optional.ofNullable(NAMES.get(id));
    }

    /** Returns the name of the first known {@code database=ID}, {@code database ID:} or {@code timeline=ID}. */
    public static Optional<String> in(String message) {
        Matcher ids = ID.matcher(message);
        Optional<String> name = Optional.empty();
        while (name.isEmpty() && ids.find()) {
            name = of(ids.group(1));
        }
        return name;
    }
}
