package io.spg99.server.control;

import io.spg99.base.file.DurableFiles;
import io.spg99.catalog.secret.Secrets;
import io.spg99.control.http.NodeSecret;
import io.spg99.operations.files.RecoveryNumber;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;

/** The files with which a control node decides who is an administrator when the catalog cannot. All methods block. */
public final class AdminAccess {

    /** Exists once the platform may have a catalog, in which the bootstrap key may be revoked. */
    public static final String CATALOG_MARK = "catalog.opened";

    private AdminAccess() {}

    /** Writes a new {@code secrets/node.secret}, which {@code spg99 key recover} reads. */
    static NodeSecret renewNodeSecret(Path data) throws IOException {
        String secret = new Secrets(new SecureRandom()).nodeToken();
        Path secrets = data.resolve("secrets");
        DurableFiles.createPrivateDirectory(secrets);
        DurableFiles.writePrivate(secrets.resolve("node.secret"), secret.getBytes(StandardCharsets.US_ASCII));
        return new NodeSecret(secret);
    }

    /** From now on, this node accepts the bootstrap key only if the catalog does. */
    public static void requireCatalog(Path data) throws IOException {
        if (!Files.exists(data.resolve(CATALOG_MARK))) {
            DurableFiles.write(data.resolve(CATALOG_MARK), new byte[0]);
        }
    }

    /** A directory that {@code spg99 recover} has filled is new, but its platform has a catalog in the bucket. */
    static boolean requiresCatalog(Path data) throws IOException {
        return Files.exists(data.resolve(CATALOG_MARK)) || RecoveryNumber.read(data.resolve("pki")) > 0;
    }
}
