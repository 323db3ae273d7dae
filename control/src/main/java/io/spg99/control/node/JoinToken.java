package io.spg99.control.node;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Holds what another machine needs to join, in one word: {@code secret.fingerprint.url[,url]}.
 *
 * @param fingerprint that of the CA, by which the machine recognizes the platform's API
 * @param urls        those of the control nodes
 */
public record JoinToken(String secret, String fingerprint, List<String> urls) {

    private static final Pattern FORM = Pattern.compile("[A-Za-z0-9_-]{20,}\\.[0-9a-f]{64}\\.https?://[!-~]+");

    public JoinToken {
        urls = List.copyOf(urls);
    }

    /** Returns empty if the word is not a complete token. */
    public static Optional<JoinToken> parse(String word) {
        if (!FORM.matcher(word).matches()) {
            return Optional.empty();
        }
        String[] parts = word.split("\\.", 3);
        return Optional.of(new JoinToken(parts[0], parts[1], List.of(parts[2].split(","))));
    }

    public String word() {
        return secret + "." + fingerprint + "." + String.join(",", urls);
    }

    @Override
    public String toString() {
        return "JoinToken[urls=" + urls + "]";
    }
}
