package io.spg99.postgres.wal;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The lineage of a timeline's WAL: which generation wrote which part. From term to term, the generation increases and
 * the begin never decreases. A term ends where the next one begins, and the last one is open. A lineage is equivalent
 * to PostgreSQL's timeline history file of its last term.
 *
 * <p>A lineage may be <em>cut</em>: it then lacks its oldest terms, which the WAL archive keeps as long as their WAL.
 */
public record WalHistory(List<Term> terms) {

    /** No writer starts while so many generations have written since the newest snapshot. */
    public static final int MAX_TERMS_WITHOUT_SNAPSHOT = 10_000;

    /** The terms since the newest snapshot, and two chunks before it. A lineage that was stored uncut can have more. */
    public static final int MAX_TERMS_IN_MESSAGE = 12_000;

    /** The TLI of initdb and of a seal, with which every timeline begins. */
    private static final int FIRST_GENERATION = 1;

    /** A cut lineage has a field of its own in a message. */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    record Encoded(@Nullable List<Term> terms, @Nullable List<Term> newestTerms) {}

    /** One generation's part of the WAL, from {@code begin} on. */
    public record Term(int generation, Lsn begin) {}

    public WalHistory {
        terms = List.copyOf(terms);
        if (terms.isEmpty()) {
            throw new IllegalArgumentException("a history has at least one term");
        }
        for (int i = 1; i < terms.size(); i++) {
            Term before = terms.get(i - 1);
            Term term = terms.get(i);
            if (term.generation() <= before.generation() || term.begin().isBefore(before.begin())) {
                throw new IllegalArgumentException("terms out of order: before=" + before + " term=" + term);
            }
        }
    }

    public static WalHistory of(int generation, Lsn begin) {
        return new WalHistory(List.of(new Term(generation, begin)));
    }

    @JsonValue
    Encoded encode() {
        return isCut() ? new Encoded(null, terms) : new Encoded(terms, null);
    }

    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    static WalHistory decode(Encoded encoded) {
        return new WalHistory(
                Objects.requireNonNull(encoded.terms() != null ? encoded.terms() : encoded.newestTerms()));
    }

    public boolean isCut() {
        return first().generation() > FIRST_GENERATION;
    }

    /** Whether the generation that wrote the byte at {@code position} was cut off. */
    public boolean lacks(Lsn position) {
        return isCut() && position.isBefore(begin());
    }

    public Term first() {
        return terms.getFirst();
    }

    public Lsn begin() {
        return terms.getFirst().begin();
    }

    public Term last() {
        return terms.getLast();
    }

    /** This history with a new last term; the term before it ends at {@code begin}. */
    public WalHistory append(int generation, Lsn begin) {
        List<Term> longer = new ArrayList<>(terms);
        longer.add(new Term(generation, begin));
        return new WalHistory(longer);
    }

    /** This history up to {@code end}, without terms that hold no byte before it. */
    public WalHistory upTo(Lsn end) {
        return part(0, Math.max(1, countWhile(term -> term.begin().isBefore(end))));
    }

    /** This history without the terms that end before {@code position}. */
    public WalHistory from(Lsn position) {
        return part(Math.max(0, countWhile(term -> term.begin().isBefore(position)) - 1), terms.size());
    }

    /** This history without the generations below that one. It keeps at least the last term. */
    public WalHistory fromGeneration(int generation) {
        return part(Math.min(indexOf(generation), terms.size() - 1), terms.size());
    }

    /** This history without the generations above that one. It keeps at least the first term. */
    public WalHistory upToGeneration(int generation) {
        return part(0, Math.max(1, countWhile(term -> term.generation() <= generation)));
    }

    /** This history with those terms of {@code older} that precede it. The caller must know that none lies in between. */
    public WalHistory precededBy(WalHistory older) {
        int count = older.countWhile(
                term -> term.generation() < first().generation() && term.begin().isBefore(begin()));
        return count == 0
                ? this
                : new WalHistory(Stream.concat(older.terms.stream().limit(count), terms.stream())
                        .toList());
    }

    private WalHistory part(int from, int to) {
        return to - from == terms.size() ? this : new WalHistory(terms.subList(from, to));
    }

    /** Returns the index of that generation's term, or else of the next one. */
    public int indexOf(int generation) {
        return countWhile(term -> term.generation() < generation);
    }

    /** Uses a binary search, because each commit calls it. The condition must hold for the first terms only. */
    private int countWhile(Predicate<Term> condition) {
        int low = 0;
        int high = terms.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (condition.test(terms.get(middle))) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** The generation that wrote the byte at {@code position}, which is not before {@link #begin}. */
    public int generationAt(Lsn position) {
        int begun = countWhile(term -> !term.begin().isAfter(position));
        if (begun == 0) {
            throw new IllegalArgumentException("before the history: position=" + position + " begin=" + begin());
        }
        return terms.get(begun - 1).generation();
    }

    /** Returns where the generation that wrote the byte at {@code position} ends, but no more than {@code end}. */
    public Lsn termEnd(Lsn position, Lsn end) {
        return endOf(countWhile(term -> !term.begin().isAfter(position)) - 1, end);
    }

    /** End of term {@code index} when the WAL as a whole ends at {@code end}. */
    public Lsn endOf(int index, Lsn end) {
        return index + 1 < terms.size() ? Lsn.min(terms.get(index + 1).begin(), end) : end;
    }

    /**
     * Returns the last position that this WAL, which ends at {@code end}, shares with another one, which ends at
     * {@code otherEnd}. If they share no term, it returns the smaller begin. The comparison begins at the later cut,
     * because a generation has only one lineage before it.
     */
    public Lsn commonEnd(Lsn end, WalHistory other, Lsn otherEnd) {
        Lsn common = Lsn.min(begin(), other.begin());
        int first = Math.max(first().generation(), other.first().generation());
        for (int i = indexOf(first), j = other.indexOf(first); i < terms.size() && j < other.terms.size(); i++, j++) {
            if (!terms.get(i).equals(other.terms.get(j))) {
                break;
            }
            Lsn mine = endOf(i, end);
            Lsn theirs = other.endOf(j, otherEnd);
            common = Lsn.max(common, Lsn.min(mine, theirs));
            if (!mine.equals(theirs)) {
                break;
            }
        }
        return common;
    }

    /**
     * The generation whose segment file holds the newest bytes of segment {@code segment}. For a segment before a cut it
     * is the first generation, as it is for PostgreSQL with the same history file.
     */
    public int generationOfSegment(long segment, int segmentSize) {
        int begun = countWhile(term -> term.begin().segment(segmentSize) <= segment);
        return terms.get(Math.max(0, begun - 1)).generation();
    }
}
