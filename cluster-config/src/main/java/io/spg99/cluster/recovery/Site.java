package io.spg99.cluster.recovery;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.spg99.cluster.dev.DataDirectory;
import io.spg99.cluster.input.UserError;
import io.spg99.cluster.machine.NodeFile;
import io.spg99.cluster.node.ObjectStorage;
import io.spg99.cluster.node.SettingsFile;
import io.spg99.cluster.system.JournalAddress;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.S3ObjectStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The {@code dev} platform or the cluster node that a command works on.
 *
 * @param settings with their defaults
 * @param node present for a node of a cluster
 * @param startCommand starts the platform or the node
 */
public record Site(Path data, Config settings, Optional<NodeFile> node, String startCommand) {

    private static final Path DEV_DATA = Path.of(".spg99");

    private static final String S3 = "spg99.object-storage.s3.";

    /**
     * @param data of {@code --data}
     * @param config of {@code --config}: a node's file, or the settings of {@code dev}
     */
    public static Site of(Optional<Path> data, Optional<Path> config) {
        if (config.isPresent() && SettingsFile.isOfNode(config.get())) {
            NodeFile node = NodeFile.read(config.get());
            if (data.isPresent()) {
                throw new UserError(
                        "leave out --data: %s names the node's directory in spg99.node.data".formatted(config.get()));
            }
            return new Site(
                    node.data().toAbsolutePath().normalize(),
                    SettingsFile.withDefaults(node.settings()),
                    Optional.of(node),
                    "spg99 node --config " + quoted(config.get()));
        }
        return new Site(
                data.orElse(DEV_DATA).toAbsolutePath().normalize(),
                SettingsFile.withDefaults(config.map(SettingsFile::read).orElseGet(ConfigFactory::empty)),
                Optional.empty(),
                "spg99 dev" + data.map(path -> " --data " + quoted(path)).orElse("")
                        + config.map(path -> " --config " + quoted(path)).orElse(""));
    }

    private static String quoted(Path path) {
        String text = path.toString();
        return text.matches("[\\w./-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
    }

    boolean hasOwnCatalog() {
        return JournalAddress.named(settings).isPresent();
    }

    /** Returns the settings that say where the bucket is, without credentials; empty for a local directory. */
    Map<String, String> bucketSettings() {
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

    /** Returns the bucket's name for messages. */
    String bucketName() {
        return ObjectStorage.isLocal(settings)
                ? DataDirectory.objects(data).toString()
                : "s3://" + settings.getString(S3 + "bucket") + "/" + settings.getString(S3 + "prefix");
    }

    /** Opening it writes nothing. */
    Bucket readBucket() throws IOException {
        return new Bucket(ObjectStorage.openForReading(settings, DataDirectory.objects(data)));
    }

    Bucket writeBucket() throws IOException {
        return new Bucket(ObjectStorage.open(settings, DataDirectory.objects(data)));
    }

    /** An open object store. */
    record Bucket(ObjectStore objects) implements AutoCloseable {

        @Override
        public void close() {
            if (objects instanceof S3ObjectStore s3) {
                s3.close();
            }
        }
    }

    @Override
    public String toString() {
        return "Site[data=" + data + "]";
    }
}
