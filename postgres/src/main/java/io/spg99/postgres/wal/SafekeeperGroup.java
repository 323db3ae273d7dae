package io.spg99.postgres.wal;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import java.util.Optional;

/** A set of three Safekeepers. Each timeline belongs to one group for its whole life: see {@link TimelineId#group}. */
public record SafekeeperGroup(@JsonValue int number) implements Comparable<SafekeeperGroup> {

    /** A timeline's ID has one byte for the number. */
    public static final int MOST = 255;

    /** What users are told about a number that is not valid. */
    public static final String RULE = "must be a number from 1 to " + MOST;

    /** The group of the system database, and of everything that names no group. */
    public static final SafekeeperGroup FIRST = new SafekeeperGroup(1);

    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    public SafekeeperGroup {
        if (number < 1 || number > MOST) {
            throw new IllegalArgumentException("a Safekeeper group " + RULE + ": group=" + number);
        }
    }

    /** Returns empty unless the text is a valid number. */
    public static Optional<SafekeeperGroup> parse(String text) {
        return Optional.of(text.strip())
                .filter(digits -> digits.matches("[0-9]{1,3}"))
                .map(Integer::parseInt)
                .filter(number -> number >= 1 && number <= MOST)
                .map(SafekeeperGroup::new);
    }

    public boolean isFirst() {
        return number == 1;
    }

    /** Makes a name unique in the cluster, such as {@code g2-sk1}. The first group's names have no prefix. */
    public String qualify(String name) {
        return isFirst() ? name : "g" + number + "-" + name;
    }

    @Override
    public int compareTo(SafekeeperGroup other) {
        return Integer.compare(number, other.number);
    }

    @Override
    public String toString() {
        return Integer.toString(number);
    }
}
