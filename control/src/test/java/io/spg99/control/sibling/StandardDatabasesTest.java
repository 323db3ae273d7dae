package io.spg99.control.sibling;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.compute.sibling.SiblingAnswer.Sibling;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StandardDatabasesTest {

    @ParameterizedTest
    @ValueSource(ints = {0, 496, 497, 498, 499, 500, 501})
    void whereverAPageEnds_eachNameIsListedOnceAndAStoredOneKeepsItsRow(int earlierNames) {
        TreeSet<String> stored = new TreeSet<>(List.of("shop", "template1", "zoo"));
        IntStream.range(0, earlierNames).forEach(i -> stored.add("db" + i));
        List<Sibling> listed = new ArrayList<>();

        List<Sibling> page;
        do {
            String after = listed.isEmpty() ? "" : listed.getLast().name();
            page = StandardDatabases.addTo(
                    stored.tailSet(after, false).stream()
                            .limit(SiblingStatements.PAGE)
                            .map(name ->
                                    new Sibling(name, name, Optional.empty(), false, true, false, 0, Optional.empty()))
                            .toList(),
                    after,
                    "shop",
                    Optional.empty(),
                    true);
            listed.addAll(page);
        } while (page.size() == SiblingStatements.PAGE);

        assertEquals(
                List.copyOf(stored),
                listed.stream().map(Sibling::id).filter(id -> !id.isEmpty()).toList());
        assertEquals(
                List.of("postgres", "template0"),
                listed.stream()
                        .filter(row -> row.id().isEmpty())
                        .map(Sibling::name)
                        .toList());
    }
}
