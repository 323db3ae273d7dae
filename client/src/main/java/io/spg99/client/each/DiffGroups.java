package io.spg99.client.each;

import io.spg99.base.text.Digests;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Groups databases by their schema diffs against one template. It keeps a digest of each diff, and few texts. */
final class DiffGroups {

    /** Further diffs are told apart by their digests alone. The server cuts one diff at about a quarter of this. */
    static final int MOST_CHARACTERS = 8 << 20;

    /** @param diff without the two lines that name the databases */
    record Difference(String diff, Json changes) {}

    /**
     * @param truncated the server has cut the diff, so the databases may differ from each other in the rest
     * @param difference empty if it was not kept
     */
    record Group(boolean identical, boolean truncated, Optional<Difference> difference, List<DatabaseName> databases) {}

    private final Map<String, Group> byDigest = new HashMap<>();
    private long characters;

    /** @throws Failure if the answer is no diff, as from a proxy */
    synchronized void add(DatabaseName database, Json answer) {
        boolean identical = answer.isTrue("identical");
        boolean truncated = answer.isTrue("truncated");
        if (!identical && answer.items("changes").isEmpty()) {
            throw Failure.failed("the server's answer is no schema diff");
        }
        Difference difference = new Difference(
                answer.text("diff").replaceFirst("\\A--- .*\n\\+\\+\\+ .*\n", ""), answer.get("changes"));
        String whole = truncated + difference.changes().line() + difference.diff();
        byDigest.computeIfAbsent(Digests.sha256Hex(whole), digest -> {
                    boolean fits = identical || characters + whole.length() <= MOST_CHARACTERS;
                    characters += fits ? whole.length() : 0;
                    return new Group(
                            identical, truncated, Optional.of(difference).filter(any -> fits), new ArrayList<>());
                })
                .databases()
                .add(database);
    }

    /** Returns the databases without a difference first, and then the largest group. Each has its names in order. */
    synchronized List<Group> sorted() {
        byDigest.values().forEach(group -> group.databases().sort(Comparator.comparing(DatabaseName::toString)));
        return byDigest.values().stream()
                .sorted(Comparator.comparing((Group group) -> !group.identical())
                        .thenComparingInt(group -> -group.databases().size())
                        .thenComparing(group -> group.databases().getFirst().toString()))
                .toList();
    }
}
