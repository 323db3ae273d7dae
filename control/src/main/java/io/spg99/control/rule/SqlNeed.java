package io.spg99.control.rule;

import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.SqlAccess;
import java.util.Map;

/** The SQL access that a request needs. A key without limits has that of the owner if it has {@code can_create_db}. */
public enum SqlNeed {
    NOTHING("none"),
    /** The request runs with the key's own access. */
    ANY("read, owner or a role"),
    /** The same, for a request that can only write. */
    WRITING("owner or a role"),
    /** The platform reads as the owner, so a role would see more than it may. */
    READING_ALL("read or owner"),
    OWNER("owner");

    private final String words;

    SqlNeed(String words) {
        this.words = words;
    }

    public boolean isMetBy(ApiKey key) {
        return switch (key.sql()) {
            case SqlAccess.None none -> this == NOTHING;
            case SqlAccess.Read read -> this != WRITING && this != OWNER;
            case SqlAccess.Role role -> this != READING_ALL && this != OWNER;
            case SqlAccess.Owner owner -> true;
        };
    }

    /**
     * Refuses a limited key that lacks this access. The permissions decide on other keys.
     *
     * @param subject what needs it, such as "this request"
     */
    public void requireOfLimited(ApiKey key, String subject) {
        if (key.isLimited() && !isMetBy(key)) {
            String has = key.sql().word();
            throw Refused.forbidden(
                    "%s needs the SQL access %s, but this API key has %s".formatted(subject, words, has),
                    Map.of("sql", has));
        }
    }
}
