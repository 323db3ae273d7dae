package io.spg99.gateway.login;

import io.spg99.gateway.login.ScramExchange.ScramException;
import java.security.MessageDigest;
import java.text.Normalizer;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The client's side of what {@link ScramExchange} is the server's side of, without channel binding. */
public final class ScramClient {

    /**
     * PostgreSQL's default is 4096, and owners can choose another count for their roles. The platform computes the hash
     * when it logs in for a user, and this many iterations take some tens of milliseconds.
     */
    private static final int MAX_ITERATIONS = 65_536;

    /** No channel binding, no authorization identity. */
    private static final String GS2_HEADER = "n,,";

    private static final Pattern SERVER_FIRST = Pattern.compile(
            "r=(?<nonce>[!-+\\--~]+),s=(?<salt>[A-Za-z0-9+/=]+),i=(?<iterations>[1-9][0-9]{0,8})(,.*)?");

    private final String password;
    private final String firstBare;
    private final String nonce;
    private String signature = "";

    /** @param nonce printable ASCII without comma, fresh and random */
    public ScramClient(String password, String nonce) {
        // What SASLprep does to nearly all texts that it changes.
        this.password = Normalizer.normalize(password, Normalizer.Form.NFKC);
        this.nonce = nonce;
        this.firstBare = "n=,r=" + nonce;
    }

    public byte[] first() {
        return Sha256.ascii(GS2_HEADER + firstBare);
    }

    /** server-first in, client-final out. */
    public byte[] last(String serverFirst) throws ScramException {
        Matcher matcher = SERVER_FIRST.matcher(serverFirst);
        if (!matcher.matches() || !matcher.group("nonce").startsWith(nonce)) {
            throw new ScramException("08P01", "malformed SCRAM message");
        }
        int iterations = Integer.parseInt(matcher.group("iterations"));
        if (iterations > MAX_ITERATIONS) {
            throw new ScramException(
                    "28000",
                    "the password of this role was hashed with scram_iterations = " + iterations + ", but at most "
                            + MAX_ITERATIONS + " are supported here");
        }
        byte[] salted = Sha256.saltedPassword(password, Base64.getDecoder().decode(matcher.group("salt")), iterations);
        String withoutProof =
                "c=" + Base64.getEncoder().encodeToString(Sha256.ascii(GS2_HEADER)) + ",r=" + matcher.group("nonce");
        byte[] authMessage = Sha256.ascii(firstBare + "," + serverFirst + "," + withoutProof);
        byte[] proof = Sha256.hmac(salted, Sha256.ascii("Client Key"));
        byte[] clientSignature = Sha256.hmac(Sha256.hash(proof), authMessage);
        for (int i = 0; i < proof.length; i++) {
            proof[i] ^= clientSignature[i];
        }
        signature = "v="
                + Base64.getEncoder()
                        .encodeToString(Sha256.hmac(Sha256.hmac(salted, Sha256.ascii("Server Key")), authMessage));
        return Sha256.ascii(withoutProof + ",p=" + Base64.getEncoder().encodeToString(proof));
    }

    /** Whether the server knows the password, too. */
    public boolean isRight(String serverFinal) {
        return !signature.isEmpty() && MessageDigest.isEqual(Sha256.ascii(signature), Sha256.ascii(serverFinal));
    }
}
