package io.spg99.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.FakeApiServer.Outcome;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.command.Command.Option;
import io.spg99.client.io.Failure;
import io.spg99.client.io.ShellCaller;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** An option that is given twice adds up or is refused. */
class RepeatedOptionsTest {

    private static Call call(Command command, String... words) {
        ShellCaller caller = new ShellCaller(
                Map.of(), Path.of(""), InputStream.nullInputStream(), System.out, System.err, Optional.empty());
        return new Call(command, List.of(words), caller);
    }

    @Test
    void noOptionOfAnyCommandLosesAValue() {
        Set<String> lists = new TreeSet<>();
        for (Command command : Main.commands()) {
            for (Option option : command.allOptions().toList()) {
                option.names().forEach(name -> repeat(command, option, name));
                if (option.isList()) {
                    lists.add(option.name());
                }
            }
        }
        assertEquals(
                Set.of(
                        "--accept",
                        "--allowed-addresses",
                        "--can",
                        "--exclude-extension",
                        "--env",
                        "--exclude-schema",
                        "--ignore-roles",
                        "--preload-libraries",
                        "--prune-branches-of",
                        "--tenant",
                        "--remove-claim",
                        "--remove-label",
                        "--roles"),
                lists);
    }

    private static void repeat(Command command, Option option, String firstName) {
        String name = option.name();
        String where = command.name() + " " + firstName;
        if (option.value().isEmpty()) {
            assertTrue(call(command, firstName, name).has(name), where);
            return;
        }
        List<String> values = option.choices().isEmpty() ? List.of("a", "b") : option.choices();
        String first = values.getFirst();
        String second = name + "=" + values.getLast();
        assertEquals(first, call(command, firstName, first, name, first).required(name), where);
        if (option.isList()) {
            assertEquals("a,b", call(command, firstName, first, second).required(name), where);
        } else if (option.value().equals(Option.PAIR)) {
            assertEquals("a\nb", call(command, firstName, first, second).required(name), where);
        } else {
            Failure refusal = assertThrows(Failure.class, () -> call(command, firstName, first, second), where);
            assertEquals(name + " is given twice with different values; give it once", refusal.getMessage());
        }
    }

    @Test
    void anOptionBeforeTheCommandCountsToo() {
        assertEquals(
                new Outcome(
                        Failure.WRONG_CALL,
                        "",
                        "spg99: --profile is given twice with different values; give it once\n"),
                FakeApiServer.run(Map.of(), Path.of(""), "", "--profile", "test", "db", "list", "--profile", "live"));
    }
}
