package io.spg99.client.command.transfer;

import io.spg99.client.command.Call;
import io.spg99.client.io.Failure;
import io.spg99.client.postgres.Endpoint;
import io.spg99.client.transfer.Difference;
import io.spg99.client.transfer.ImportOptions;
import java.io.BufferedReader;
import java.io.Console;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads the options that {@code db import} and {@code db cutover} share. */
final class ImportArguments {

    private static final int MAX_JOBS = 32;

    private ImportArguments() {}

    /** Returns the value of {@code --from}, or the connection string that it refers to. */
    static String from(Call call) throws IOException {
        String from = call.required("--from");
        if (from.startsWith("env:")) {
            String variable = from.substring("env:".length());
            return call.caller()
                    .variable(variable)
                    .orElseThrow(() -> Failure.wrongCall("--from: the variable %s is not set".formatted(variable)));
        }
        if (!from.equals("-")) {
            return from;
        }
        Optional<Console> terminal = call.caller().terminal();
        String line = terminal.isPresent()
                ? Optional.ofNullable(terminal.get().readPassword("Connection string of the source: "))
                        .map(String::new)
                        .orElse("")
                : new BufferedReader(new InputStreamReader(call.caller().in(), StandardCharsets.UTF_8)).readLine();
        if (line == null || !Endpoint.isDsn(line)) {
            throw Failure.wrongCall("--from -: the first line of the standard input is not a connection string");
        }
        return line;
    }

    static ImportOptions options(Call call) {
        String jobs =
                call.value("--jobs").orElse("" + Math.clamp(Runtime.getRuntime().availableProcessors(), 2, 4));
        if (!jobs.matches("[1-9]\\d?") || Integer.parseInt(jobs) > MAX_JOBS) {
            throw Failure.wrongCall("--jobs %s: must be a number from 1 to %d".formatted(jobs, MAX_JOBS));
        }
        String verify = call.value("--verify").orElse("checksums").toLowerCase(Locale.ROOT);
        if (!verify.matches("checksums?|counts?")) {
            throw Failure.wrongCall("--verify %s: must be checksums or counts".formatted(verify));
        }
        return new ImportOptions(
                Integer.parseInt(jobs),
                names(call, "--exclude-schema"),
                names(call, "--exclude-extension"),
                verify.startsWith("checksum"),
                accepted(call));
    }

    private static Set<Difference> accepted(Call call) {
        Set<Difference> accepted = EnumSet.noneOf(Difference.class);
        for (String word : names(call, "--accept")) {
            accepted.add(Stream.of(Difference.values())
                    .filter(difference -> difference.word().equals(word))
                    .findFirst()
                    .orElseThrow(() -> Failure.wrongCall("--accept %s: must be one of %s"
                            .formatted(
                                    word,
                                    Stream.of(Difference.values())
                                            .map(Difference::word)
                                            .collect(Collectors.joining(", "))))));
        }
        // A user who names a locale has chosen the order.
        if (call.has("--locale")) {
            accepted.add(Difference.SORT_ORDER);
        }
        return accepted;
    }

    static List<String> names(Call call, String option) {
        return Stream.of(call.value(option).orElse("").split(","))
                .map(String::strip)
                .filter(name -> !name.isEmpty())
                .toList();
    }
}
