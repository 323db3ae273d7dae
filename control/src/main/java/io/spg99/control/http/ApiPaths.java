package io.spg99.control.http;

/** The paths that the audit log treats specially, so that it must know them as well as their routes do. */
public final class ApiPaths {

    public static final String CONSOLE_SESSION = "/console/session";
    public static final String CONSOLE_SIGN_IN = "/console/sign-in";
    public static final String LOGIN_CODES = "/console/login-codes";
    public static final String JOBS = "/v2/tenants/{tenant}/dbs/{database}/jobs";

    private ApiPaths() {}

    /** Returns true if the body of {@code POST /console/session} is a step of a sign-in. */
    public static boolean isSignInStep(JsonBody body) {
        return body.has("code") || body.has("state") || body.has("grant");
    }
}
