package io.spg99.server.site;

import com.typesafe.config.Config;
import io.spg99.base.file.FileTree;
import io.spg99.base.input.UserError;
import io.spg99.base.text.Quoting;
import io.spg99.compute.image.BaseImages;
import io.spg99.operations.recovery.PlatformSite;
import io.spg99.operations.recovery.RecoveryRecords;
import io.spg99.pageserver.replay.BaseFiles;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresBuilds;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.server.directory.NodeDirectory;
import io.spg99.server.machine.NodeFile;
import io.spg99.server.member.MemberProbe;
import io.spg99.server.resource.ComputeSetup;
import io.spg99.server.settings.EnvironmentVariables;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.ObjectStorage;
import io.spg99.server.settings.SettingsFile;
import io.spg99.server.storage.ImageFiles;
import io.spg99.server.storage.SafekeeperFiles;
import io.spg99.server.system.JournalAddress;
import io.spg99.server.system.SystemTimeline;
import io.spg99.storage.encryption.KeySource;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.SafekeeperId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The node or the {@code dev} platform that {@code spg99 recover} and {@code spg99 backup keys} work on. */
public record RecoverySite(Path data, Config settings, Optional<NodeFile> node, String startCommand)
        implements PlatformSite {

    private static final Path DEV_DATA = Path.of(".spg99");

    private static final String S3 = "spg99.object-storage.s3.";

    /**
     * @param data the value of {@code --data}
     * @param config the value of {@code --config}: a node's file, or the settings of {@code dev}
     */
    public static PlatformSite of(Optional<Path> data, Optional<Path> config) {
        if (config.isPresent() && SettingsFile.isOfNode(config.get())) {
            NodeFile node = NodeFile.read(config.get());
            if (data.isPresent()) {
                throw new UserError(
                        "leave out --data: %s names the node's directory in spg99.node.data".formatted(config.get()));
            }
            return new RecoverySite(
                    node.data().toAbsolutePath().normalize(),
                    SettingsFile.withDefaults(node.settings()),
                    Optional.of(node),
                    "spg99 node --config " + quoted(config.get()));
        }
        return new RecoverySite(
                data.orElse(DEV_DATA).toAbsolutePath().normalize(),
                SettingsFile.withDefaults(SettingsFile.readIfAny(config)),
                Optional.empty(),
                "spg99 dev" + data.map(path -> " --data " + quoted(path)).orElse("")
                        + config.map(path -> " --config " + quoted(path)).orElse(""));
    }

    private static String quoted(Path path) {
        String text = path.toString();
        return text.matches("[\\w./-]+") ? text : Quoting.shell(text);
    }

    @Override
    public boolean hasOwnCatalog() {
        return JournalAddress.named(settings).isPresent();
    }

    @Override
    public boolean mayReachBucket() {
        return ObjectStorage.isLocal(settings)
                || !settings.getString(S3 + "access-key").isEmpty()
                || node.map(file -> file.roles().contains(NodeRole.COMPUTE)
                                || file.roles().contains(NodeRole.PAGESERVER))
                        .orElse(true);
    }

    @Override
    public Map<String, String> bucketSettings() {
        Map<String, String> named = new TreeMap<>();
        if (!ObjectStorage.isLocal(settings)) {
            named.put("spg99.object-storage.kind", "s3");
            for (String name : List.of("endpoint", "region", "bucket", "prefix")) {
                named.put(S3 + name, settings.getString(S3 + name));
            }
            named.values().removeIf(String::isEmpty);
        }
        return named;
    }

    @Override
    public String bucketName() {
        return ObjectStorage.isLocal(settings)
                ? NodeDirectory.objects(data).toString()
                : "s3://" + settings.getString(S3 + "bucket") + "/" + settings.getString(S3 + "prefix");
    }

    @Override
    public Bucket readBucket() throws IOException {
        return readBucket(ObjectStorage.keys(settings));
    }

    @Override
    public Bucket readBucket(Optional<KeySource> keys) throws IOException {
        return new Bucket(
                ObjectStorage.openForReading(settings, NodeDirectory.objects(data), keys, ObjectStorage.KEY_FILE));
    }

    @Override
    public Bucket writeBucket(Optional<KeySource> keys) throws IOException {
        return new Bucket(ObjectStorage.open(settings, NodeDirectory.objects(data), keys, ObjectStorage.KEY_FILE));
    }

    @Override
    public Optional<Path> keyFile() {
        return ObjectStorage.keyFile(settings);
    }

    @Override
    public Optional<Path> copyKeyFile() {
        String file = settings.getString(CopyTarget.KEY_FILE).strip();
        if (file.isEmpty()) {
            if (keyFile().isEmpty()) {
                EnvironmentVariables.requireNotEmptied(settings, CopyTarget.KEY_FILE, "SPG99_BACKUP_KEY_FILE");
            }
            return keyFile();
        }
        return file.equalsIgnoreCase("none") ? Optional.empty() : Optional.of(Path.of(file));
    }

    @Override
    public RecoveryRecords recoveries(ObjectStore bucket, TimelineId platform) {
        return new SystemTimeline(bucket, platform, 0);
    }

    @Override
    public PostgresBuilds builds(Path directory, OsUser user) throws IOException {
        return ComputeSetup.builds(settings, () -> PostgresBinaries.unpack(directory), directory, user);
    }

    @Override
    public BaseFiles baseFiles(BaseImages images) {
        return new ImageFiles(images);
    }

    @Override
    public boolean answers(String address) {
        return MemberProbe.is(address);
    }

    @Override
    public Optional<Path> remainingWal() throws IOException {
        for (SafekeeperId id : SafekeeperId.ALL) {
            Path safekeeper = NodeDirectory.safekeeper(data, id.value());
            if (SafekeeperFiles.hasWal(safekeeper)) {
                return Optional.of(safekeeper);
            }
        }
        return Optional.empty();
    }

    @Override
    public Directory lock() {
        return new LockedDirectory(NodeDirectory.lockRemains(data));
    }

    private record LockedDirectory(NodeDirectory.Locked locked) implements Directory {

        @Override
        public void prepare() throws IOException {
            NodeDirectory directory = NodeDirectory.open(locked, false);
            // The demo database is in the recovered catalog, unless the user had deleted it.
            directory.demoMade();
            for (SafekeeperId id : SafekeeperId.ALL) {
                // These Safekeepers have no WAL, but a failed start may have given them an identity.
                FileTree.delete(directory.safekeeper(id.value()));
            }
        }

        @Override
        public void enterRecovery(int number) throws IOException {
            NodeDirectory.open(locked, false).enterRecovery(number);
        }

        @Override
        public void close() {
            locked.close();
        }
    }

    @Override
    public String toString() {
        return "RecoverySite[data=" + data + "]";
    }
}
