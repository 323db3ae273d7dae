package io.spg99.lifecycle.database.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Where an attempt may come from; what it does on its way is in {@code DatabaseTest}. */
class BootTest {

    private static final Set<String> ANY =
            Set.of("None", "Preparing", "AwaitingQuorum", "Starting", "Killing", "BackingOff");

    private static final Map<String, Set<String>> FROM = Map.of(
            "None", ANY,
            "Preparing", ANY,
            "AwaitingQuorum", Set.of("Preparing"),
            "Starting", Set.of("Preparing", "Starting"),
            "Killing", ANY,
            "BackingOff", ANY);

    @Test
    void everyStageComesFromWhereItMayAndFromNowhereElse() {
        assertEquals(
                FROM,
                stages().collect(Collectors.toMap(
                        Class::getSimpleName,
                        to -> stages().filter(from -> Boot.mayBecome(from, to))
                                .map(Class::getSimpleName)
                                .collect(Collectors.toSet()))));
    }

    private static Stream<Class<? extends BootAttempt>> stages() {
        return Arrays.stream(BootAttempt.class.getPermittedSubclasses())
                .map(stage -> stage.asSubclass(BootAttempt.class));
    }
}
