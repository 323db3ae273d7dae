package io.spg99.control.openid;

/** Says that a token or a code is not valid. The message says why, and never quotes it. */
public final class SignInRefused extends RuntimeException {

    public SignInRefused(String message) {
        super(message);
    }
}
