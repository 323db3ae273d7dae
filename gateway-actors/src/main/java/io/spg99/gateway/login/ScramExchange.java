package io.spg99.gateway.login;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The server's side of one SCRAM-SHA-256 exchange (RFC 5802, RFC 7677), with channel binding
 * {@code tls-server-end-point} (RFC 5929).
 *
 * <pre>
 * client-first  n,,n=,r=CNONCE            (n: no binding, y: could but not offered, p=...: bound)
 * server-first  r=CNONCE+SNONCE,s=SALT,i=ITERATIONS
 * client-final  c=BINDING,r=CNONCE+SNONCE,p=PROOF
 * server-final  v=SIGNATURE
 * </pre>
 *
 * The user name in the messages is ignored, as PostgreSQL does: the startup packet has it.
 *
 * <p>A branch accepts two passwords. The server sends one salt before the proof, so both verifiers share it.
 */
public final class ScramExchange {

    public static final String SCRAM = "SCRAM-SHA-256";
    public static final String SCRAM_PLUS = "SCRAM-SHA-256-PLUS";

    private static final String BINDING = "p=tls-server-end-point";

    private static final String VALUE = "[^,\\x00]*+";

    /** The first message begins with the flag for channel binding. */
    private static final Pattern FLAG = Pattern.compile("(?<flag>n|y|p=" + VALUE + "),");

    /** The rest of the first message. No optional extension is known, so they are all ignored. */
    private static final Pattern AFTER_FLAG =
            Pattern.compile(",(?<bare>n=" + VALUE + ",r=(?<nonce>[!-+\\--~]++)(?:,[A-Za-z]=" + VALUE + ")*+)");

    private static final Pattern CLIENT_FINAL = Pattern.compile("(?<withoutProof>c=(?<binding>" + VALUE
            + "),r=(?<nonce>" + VALUE + ")(?:,[A-Za-oq-z]=" + VALUE + ")*+),p=(?<proof>" + VALUE + ")");

    /** Ends the login. The client is told as much as PostgreSQL tells. */
    public static final class ScramException extends Exception {
        private static final long serialVersionUID = 1L;
        private final String sqlState;

        ScramException(String sqlState, String message) {
            super(message);
            this.sqlState = sqlState;
        }

        public String sqlState() {
            return sqlState;
        }
    }

    private final ScramVerifier verifier;
    private final Optional<ScramVerifier> alternative;
    private final byte[] endPoint;
    private final String serverNonce;

    private boolean bound;
    private boolean usedAlternative;
    private String gs2Header = "";
    private String clientFirstBare = "";
    private String serverFirst = "";
    private String nonce = "";

    /**
     * @param alternative of a second password that is accepted; it has the salt and iteration count of the first
     * @param endPoint hash of the server's certificate, see {@link ServerEndPoint}
     * @param serverNonce printable ASCII without comma, fresh and random
     */
    public ScramExchange(
            ScramVerifier verifier, Optional<ScramVerifier> alternative, byte[] endPoint, String serverNonce) {
        this.verifier = verifier;
        this.alternative = alternative;
        this.endPoint = endPoint.clone();
        this.serverNonce = serverNonce;
    }

    /** Returns the mechanisms to offer. Channel binding needs TLS. */
    public static List<String> mechanisms(boolean encrypted) {
        return encrypted ? List.of(SCRAM_PLUS, SCRAM) : List.of(SCRAM);
    }

    /** Takes client-first and returns server-first. The client has been offered the {@link #mechanisms} of its connection. */
    public byte[] first(boolean encrypted, String mechanism, byte[] message) throws ScramException {
        if (!mechanisms(encrypted).contains(mechanism)) {
            throw malformed("client selected an invalid SASL authentication mechanism");
        }
        bound = mechanism.equals(SCRAM_PLUS);
        String whole = text(message);
        Matcher head = FLAG.matcher(whole);
        if (!head.lookingAt()) {
            throw malformed("malformed SCRAM message");
        }
        checkFlag(head.group("flag"), encrypted);
        String rest = whole.substring(head.end());
        if (rest.startsWith("a")) {
            throw new ScramException("0A000", "an authorization identity in SCRAM is not supported");
        }
        if (rest.startsWith(",m")) {
            throw new ScramException("0A000", "a mandatory extension of SCRAM is not supported");
        }
        Matcher matcher = AFTER_FLAG.matcher(rest);
        if (!matcher.matches()) {
            throw malformed("malformed SCRAM message");
        }
        gs2Header = head.group() + ",";
        clientFirstBare = matcher.group("bare");
        nonce = matcher.group("nonce") + serverNonce;
        serverFirst = "r=" + nonce + ",s=" + Base64.getEncoder().encodeToString(verifier.salt()) + ",i="
                + verifier.iterations();
        return Sha256.ascii(serverFirst);
    }

    private void checkFlag(String flag, boolean encrypted) throws ScramException {
        if (bound != flag.startsWith("p")) {
            throw malformed("malformed SCRAM message");
        }
        if (bound && !flag.equals(BINDING)) {
            throw malformed("unsupported SCRAM channel-binding type");
        }
        if (encrypted && flag.equals("y")) {
            // The client has seen no offer of channel binding, so somebody in between has removed it.
            throw new ScramException("28000", "SCRAM channel binding negotiation error");
        }
    }

    /**
     * Takes client-final and returns server-final.
     *
     * @throws ScramException 28P01 for a wrong password
     */
    public byte[] last(byte[] message) throws ScramException {
        Matcher matcher = CLIENT_FINAL.matcher(text(message));
        if (!matcher.matches()) {
            throw malformed("malformed SCRAM message");
        }
        if (!MessageDigest.isEqual(
                text(matcher.group("binding")), Base64.getEncoder().encode(expectedBinding()))) {
            throw new ScramException(bound ? "28000" : "08P01", "SCRAM channel binding check failed");
        }
        if (!matcher.group("nonce").equals(nonce)) {
            throw malformed("invalid SCRAM response");
        }
        byte[] authMessage = text(clientFirstBare + "," + serverFirst + "," + matcher.group("withoutProof"));
        byte[] proof = decode(matcher.group("proof"));
        if (proof.length != Sha256.BYTES) {
            throw malformed("malformed SCRAM message");
        }
        // Two checks are always made, so that the time does not tell whether there is a second password.
        ScramVerifier second = alternative.orElse(verifier);
        boolean provesFirst = proves(proof, verifier, authMessage);
        boolean provesSecond = proves(proof, second, authMessage);
        if (!provesFirst && !provesSecond) {
            throw new ScramException("28P01", "password authentication failed");
        }
        usedAlternative = !provesFirst;
        byte[] serverKey = (provesFirst ? verifier : second).serverKey();
        return Sha256.ascii("v=" + Base64.getEncoder().encodeToString(Sha256.hmac(serverKey, authMessage)));
    }

    /** Returns true if {@link #last} has accepted the second password. */
    public boolean usedAlternative() {
        return usedAlternative;
    }

    private static boolean proves(byte[] proof, ScramVerifier verifier, byte[] authMessage) {
        byte[] clientKey = Sha256.hmac(verifier.storedKey(), authMessage);
        for (int i = 0; i < clientKey.length; i++) {
            clientKey[i] ^= proof[i];
        }
        return MessageDigest.isEqual(Sha256.hash(clientKey), verifier.storedKey());
    }

    private byte[] expectedBinding() {
        byte[] header = text(gs2Header);
        if (!bound) {
            return header;
        }
        byte[] both = Arrays.copyOf(header, header.length + endPoint.length);
        System.arraycopy(endPoint, 0, both, header.length, endPoint.length);
        return both;
    }

    private static ScramException malformed(String message) {
        return new ScramException("08P01", message);
    }

    private static byte[] decode(String base64) throws ScramException {
        try {
            return Base64.getDecoder().decode(base64);
        } catch (IllegalArgumentException e) {
            throw malformed("malformed SCRAM message");
        }
    }

    /** Decodes one character per byte, so that the later hash covers exactly the received bytes. */
    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    private static byte[] text(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }
}
