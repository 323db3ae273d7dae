package io.spg99.control.openid;

/** A token or a code proves nothing. The message says why, and never quotes it. */
public final class SignInRefused extends RuntimeException {

    public SignInRefused(String message) {
        super(message);
    }
}
