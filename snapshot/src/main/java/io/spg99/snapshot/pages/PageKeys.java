package io.spg99.snapshot.pages;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import java.util.regex.Pattern;

/** The names of the objects that a Pageserver caches and serves. */
public final class PageKeys {

    /**
     * The content of such an object never changes. Manifests are left out, because a name is used again if its first
     * manifest had to be withdrawn.
     */
    private static final Pattern SERVED =
            Pattern.compile("timelines/[0-9a-f]{32}/(layers|estate|start)/[A-Za-z0-9][A-Za-z0-9._-]{0,99}");

    private static final int ID_START = "timelines/".length();
    private static final int ID_END = ID_START + 32;

    private PageKeys() {}

    public static boolean isServed(String key) {
        return SERVED.matcher(key).matches();
    }

    /** Returns the timeline that owns a served object. */
    public static TimelineId timelineOf(String key) {
        return new TimelineId(key.substring(ID_START, ID_END));
    }

    /** Returns the prefix of a timeline's shutdown states, each of which has the name of its snapshot. */
    public static String shutdownStates(TimelineId timeline) {
        return "timelines/" + timeline + "/estate/";
    }

    /** Returns the key of the shutdown state that a generation leaves if its WAL ends at {@code end}. */
    public static String shutdownState(TimelineId timeline, int generation, Lsn end) {
        return shutdownStates(timeline) + "%016X-%08X".formatted(end.value(), generation);
    }

    public static String prewarmLists(TimelineId timeline) {
        return "timelines/" + timeline + "/hot/";
    }

    public static String startObjects(TimelineId timeline) {
        return "timelines/" + timeline + "/start/";
    }

    /** Returns the key of the {@link Basebackup} of the snapshot at which this generation shut down. */
    public static String startObject(TimelineId timeline, int generation) {
        return startObjects(timeline) + "%08X".formatted(generation);
    }
}
