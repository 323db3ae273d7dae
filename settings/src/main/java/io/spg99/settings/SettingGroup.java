package io.spg99.settings;

import java.util.Locale;

/** The heading under which the Console shows a {@link DatabaseSetting}. The names are public. */
public enum SettingGroup {
    /** How large the server is, and when it sleeps. */
    COMPUTE,
    /** Who may connect, and how clients share server connections. */
    CONNECTIONS,
    /** How much the database may store and write. */
    LIMITS,
    /** What runs inside the server, and how it treats text. */
    POSTGRES,
    /** The servers and consumers that follow the writer. */
    REPLICATION,
    /** What does not affect how the database runs. */
    OTHER,
    /** A wrong value can delete the database or its history, so the Console sets these apart. */
    DELETION;

    /** The name in the API. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }
}
