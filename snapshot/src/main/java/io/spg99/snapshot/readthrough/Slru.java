package io.spg99.snapshot.readthrough;

import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * The directories in which PostgreSQL keeps the status of transactions and the members of multixacts. Read-through treats
 * each like a database, under an OID that PostgreSQL gives to none, and each of its segments like a relation.
 * spg99_readthrough/paths.c has the same OIDs.
 */
public enum Slru {
    MULTIXACT_OFFSETS(9000, "pg_multixact/offsets/"),
    XACT(9001, "pg_xact/"),
    MULTIXACT_MEMBERS(9002, "pg_multixact/members/");

    /** PostgreSQL's SLRU_PAGES_PER_SEGMENT. */
    public static final int SEGMENT_BLOCKS = 32;

    private static final List<Slru> ALL = List.of(values());
    private static final HexFormat HEX = HexFormat.of().withUpperCase();
    private static final int LEAST_DIGITS = 4;
    private static final int MOST_DIGITS = 6;

    private final int database;
    private final String prefix;

    Slru(int database, String prefix) {
        this.database = database;
        this.prefix = prefix;
    }

    public RelationFile segment(int number) {
        return new RelationFile(database, number, RelationFile.Fork.MAIN, 0);
    }

    static boolean hasOid(int database) {
        return database >= MULTIXACT_OFFSETS.database && database <= MULTIXACT_MEMBERS.database;
    }

    static String path(RelationFile segment) {
        int digits = Math.ceilDiv(Integer.SIZE - Integer.numberOfLeadingZeros(segment.relation()), 4);
        return ALL.get(segment.database() - MULTIXACT_OFFSETS.database).prefix
                + HEX.toHexDigits(segment.relation(), Math.max(LEAST_DIGITS, digits));
    }

    /** Returns empty unless the path is that of a segment, spelled as PostgreSQL does. */
    public static Optional<RelationFile> parse(String path) {
        for (Slru slru : ALL) {
            int from = slru.prefix.length();
            if (path.startsWith(slru.prefix) && isNumber(path, from)) {
                return Optional.of(slru.segment(HexFormat.fromHexDigits(path, from, path.length())));
            }
        }
        return Optional.empty();
    }

    private static boolean isNumber(String path, int from) {
        for (int i = from; i < path.length(); i++) {
            if (!HexFormat.isHexDigit(path.charAt(i)) || path.charAt(i) > 'F') {
                return false;
            }
        }
        int digits = path.length() - from;
        return digits == LEAST_DIGITS || (digits > LEAST_DIGITS && digits <= MOST_DIGITS && path.charAt(from) != '0');
    }
}
