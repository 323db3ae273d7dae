package io.spg99.catalog.access;

import java.util.Optional;

/**
 * A person or a CI job whom a provider has confirmed.
 *
 * @param subject the provider's ID of this person, which never changes
 * @param name    what logs and lists show, such as a verified email address
 * @param run     the run of a CI job
 */
public record Person(String issuer, String subject, String name, Optional<String> run) {

    public static Person of(ApiKey.SignIn signIn) {
        return new Person(signIn.issuer(), signIn.subject(), signIn.person(), signIn.run());
    }
}
