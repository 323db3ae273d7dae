package io.spg99.gateway.login;

import java.io.IOException;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.cert.X509Certificate;
import java.security.spec.PSSParameterSpec;
import java.util.Locale;

/** Channel binding {@code tls-server-end-point} of RFC 5929: a hash of the server's certificate. */
public final class ServerEndPoint {

    private static final String PSS = "RSASSA-PSS";

    private ServerEndPoint() {}

    /** @throws IllegalArgumentException if the certificate's signature has a hash function Java does not know */
    public static byte[] of(X509Certificate certificate) {
        String signature = certificate.getSigAlgName().toUpperCase(Locale.ROOT);
        int with = signature.indexOf("WITH");
        String hash = with > 0 ? signature.substring(0, with) : "SHA256";
        // "If the hash function is MD5 or SHA-1, use SHA-256."
        String algorithm = hash.equals("MD5") || hash.equals("SHA1") ? "SHA-256" : hash.replaceFirst("^SHA", "SHA-");
        try {
            return MessageDigest.getInstance(signature.equals(PSS) ? pssHash(certificate) : algorithm)
                    .digest(certificate.getEncoded());
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalArgumentException("cannot hash a certificate signed with " + signature, e);
        }
    }

    /** This signature names its hash function in its parameters. */
    private static String pssHash(X509Certificate certificate) throws GeneralSecurityException, IOException {
        AlgorithmParameters parameters = AlgorithmParameters.getInstance(PSS);
        parameters.init(certificate.getSigAlgParams());
        String hash = parameters.getParameterSpec(PSSParameterSpec.class).getDigestAlgorithm();
        return hash.equals("SHA-1") ? "SHA-256" : hash;
    }
}
