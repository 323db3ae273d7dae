package io.spg99.storage.safekeeper;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The name of a Safekeeper. It names either one of the three seats, or the store that holds a seat. A seat's name is
 * also the Safekeeper's application_name at the writer, as in {@code ANY 2 (sk1, sk2, sk3)}. The first store of a seat
 * has the seat's name. A replacement has a suffix, as in {@code sk1-2-9f31c07a}, so that its answers are never mistaken
 * for those of its predecessor.
 */
public record SafekeeperId(@JsonValue String value) implements Comparable<SafekeeperId> {

    private static final Pattern FORM = Pattern.compile("(sk[1-9][0-9]{0,3})(?:-([1-9][0-9]{0,5})-([0-9a-f]{8}))?");

    private static final int FIRST_TURN = 1;

    /** The three Safekeepers of a timeline; two of them are its quorum. */
    public static final List<SafekeeperId> ALL =
            List.of(new SafekeeperId("sk1"), new SafekeeperId("sk2"), new SafekeeperId("sk3"));

    public static final int QUORUM = 2;

    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    public SafekeeperId {
        if (!FORM.matcher(value).matches()) {
            throw new IllegalArgumentException("not a Safekeeper id (sk1, sk2, sk3): id=" + value);
        }
    }

    /**
     * Returns the name of a store that holds this seat.
     *
     * @param turn how many stores have held the seat, including this one
     * @param store the store's own eight hexadecimal digits
     */
    public SafekeeperId store(int turn, String store) {
        return turn == FIRST_TURN ? seat() : new SafekeeperId(seat() + "-" + turn + "-" + store);
    }

    public SafekeeperId seat() {
        return value.indexOf('-') < 0 ? this : new SafekeeperId(part(1));
    }

    private int turn() {
        return value.indexOf('-') < 0 ? FIRST_TURN : Integer.parseInt(part(2));
    }

    private String part(int group) {
        Matcher matcher = FORM.matcher(value);
        if (!matcher.matches()) {
            throw new IllegalStateException("checked when it was made: id=" + value);
        }
        return matcher.group(group);
    }

    /**
     * Returns true if this store has a later turn than {@code other}, which must have had the same seat. The names
     * break a tie.
     */
    public boolean hasReplaced(SafekeeperId other) {
        return turn() != other.turn() ? turn() > other.turn() : value.compareTo(other.value) > 0;
    }

    @Override
    public int compareTo(SafekeeperId other) {
        return value.compareTo(other.value);
    }

    @Override
    public String toString() {
        return value;
    }
}
