package io.spg99.tests.support;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.harness.client.Browser;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;

/** A running {@code spg99 login --sso}, as a person at a terminal completes it. */
public record SsoLogin(Cli.Running command) {

    private static final Pattern LINK = Pattern.compile("http\\S+/#/confirm-login/\\S+(?=\\s)");

    public String awaitLink() {
        return Awaitility.await("the link")
                .until(this::link, Optional::isPresent)
                .orElseThrow();
    }

    private Optional<String> link() throws IOException {
        String printed = Files.readString(command.out()) + Files.readString(command.err());
        assertTrue(command.process().isAlive(), printed);
        return LINK.matcher(printed).results().map(MatchResult::group).findFirst();
    }

    /** Fails unless the command succeeds. The browser is at its link, and has signed in. */
    public void confirmIn(Browser browser) throws IOException, InterruptedException {
        browser.click(".confirm button", "Show the code");
        try (Writer input = command.process().outputWriter(StandardCharsets.UTF_8)) {
            input.write(browser.text(".confirm pre") + "\n");
        }
        command.await().good();
    }
}
