package io.spg99.operations.recovery;

import io.spg99.base.input.TextFile;
import io.spg99.base.input.UserError;
import java.io.Console;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Gets the passphrase of a key file from the first source that is present. It is never an argument, because all users
 * of the machine can see arguments.
 *
 * @param file named by {@code --passphrase-file}
 * @param variable the value of {@link #VARIABLE}
 * @param terminal shows a prompt, and returns what was typed
 */
public record Passphrase(Optional<Path> file, Optional<String> variable, Optional<UnaryOperator<String>> terminal) {

    public static final String VARIABLE = "SPG99_PASSPHRASE";

    private static final int SHORTEST = 8;

    /** Uses this process's environment and terminal. */
    public static Passphrase from(Optional<Path> file) {
        return new Passphrase(
                file,
                Optional.ofNullable(System.getenv(VARIABLE)).filter(value -> !value.isEmpty()),
                Optional.ofNullable(System.console()).map(console -> prompt -> ask(console, prompt)));
    }

    private static String ask(Console console, String prompt) {
        char[] typed = console.readPassword("%s", prompt);
        return typed == null ? "" : new String(typed);
    }

    /** Returns the passphrase of an existing file. */
    String read() {
        return clean(file.map(path -> TextFile.read("--passphrase-file", path))
                .or(() -> variable)
                .or(() -> terminal.map(typed -> typed.apply("Passphrase: ")))
                .orElseThrow(() -> new UserError("there is no terminal to ask for the passphrase:"
                        + " give --passphrase-file FILE, or set " + VARIABLE)));
    }

    /** Returns the passphrase for a new file. A terminal asks twice. */
    String choose() {
        String chosen = read();
        if (chosen.codePointCount(0, chosen.length()) < SHORTEST) {
            throw new UserError("the passphrase must have at least %d characters".formatted(SHORTEST));
        }
        if (file.isEmpty()
                && variable.isEmpty()
                && !clean(terminal.orElseThrow().apply("Passphrase again: ")).equals(chosen)) {
            throw new UserError("the two passphrases differ, so nothing was written");
        }
        return chosen;
    }

    /** Removes what editors and shells add. */
    private static String clean(String text) {
        String passphrase = text.replaceFirst("^\uFEFF", "").replaceFirst("[\r\n]++\\z", "");
        // Different passphrases would become the same one, and the right one would fail under another locale.
        if (passphrase.contains("\uFFFD")) {
            throw new UserError("the passphrase has bytes that are not valid text: save it as UTF-8, and give it with"
                    + " --passphrase-file FILE");
        }
        return passphrase;
    }

    @Override
    public String toString() {
        return "Passphrase[]";
    }
}
