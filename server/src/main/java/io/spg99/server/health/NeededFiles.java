package io.spg99.server.health;

import static io.spg99.operations.health.StartFile.Check.ifPresent;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.typesafe.config.Config;
import io.spg99.catalog.secret.MasterKey;
import io.spg99.control.openid.ProviderSettings;
import io.spg99.operations.files.KeyPaths;
import io.spg99.operations.files.RecoveryNumber;
import io.spg99.operations.health.PkiFiles;
import io.spg99.operations.health.StartFile;
import io.spg99.operations.health.StartFile.Check;
import io.spg99.operations.pki.OperatorCertificate;
import io.spg99.operations.rotation.MasterKeyFiles;
import io.spg99.operations.rotation.StoredMasterKey;
import io.spg99.safekeeper.store.StoreFile;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.NodeSettings;
import io.spg99.server.settings.ObjectStorage;
import io.spg99.server.settings.SettingsFile;
import io.spg99.server.storage.SafekeeperFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Lists the small files that this node's next start needs. It leaves out those that a start fetches from other nodes,
 * and the bucket keys, whose loss stops object storage at once.
 *
 * @param config the settings with their defaults
 */
record NeededFiles(NodeSettings node, Config config) {

    private static final ObjectMapper JSON = new ObjectMapper();

    private static final String FROM_CONTROL = "copy it from another control node, or from a backup";
    private static final String PUT_BACK = "put the right file back";

    /** @param certificates the names of those that the node uses */
    List<StartFile> all(Collection<String> certificates) {
        List<StartFile> files = new ArrayList<>();
        files.add(own(
                node.data().resolve(KeyPaths.MARKER),
                NeededFiles::checkMarker,
                "copy it from a backup, or write it as docs/operations/alerts.md shows"));
        files.addAll(secrets());
        files.addAll(new PkiFiles(node.data(), node.has(NodeRole.CONTROL)).all(certificates));
        files.add(recoveryNumber(KeyPaths.pki(node.data())));
        if (node.has(NodeRole.CONTROL)) {
            files.add(own(node.data().resolve("controls"), ifPresent(Files::readAllLines), FROM_CONTROL));
        }
        if (node.has(NodeRole.SAFEKEEPER)) {
            node.safekeepers().forEach(id -> files.addAll(ofSafekeeper(id)));
        }
        List<StartFile> named = namedInSettings();
        files.addAll(named);
        settingsFile(named).ifPresent(files::add);
        return files;
    }

    private StartFile own(Path file, Check check, String fix) {
        return new StartFile(file, node.data().relativize(file).toString(), check, fix);
    }

    private static void checkMarker(Path file) throws IOException {
        require(JSON.readTree(Files.readAllBytes(file)).path("format").asInt() > 0);
    }

    /** A node that has created the platform, and is no control node any more, has its ID only in the master key. */
    private List<StartFile> secrets() {
        Path secrets = KeyPaths.secrets(node.data());
        Path platform = secrets.resolve(KeyPaths.SYSTEM_TIMELINE);
        StartFile masterKey = own(secrets.resolve(MasterKeyFiles.CURRENT), this::checkMasterKey, FROM_CONTROL);
        if (!node.has(NodeRole.CONTROL)) {
            return List.of(
                    Files.exists(masterKey.path()) && !Files.exists(platform)
                            ? masterKey
                            : own(platform, this::checkPlatform, "copy it from another node that has joined"));
        }
        return List.of(
                masterKey,
                own(secrets.resolve(MasterKeyFiles.NEXT), ifPresent(this::checkMasterKey), FROM_CONTROL),
                own(
                        secrets.resolve(KeyPaths.API_KEY),
                        ifPresent(file -> require(secret(file).length == KeyPaths.API_KEY_BYTES)),
                        FROM_CONTROL),
                own(secrets.resolve(KeyPaths.JOURNAL_PASSWORD), ifPresent(NeededFiles::secret), "delete it"));
    }

    /** Half of a key is still Base64, and would be the key of another platform. */
    private void checkMasterKey(Path file) throws IOException {
        StoredMasterKey key = StoredMasterKey.parse(Files.readString(file));
        require(key.key().length == MasterKey.BYTES
                && key.platform().equals(node.secrets().systemTimeline()));
    }

    private void checkPlatform(Path file) throws IOException {
        require(HexFormat.of()
                .formatHex(secret(file))
                .equals(node.secrets().systemTimeline().value()));
    }

    private static byte[] secret(Path file) throws IOException {
        return Base64.getDecoder().decode(Files.readString(file).strip());
    }

    private StartFile recoveryNumber(Path directory) {
        int number = node.member().recovery();
        Check check = file -> require(Integer.parseInt(Files.readString(file).strip()) == number);
        return own(
                directory.resolve(RecoveryNumber.FILE),
                number == 0 ? ifPresent(check) : check,
                "write the number %d into it".formatted(number));
    }

    /** A new Safekeeper writes its file before its first WAL. */
    private List<StartFile> ofSafekeeper(String id) {
        Path directory = node.safekeeperDirectory(id);
        Check check = file -> {
            if (Files.exists(file) || SafekeeperFiles.hasWal(directory)) {
                StoreFile.check(directory);
            }
        };
        return List.of(
                own(
                        directory.resolve(StoreFile.NAME),
                        check,
                        ("while health shows no problem of another Safekeeper, stop the node, move safekeepers/%s away,"
                                        + " and start it; the other two then refill it")
                                .formatted(id)),
                recoveryNumber(directory));
    }

    private List<StartFile> namedInSettings() {
        Stream<String> ofProviders = node.has(NodeRole.CONTROL) && config.hasPath(ProviderSettings.PATH)
                ? config.withOnlyPath(ProviderSettings.PATH).entrySet().stream()
                        .map(Map.Entry::getKey)
                        .filter(setting -> setting.endsWith("-file"))
                        .sorted()
                : Stream.empty();
        Stream<String> ofBucket =
                ObjectStorage.isLocal(config) ? Stream.empty() : Stream.of("spg99.object-storage.s3.ca-file");
        return Stream.of(Stream.of(OperatorCertificate.CERTIFICATE, OperatorCertificate.KEY), ofBucket, ofProviders)
                .flatMap(settings -> settings)
                // A pipe is not checked, and an empty setting names no file.
                .filter(setting -> Files.isRegularFile(Path.of(config.getString(setting))))
                .map(setting -> new StartFile(
                        Path.of(config.getString(setting)), "the file of " + setting, checkOf(setting), PUT_BACK))
                .toList();
    }

    private Check checkOf(String setting) {
        if (setting.equals(OperatorCertificate.CERTIFICATE)) {
            return this::checkOperatorCertificate;
        }
        return setting.endsWith("ca-file") ? PkiFiles::certificates : NeededFiles::requireContent;
    }

    private void checkOperatorCertificate(Path file) throws IOException {
        requireContent(file);
        try {
            if (Files.isReadable(Path.of(config.getString(OperatorCertificate.KEY)))) {
                OperatorCertificate.of(config);
            }
        } catch (IOException e) {
            throw new StartFile.Misfit("the file of " + OperatorCertificate.KEY);
        }
    }

    private static void requireContent(Path file) throws IOException {
        require(Files.readAllBytes(file).length > 0);
    }

    /** @param named the files that the settings name; a defect in one also fails the settings, but has its own fault */
    private Optional<StartFile> settingsFile(List<StartFile> named) {
        Check check = file -> {
            Files.readAllBytes(file);
            if (named.stream().anyMatch(other -> other.defect().isPresent())) {
                return;
            }
            if (node.member().tls().isPresent()) {
                require(SettingsFile.readNode(file).hasPath(SettingsFile.ROLES));
            } else {
                SettingsFile.read(file);
            }
        };
        return Optional.ofNullable(node.member().settings().origin().filename())
                .map(file -> new StartFile(
                        Path.of(file),
                        "its settings file",
                        check,
                        "run 'spg99 doctor --config FILE' there, which names the mistake"));
    }

    private static void require(boolean sound) throws IOException {
        if (!sound) {
            throw new IOException("the file has another content than the node needs");
        }
    }
}
