package io.spg99.settings;

import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The claims of a provider that name an owner, such as a repository, a group or a person. A grant needs one of them. The
 * API shows the list, so that {@code spg99 apply} can refuse a grant before it changes anything.
 *
 * @param forms each is {@code NAME}, or {@code NAME=VALUE} if only some values name an owner; {@code …} stands for any text
 */
public record IdentifyingClaims(List<String> forms) {

    public IdentifyingClaims {
        forms = List.copyOf(forms);
    }

    public boolean anyIn(Map<String, String> claims) {
        return claims.entrySet().stream().anyMatch(claim -> include(claim.getKey(), claim.getValue()));
    }

    public boolean include(String name, String value) {
        return forms.stream()
                .map(form -> form.split("=", 2))
                .anyMatch(form -> fits(form[0], name) && (form.length == 1 || fits(form[1], value)));
    }

    private static boolean fits(String form, String text) {
        return form.contains("…")
                ? text.matches(
                        Stream.of(form.split("…", -1)).map(Pattern::quote).collect(Collectors.joining(".+")))
                : form.equals(text);
    }

    /** Returns the rule in words that follow their subject, the claims of a grant. */
    public String rule() {
        return "must have a claim that names an owner, or the grant could admit strangers: use one of "
                + String.join(", ", forms);
    }
}
