package io.spg99.lifecycle.signin;

import io.spg99.lifecycle.catalog.Person;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What a provider has confirmed about a person or a job. The methods are pure. */
public final class Claims {

    private static final String EMAIL = "email";
    private static final String VERIFIED = "email_verified";

    /**
     * Nearly all tokens of a provider have the same values in the claims of the first line. Anybody can get any value of
     * the others from GitHub or GitLab, with a repository of their own.
     */
    private static final Set<String> COMMON = Set.of("""
            iss aud azp typ ver email_verified
            base_ref deployment_tier environment environment_action environment_protected event_name head_ref
            pipeline_source project_visibility ref ref_path ref_protected ref_type repository_visibility run_attempt
            run_number runner_environment sha user_access_level workflow""".split("\\s+"));

    /** The run of a job at GitHub, GitLab and Kubernetes. */
    private static final List<String> RUN = List.of("run_id", "job_id", "kubernetes.io.pod.name");

    /** PostgreSQL cannot store some of these, and a terminal would obey others. */
    private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}]");

    private static final int LONGEST_NAME = 200;

    private final Map<String, Object> values;

    Claims(Map<String, Object> values) {
        this.values = values;
    }

    /** Returns true if a grant with only these claims would admit everybody who has a token. */
    public static boolean matchEverybody(Set<String> names) {
        return COMMON.containsAll(names);
    }

    /** Adds the claims of UserInfo that the token lacks, if they are about the same subject. */
    Claims with(Map<String, Object> userInfo) {
        if (!text("sub").equals(new Claims(userInfo).text("sub"))) {
            return this;
        }
        Map<String, Object> merged = new HashMap<>(userInfo);
        merged.putAll(values);
        // One source must not verify the address of the other.
        Map<String, Object> source = values.containsKey(EMAIL) && values.containsKey(VERIFIED) ? values : userInfo;
        merged.put(EMAIL, source.getOrDefault(EMAIL, ""));
        merged.put(VERIFIED, source.getOrDefault(VERIFIED, false));
        return new Claims(merged);
    }

    /** Returns the name of the first wanted claim that this token lacks, or that has another value. */
    public Optional<String> mismatch(Map<String, String> wanted) {
        return wanted.entrySet().stream()
                .filter(claim -> !has(claim.getKey(), claim.getValue()))
                .map(Map.Entry::getKey)
                .findFirst();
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

    /** Some providers send the flag as text. */
    private Optional<String> verifiedEmail() {
        return text(VERIFIED).filter("true"::equals).flatMap(yes -> text(EMAIL));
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
