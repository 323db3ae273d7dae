package io.spg99.catalog.login;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.catalog.login.LoginRules.Decision;
import io.spg99.catalog.login.LoginRules.OwnRole;
import io.spg99.catalog.login.LoginRules.Shared;
import io.spg99.catalog.login.LoginRules.Visitor;
import io.spg99.compute.role.SharedRole.Way;
import io.spg99.gateway.login.AddressRanges;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LoginRulesTest {

    private static Visitor fromAnywhere(boolean createdb, boolean createrole, boolean member) {
        return new Visitor(createdb, createrole, member, addresses("any"), Optional.of(addresses("any")), List.of());
    }

    private static AddressRanges addresses(String text) {
        return AddressRanges.parse(text.equals("any") ? List.of() : List.of(text));
    }

    @Test
    void anOwnRoleCountsUntilItIsShared() {
        assertEquals(Decision.ADMITTED, LoginRules.decide(new OwnRole(false)));
        assertEquals(Decision.SHARED_SINCE, LoginRules.decide(new OwnRole(true)));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # way      | alone          | beside an own role
            FIRST      | ADMITTED       | ADMITTED
            RECEIVED   | ADMITTED       | HIDDEN
            EVERYWHERE | ADMITTED       | HIDDEN
            LISTED     | LACKS_CREATEDB | HIDDEN
            """)
    void aSharedRoleCountsWhereTheDatabaseHasIt(Way way, Decision alone, Decision besideOwn) {
        Visitor plain = fromAnywhere(false, false, false);

        assertEquals(alone, LoginRules.decide(new Shared(way, false, plain)));
        assertEquals(besideOwn, LoginRules.decide(new Shared(way, true, plain)));
    }

    @ParameterizedTest
    @CsvSource({"false, false, ADMITTED", "true, false, HAS_OTHER_RIGHTS", "false, true, HAS_OTHER_RIGHTS"})
    void aRoleWithCreatedbVisitsPostgresIfItHasNoOtherRight(boolean createrole, boolean member, Decision expected) {
        assertEquals(
                expected, LoginRules.decide(new Shared(Way.LISTED, false, fromAnywhere(true, createrole, member))));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # postgres  | first database | all its databases | decision
            any         | any            | any               | ADMITTED
            10.0.0.0/8  | any            | any 10.1.0.0/16   | ADMITTED
            10.1.0.0/16 | 10.0.0.0/8     | 10.0.0.0/8        | ADMITTED
            any         | 10.0.0.0/8     | 10.0.0.0/8 any    | OTHER_ADDRESSES
            10.0.0.0/8  | 10.1.0.0/16    | 10.1.0.0/16       | OTHER_ADDRESSES
            any         | purged         | any               | ADMITTED
            any         | purged         | any 10.0.0.0/8    | OTHER_ADDRESSES
            any         | purged         | ''                | OTHER_ADDRESSES
            """)
    void aVisitOpensNoFurtherAddress(String postgres, String first, String all, Decision expected) {
        Visitor visitor = new Visitor(
                true,
                false,
                false,
                addresses(postgres),
                Optional.of(first).filter(text -> !text.equals("purged")).map(LoginRulesTest::addresses),
                Stream.of(all.split(" ", -1))
                        .filter(text -> !text.isEmpty())
                        .map(LoginRulesTest::addresses)
                        .toList());

        assertEquals(expected, LoginRules.decide(new Shared(Way.LISTED, false, visitor)));
    }
}
