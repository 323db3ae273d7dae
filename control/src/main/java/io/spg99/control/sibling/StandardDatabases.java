package io.spg99.control.sibling;

import io.spg99.catalog.tenant.MaintenanceDatabases;
import io.spg99.compute.sibling.SiblingAnswer.Sibling;
import io.spg99.lifecycle.setting.IcuLocale;
import io.spg99.settings.DatabaseSetting;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The databases that every PostgreSQL server has. Tools look for them in {@code pg_database} before any login. */
final class StandardDatabases {

    static final List<String> NAMES = List.of(MaintenanceDatabases.POSTGRES, "template0", "template1");

    private StandardDatabases() {}

    /**
     * Adds those that a page of the list lacks. A row that no longer fits is on the next page.
     *
     * @param after the page has the names that follow this one
     * @param current the caller's database, which its own server lists
     * @param locale the tenant's default
     * @param mayLogIn whether the caller's login would create a maintenance database
     */
    static List<Sibling> addTo(
            List<Sibling> page, String after, String current, Optional<String> locale, boolean mayLogIn) {
        Optional<String> order = IcuLocale.of(
                locale.map(name -> Map.of(DatabaseSetting.LOCALE.field(), name)).orElse(Map.of()));
        Stream<Sibling> missing = NAMES.stream()
                .filter(name -> name.compareTo(after) > 0 && !name.equals(current))
                .filter(name -> page.stream().noneMatch(listed -> listed.name().equals(name)))
                .map(name -> new Sibling(
                        Sibling.NO_ID,
                        name,
                        order,
                        !name.equals(MaintenanceDatabases.POSTGRES),
                        mayLogIn && MaintenanceDatabases.NAMES.contains(name),
                        false,
                        0,
                        Optional.empty()));
        return Stream.concat(page.stream(), missing)
                .sorted(Comparator.comparing(Sibling::name))
                .limit(SiblingStatements.PAGE)
                .toList();
    }
}
