package io.spg99.server.settings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigList;
import com.typesafe.config.ConfigParseOptions;
import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigValue;
import io.spg99.base.input.TextFile;
import io.spg99.base.input.UserError;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Parses a file of settings, and finds what HOCON reads differently from what its writer meant. No message repeats a
 * value, because it may be a password.
 */
final class SettingsSyntax {

    private static final String QUOTES =
            "has single or typographic quotes, which do not quote a value here: use \"double quotes\"";

    private static final String OPENING = "['\u2018\u2019\u201C\u201D\u201E\u00AB]";
    private static final Pattern QUOTED = Pattern.compile(OPENING + ".*['\u2018\u2019\u201C\u201D\u00BB];?");
    private static final Pattern QUOTE_IN_LINE = Pattern.compile("[^#]*?[=:\\[,]\\s*" + OPENING);
    private static final Pattern SECRET_IN_LINE = Pattern.compile("(?i)password|secret|token|key|url|://");

    private final Path file;
    private final String text;

    /** @throws UserError if the file cannot be read */
    SettingsSyntax(Path file) {
        this.file = file;
        this.text = TextFile.read("--config", file);
    }

    /** @throws UserError naming the line that cannot be parsed */
    Config parse() {
        try {
            return unresolved().resolve();
        } catch (ConfigException.Parse e) {
            throw unparsed(e);
        } catch (ConfigException e) {
            throw new UserError("--config " + e.getMessage());
        }
    }

    /** Returns the file and those that it includes, with their substitutions and without comments. */
    String source() {
        return unresolved().root().render(ConfigRenderOptions.concise());
    }

    /** Only a parser that reads the file itself finds the files that it includes, but it reads only UTF-8. */
    private Config unresolved() {
        return isReadByParser()
                ? ConfigFactory.parseFile(file.toFile())
                : ConfigFactory.parseString(text, ConfigParseOptions.defaults().setOriginDescription(file.toString()));
    }

    private boolean isReadByParser() {
        try {
            return Files.isRegularFile(file)
                    && new String(Files.readAllBytes(file), StandardCharsets.UTF_8)
                            .replace("\r\n", "\n")
                            .endsWith(text);
        } catch (IOException e) {
            return false;
        }
    }

    private UserError unparsed(ConfigException.Parse failure) {
        int number = failure.origin() == null ? -1 : failure.origin().lineNumber();
        String line = line(number);
        if (QUOTE_IN_LINE.matcher(line).lookingAt()) {
            return new UserError("--config %s, line %d: a value %s".formatted(file, number, QUOTES));
        }
        // The parser quotes the text at which it stopped, and it may notice a mistake only in the next line.
        if (SECRET_IN_LINE.matcher(line(number - 1) + line).find()) {
            return new UserError(("--config %s, line %d: this line or the one before it cannot be read:"
                            + " put a value with characters such as : / $ + = @ in \"double quotes\"")
                    .formatted(file, number));
        }
        return new UserError("--config " + failure.getMessage());
    }

    /** Returns why a value is probably not what was meant. Whatever stands in double quotes is taken as meant. */
    Optional<String> mistake(ConfigValue value) {
        if (value instanceof ConfigList list) {
            return list.stream().flatMap(item -> mistake(item).stream()).findFirst();
        }
        return value.unwrapped() instanceof String word
                ? mistake(word, line(value.origin().lineNumber()))
                : Optional.empty();
    }

    private static Optional<String> mistake(String word, String line) {
        if (word.indexOf('\uFFFD') >= 0) {
            return Optional.of("has bytes that are not UTF-8: save the file as UTF-8");
        }
        // If the value does not appear literally in its line, it has escapes or comes from the environment.
        if (!line.contains(word) || line.contains('"' + word + '"')) {
            return Optional.empty();
        }
        if (QUOTED.matcher(word).matches()) {
            return Optional.of(QUOTES);
        }
        return word.endsWith(";")
                ? Optional.of("ends with a semicolon, which would be part of the value: remove it")
                : Optional.empty();
    }

    private String line(int number) {
        return number < 1 ? "" : text.lines().skip(number - 1L).findFirst().orElse("");
    }
}
