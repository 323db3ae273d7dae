package io.spg99.lifecycle.http;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * What another machine needs to join, in one word: {@code secret.fingerprint.url[,url]}.
 *
 * @param fingerprint of the authority: tells whether it is the right server that answers
 * @param urls        of control nodes
 */
public record JoinToken(String secret, String fingerprint, List<String> urls) {

    private static final Pattern FORM = Pattern.compile("[A-Za-z0-9_-]{20,}\\.[0-9a-f]{64}\\.https?://[!-~]+");

    public JoinToken {
        urls = List.copyOf(urls);
    }

    /** Empty if it is none, or not all of it. */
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
