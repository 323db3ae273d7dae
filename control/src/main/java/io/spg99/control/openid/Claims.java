package io.spg99.control.openid;

import io.spg99.catalog.access.Person;
import io.spg99.settings.IdentifyingClaims;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What a provider has confirmed about a person or a job. The methods are pure. */
public final class Claims {

    private static final String EMAIL = "email";
    private static final String VERIFIED = "email_verified";

    /** Entra ID has this in place of {@code email_verified}: the owner of the address's domain is verified. */
    private static final String DOMAIN_VERIFIED = "xms_edov";

    /** The run of a job at GitHub, GitLab and Kubernetes. */
    private static final List<String> RUN = List.of("run_id", "job_id", "kubernetes.io.pod.name");

    /** PostgreSQL cannot store some of these characters, and a terminal would interpret others. */
    private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}]");

    private static final int LONGEST_NAME = 200;

    /** @param reason has no value of the grant, because anybody may have a token of the provider */
    public record Mismatch(String claim, String reason) {}

    private final Map<String, Object> values;

    Claims(Map<String, Object> values) {
        this.values = values;
    }

    /** Adds the claims of UserInfo that the token lacks, if they are about the same subject. */
    Claims with(Map<String, Object> userInfo) {
        if (!text("sub").equals(new Claims(userInfo).text("sub"))) {
            return this;
        }
        Map<String, Object> merged = new HashMap<>(userInfo);
        merged.putAll(values);
        // One source must not verify the address of the other.
        Map<String, Object> source =
                values.containsKey(EMAIL) && verification(values).isPresent() ? values : userInfo;
        merged.put(EMAIL, source.getOrDefault(EMAIL, ""));
        merged.put(VERIFIED, verification(source).orElse(false));
        return new Claims(merged);
    }

    /**
     * Returns the first wanted claim that this token lacks, or that has another value. Those that name the owner come
     * first, so that a stranger cannot find the values of the others by trying.
     */
    public Optional<Mismatch> mismatch(Map<String, String> wanted, IdentifyingClaims identifying) {
        return wanted.entrySet().stream()
                .filter(claim -> !has(claim.getKey(), claim.getValue()))
                .min(Comparator.comparing(claim -> !identifying.include(claim.getKey(), claim.getValue())))
                // Zitadel has the role and the organization in the path, where other providers have them in the value.
                .map(claim -> claim.getKey().replaceFirst("^(urn:zitadel:[^.]*)\\..*", "$1"))
                .map(name -> new Mismatch(name, reason(name)));
    }

    private String reason(String name) {
        String claim = "claim \"" + name + "\"";
        if (name.equals(EMAIL) && text(EMAIL).isPresent() && verifiedEmail().isEmpty()) {
            return "the address in the %s is not verified (the provider must send %s, or in Entra ID %s)"
                    .formatted(claim, VERIFIED, DOMAIN_VERIFIED);
        }
        if (name.equals(EMAIL) ? text(EMAIL).isPresent() : find(values, name) != null) {
            return "the token's " + claim + " is not what the grant requires";
        }
        return find(values, "_claim_names." + name) == null
                ? "the token lacks the " + claim
                : "the provider has left out the " + claim
                        + ", as Entra ID does above 200 groups (use an app role, and the claim \"roles\")";
    }

    private boolean has(String name, String wanted) {
        if (name.equals(EMAIL)) {
            // The pattern ignores the case only of ASCII letters, so no other letter can pass for one of them.
            Pattern address = Pattern.compile(wanted, Pattern.LITERAL | Pattern.CASE_INSENSITIVE);
            return verifiedEmail().filter(address.asMatchPredicate()).isPresent();
        }
        Object value = find(values, name);
        Stream<?> items = value instanceof List<?> list ? list.stream() : Stream.ofNullable(value);
        return items.anyMatch(item -> scalar(item).filter(wanted::equals).isPresent());
    }

    /**
     * A name that people can choose themselves gets the provider's name in front, so that it cannot pass for another
     * person's address.
     */
    Person person(ProviderSettings provider) {
        String subject = text("sub").orElseThrow();
        String name = verifiedEmail()
                .filter(email -> provider.isForPeople() && email.contains("@") && !email.contains(":"))
                .orElseGet(() -> provider.name() + ":"
                        + text("preferred_username")
                                .filter(user -> provider.isForPeople())
                                .orElse(subject));
        Optional<String> run = provider.isForPeople()
                ? Optional.empty()
                : RUN.stream().flatMap(claim -> text(claim).stream()).findFirst();
        return new Person(provider.issuer(), subject, printable(name), run.map(Claims::printable));
    }

    private Optional<String> verifiedEmail() {
        return verification(values).orElse(false) ? text(EMAIL) : Optional.empty();
    }

    /** Returns empty if the source says nothing about its address. Some providers send the flag as text. */
    private static Optional<Boolean> verification(Map<String, Object> source) {
        return source.containsKey(VERIFIED)
                ? Optional.of("true".equals(String.valueOf(source.get(VERIFIED))))
                : scalar(source.get(DOMAIN_VERIFIED)).map(flag -> flag.equals("true") || flag.equals("1"));
    }

    private Optional<String> text(String name) {
        return scalar(find(values, name)).filter(text -> !text.isBlank());
    }

    private static Optional<String> scalar(@Nullable Object value) {
        return value instanceof String || value instanceof Number || value instanceof Boolean
                ? Optional.of(value.toString())
                : Optional.empty();
    }

    /** A dot either is part of a claim's name, or leads into an object, as in {@code kubernetes.io.namespace}. */
    private static @Nullable Object find(Map<?, ?> object, String name) {
        Object found = object.get(name);
        for (int dot = name.indexOf('.'); found == null && dot >= 0; dot = name.indexOf('.', dot + 1)) {
            if (object.get(name.substring(0, dot)) instanceof Map<?, ?> inner) {
                found = find(inner, name.substring(dot + 1));
            }
        }
        return found;
    }

    static boolean isPrintable(String text) {
        return !UNPRINTABLE.matcher(text).find();
    }

    /** Makes a provider's text fit for a log or a message. */
    static String printable(String text) {
        return UNPRINTABLE
                .matcher(text.substring(0, Math.min(text.length(), LONGEST_NAME)))
                .replaceAll("?")
                .strip();
    }

    @Override
    public String toString() {
        return "Claims[]";
    }
}
