package io.spg99.storage.history;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.spg99.base.text.Digests;
import io.spg99.storage.agent.RoleLogin;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.Map;
import java.util.TreeMap;

/**
 * Which shared roles can log in to a branch's parent now. The parent's own copy of them is outdated while it sleeps.
 *
 * @param digest of all those logins, which may be too many for one message
 * @param ids by the role's name, the ID of each shared role among the {@linkplain SealRequest#passwords passwords}
 */
public record SharedLogins(String digest, Map<String, String> ids) {

    public SharedLogins {
        ids = Map.copyOf(ids);
    }

    /** Returns the digest of these logins, by their roles' IDs. */
    public static String digestOf(Map<String, RoleLogin> logins) {
        MessageDigest digest = Digests.sha256();
        new TreeMap<>(logins)
                .forEach((id, login) ->
                        digest.update((id + " " + login.verifier() + " " + login.validUntil() + "\0").getBytes(UTF_8)));
        return HexFormat.of().formatHex(digest.digest());
    }
}
