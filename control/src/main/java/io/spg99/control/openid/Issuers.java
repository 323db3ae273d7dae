package io.spg99.control.openid;

import io.spg99.settings.IdentifyingClaims;
import java.util.List;
import java.util.Optional;

/**
 * Knows which claims name an owner at which issuer. A claim that is not listed never counts, so a provider's new claims
 * cannot widen a grant.
 */
final class Issuers {

    /** {@code workflow_ref} is in the job's own repository, but anybody can call a {@code job_workflow_ref}. */
    private static final String REPOSITORY =
            "repository_id repository repository_owner_id repository_owner workflow_ref";

    /** A repository chooses the parts of its subject, so only the first part is certain. */
    private static final String GITHUB = REPOSITORY + " enterprise_id enterprise"
            + " sub=repo:… sub=repository:… sub=repository_id:… sub=repository_owner:… sub=repository_owner_id:…";

    private static final String PROJECT = "project_id project_path namespace_id namespace_path";

    /** The user and the groups of a job are those of whoever has started it, which can be in anybody's project. */
    private static final String GITLAB_JOBS = PROJECT + " job_project_id job_project_path job_namespace_id"
            + " job_namespace_path sub=project_path:… sub=project_id:…";

    private static final String GITLAB_PEOPLE = "groups groups_direct https://gitlab.org/claims/groups/… email sub";

    private static final String GOOGLE = "hd email sub";

    private static final String GOOGLE_JOBS =
            "email sub google.compute_engine.project_id google.compute_engine.project_number";

    /** A role of Zitadel counts with its organization, because a project can let other organizations give its roles. */
    private static final String PEOPLE = "groups roles email sub oid groups_direct cognito:groups realm_access.roles"
            + " resource_access.….roles urn:zitadel:iam:org:project:roles.….… urn:zitadel:iam:org:project:…:roles.….…";

    private static final String JOBS = REPOSITORY + " " + PROJECT
            + " kubernetes.io.namespace kubernetes.io.serviceaccount.uid groups roles email sub oid client_id";

    private Issuers() {}

    /** Returns empty unless the issuer is known to give tokens to all its customers. */
    static Optional<IdentifyingClaims> ofShared(String issuer, boolean isForPeople) {
        return switch (issuer) {
            case "https://token.actions.githubusercontent.com" -> Optional.of(parse(GITHUB));
            case "https://gitlab.com" -> Optional.of(parse(isForPeople ? GITLAB_PEOPLE : GITLAB_JOBS));
            case "https://accounts.google.com" -> Optional.of(parse(isForPeople ? GOOGLE : GOOGLE_JOBS));
            default -> Optional.empty();
        };
    }

    /** Any other issuer may be shared too, so it has a list as well. Its settings can replace that. */
    static IdentifyingClaims ofUnknown(boolean isForPeople) {
        return parse(isForPeople ? PEOPLE : JOBS);
    }

    private static IdentifyingClaims parse(String forms) {
        return new IdentifyingClaims(List.of(forms.split(" ", -1)));
    }
}
