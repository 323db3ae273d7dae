package io.spg99.client.each;

import io.spg99.client.command.connect.Dsn;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Recognizes the logins of a tenant in a text.
 *
 * @param passwords in each form that a variable can have
 */
record EachLogins(String user, List<String> passwords) {

    /** A shorter password can be a word such as "postgres", which other variables have by chance. */
    private static final int UNMISTAKABLE = 16;

    static EachLogins of(Dsn tenant) {
        return new EachLogins(tenant.user(), forms(tenant).toList());
    }

    EachLogins and(Dsn original, Dsn target) {
        return new EachLogins(
                user,
                Stream.concat(passwords.stream(), Stream.of(original, target).flatMap(EachLogins::forms))
                        .distinct()
                        .toList());
    }

    private static Stream<String> forms(Dsn dsn) {
        String login = String.valueOf(URI.create(dsn.uri()).getRawUserInfo());
        return Stream.of(
                dsn.password(),
                login.substring(login.indexOf(':') + 1),
                URLEncoder.encode(dsn.password(), StandardCharsets.UTF_8));
    }

    /** @param variable the name of the variable that has the text, if any */
    boolean areIn(String variable, String text) {
        boolean isPassword =
                passwords.contains(text) && (text.length() >= UNMISTAKABLE || variable.matches("(?i).*(PASS|PW).*"));
        return isPassword
                || hasUserWithPassword(text)
                || passwords.stream()
                        .anyMatch(known -> text.contains(":" + known + "@") || text.contains("assword=" + known));
    }

    /** The passwords of other branches and of temporary logins are not known, but their users show the tenant. */
    private boolean hasUserWithPassword(String text) {
        return Pattern.compile("://%1$s:[\\w-]|\\buser=%1$s\\b.*\\bpassword=[\\w-]"
                        .formatted("(?:spg99_\\p{XDigit}+\\.)?" + Pattern.quote(user)))
                .matcher(text)
                .find();
    }
}
