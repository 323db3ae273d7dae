package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** A command of the manual, and the machine that the comment behind it names. */
record TypedCommand(int machine, String line) {

    private static final Pattern COMMAND = Pattern.compile("(?m)^ *(\\S.*?) +# db(\\d)\\b.*$");

    /** The commands below a heading of a page in docs/operations, with those of its subsections. */
    static List<TypedCommand> below(String page, String heading) throws IOException {
        String text = Files.readString(Path.of("..", "docs", "operations", page));
        int begin = text.indexOf("\n" + heading + "\n");
        assertTrue(begin >= 0, page + " has no heading " + heading);
        String next = "(?m)^#{2," + heading.indexOf(' ') + "} ";
        String section = text.substring(begin + heading.length() + 1).split(next, 2)[0];
        List<TypedCommand> commands = COMMAND.matcher(section)
                .results()
                .map(found -> new TypedCommand(Integer.parseInt(found.group(2)), found.group(1)))
                .toList();
        assertFalse(commands.isEmpty(), page + " has no commands below " + heading);
        return commands;
    }

    boolean startsNode() {
        return line.startsWith("spg99 node ");
    }
}
