package io.spg99.postgres.wal;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * The ID of one database's durable history. It has 32 lower-case hexadecimal digits, so it is safe as a file name, an
 * object key and a PostgreSQL user name. It is not PostgreSQL's timeline ID, which is a generation's number.
 *
 * <p>The ID also records the timeline's Safekeeper group. So the group is fixed before the first WAL, and every part
 * that knows the timeline knows its group. The ID ends with a mark and the group's number, except in the first group.
 */
public record TimelineId(@JsonValue String value) {

    private static final Pattern FORM = Pattern.compile("[0-9a-f]{32}");

    /** One random ID in 2^48 has this mark by chance. The catalog's {@code groups.sql} repeats it. */
    private static final String GROUP_MARK = "5afe6709c0de";

    private static final int MARK_START = 18;
    private static final int NUMBER_START = 30;

    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    public TimelineId {
        if (!FORM.matcher(value).matches()) {
            throw new IllegalArgumentException("not a timeline id (32 hexadecimal digits): timeline=" + value);
        }
    }

    public SafekeeperGroup group() {
        int number = value.startsWith(GROUP_MARK, MARK_START) ? Integer.parseInt(value.substring(NUMBER_START), 16) : 0;
        return number == 0 ? SafekeeperGroup.FIRST : new SafekeeperGroup(number);
    }

    /** Turns a random ID into the ID of a new timeline in that group. */
    public TimelineId in(SafekeeperGroup group) {
        return group.equals(group())
                ? this
                : new TimelineId("%s%s%02x".formatted(value.substring(0, MARK_START), GROUP_MARK, group.number()));
    }

    /** Returns the ID's 128 bits as a UUID. */
    public UUID uuid() {
        return new UUID(Long.parseUnsignedLong(value, 0, 16, 16), Long.parseUnsignedLong(value, 16, 32, 16));
    }

    @Override
    public String toString() {
        return value;
    }

    /** Returns empty if the text is no ID. */
    public static Optional<TimelineId> parse(String text) {
        try {
            return Optional.of(new TimelineId(text));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
