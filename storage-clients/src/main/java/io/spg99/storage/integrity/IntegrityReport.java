package io.spg99.storage.integrity;

import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The result of a verification or a repair.
 *
 * @param objects how many objects were checked
 * @param bytes how many bytes were read
 * @param damaged how many objects are damaged now; {@code damage} has the worst of them
 */
public record IntegrityReport(long objects, long bytes, int damaged, List<Damage> damage, List<Damage> repaired) {

    /** With this limit, a report fits into one message between nodes. */
    private static final int MOST_LISTED = 25;

    public IntegrityReport {
        damage = List.copyOf(damage);
        repaired = List.copyOf(repaired);
    }

    public static IntegrityReport of(long objects, long bytes, List<Damage> damage, List<Damage> repaired) {
        return new IntegrityReport(objects, bytes, damage.size(), worst(damage), worst(repaired));
    }

    /** Returns this report with further objects that are damaged, or that were repaired. */
    public IntegrityReport and(List<Damage> moreDamage, List<Damage> moreRepaired) {
        return new IntegrityReport(
                objects,
                bytes,
                damaged + moreDamage.size(),
                worst(Stream.concat(damage.stream(), moreDamage.stream()).toList()),
                worst(Stream.concat(repaired.stream(), moreRepaired.stream()).toList()));
    }

    private static List<Damage> worst(List<Damage> all) {
        return all.stream()
                .sorted(Comparator.comparing(Damage::effect))
                .limit(MOST_LISTED)
                .map(Damage::abbreviated)
                .toList();
    }
}
