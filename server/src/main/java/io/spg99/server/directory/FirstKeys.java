package io.spg99.server.directory;

import io.spg99.base.file.FileTree;
import io.spg99.base.input.UserError;
import io.spg99.operations.files.RecoveryNumber;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.operations.rotation.MasterKeyFiles;
import io.spg99.operations.rotation.StoredMasterKey;
import io.spg99.server.control.AdminAccess;
import io.spg99.server.registry.NodeRecordsFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Creates a platform's master key and CA at its first start, and tells a key that is lost from one that was never made.
 * A first start writes the master key, then the CA, and only then anything that shows use. So a start that was killed
 * at any point can be repeated.
 */
public final class FirstKeys {

    private FirstKeys() {}

    /**
     * Makes sure that the directory has both keys. A lost CA is replaced, because no stored data depends on it.
     *
     * @param say is told if the CA is replaced
     * @throws UserError if the master key is lost, or only one of the CA's two files
     */
    public static StoredMasterKey ensure(NodeDirectory directory, Consumer<String> say) throws IOException {
        Path pki = directory.pki();
        Path masterKey = NodeDirectory.secretFile(directory.root(), NodeDirectory.MASTER_KEY);
        boolean hasCa = PlatformPki.isIn(pki);
        boolean hasCaKey = Files.exists(pki.resolve(PlatformPki.CA_KEY));
        boolean used = isUsed(directory);
        if (!Files.exists(masterKey) && (used || hasCa)) {
            // The platform's ID is derived from the key, so a new key would start an empty platform over the old data.
            throw new UserError(("%s is missing, and a new key cannot open this platform's data: copy it from another"
                            + " control node or from a backup, or see 'spg99 recover --help'. To start a new platform,"
                            + " use an empty data directory")
                    .formatted(masterKey));
        }
        if (hasCa ? !hasCaKey : hasCaKey && used) {
            throw new UserError(("%s is missing: copy it from another control node or from a backup. If it is lost,"
                            + " move %s away to get a new CA")
                    .formatted(pki.resolve(hasCa ? PlatformPki.CA_KEY : PlatformPki.CA), pki));
        }
        StoredMasterKey key = new MasterKeyFiles(directory.root()).open();
        if (!hasCa) {
            PlatformPki.open(pki, Clock.systemUTC());
            if (used) {
                say.accept("Warning: the CA in %s was missing, so a new one was created. Clients need its %s."
                        .formatted(pki, PlatformPki.CA));
            }
        }
        return key;
    }

    /** Returns true if a platform has run in the directory, or if it has joined or recovered one. */
    public static boolean isUsed(NodeDirectory directory) throws IOException {
        Path root = directory.root();
        Stream<String> files = Stream.of(NodeRecordsFile.NAME, "controls", AdminAccess.CATALOG_MARK);
        return files.map(root::resolve).anyMatch(Files::exists)
                || directory.hasDemo()
                || RecoveryNumber.read(directory.pki()) > 0
                || hasTimelines(root.resolve("safekeepers"))
                // Shared objects may be those of other platforms.
                || (!NodeDirectory.hasSharedObjects(root)
                        && Files.isDirectory(directory.objects().resolve("system")));
    }

    private static boolean hasTimelines(Path safekeepers) throws IOException {
        return FileTree.children(safekeepers).stream().anyMatch(path -> Files.isDirectory(path.resolve("timelines")));
    }
}
