package io.spg99.catalog.secret;

/** A client logs in with this user and password. The password is never logged. */
public record Credentials(String pgUser, String password) {
    @Override
    public String toString() {
        return "Credentials[pgUser=" + pgUser + "]";
    }
}
