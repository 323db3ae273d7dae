package io.spg99.client;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The help pages of the server program, which starts ten times more slowly than the client. {@code ServerHelpTest}
 * writes their file from that program, and fails if the file is out of date.
 */
final class ServerHelp {

    private static final String BEFORE_PAGE = "\n== ";

    private ServerHelp() {}

    /** Returns a command for each page, with the options of the real one. Its action prints the page. */
    static List<Command> commands() {
        try (InputStream in = Objects.requireNonNull(ServerHelp.class.getResourceAsStream("server-help.txt"))) {
            return Stream.of(new String(in.readAllBytes(), StandardCharsets.UTF_8).split(BEFORE_PAGE))
                    .skip(1)
                    .map(ServerHelp::command)
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The first line has the name and the options, with semicolons between them. */
    private static Command command(String section) {
        int end = section.indexOf('\n');
        List<String> head = List.of(section.substring(0, end).split("; "));
        String page = section.substring(end + 1);
        return new Command(
                head.getFirst(),
                "",
                page,
                head.stream().skip(1).map(form -> Command.Option.of(form, "")).toList(),
                List.of(),
                call -> call.caller().out().print(page));
    }

    static boolean has(String firstWord) {
        return Help.PLATFORM.stream().anyMatch(row -> row.getFirst().equals(firstWord));
    }
}
