package io.spg99.server.site;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.spg99.base.file.FileTree;
import io.spg99.base.input.UserError;
import io.spg99.operations.recovery.BackupCopy;
import io.spg99.operations.recovery.PlatformSite;
import io.spg99.server.directory.NodeDirectory;
import io.spg99.server.settings.ObjectStorage;
import io.spg99.storage.encryption.BucketKeyException;
import io.spg99.storage.encryption.BucketKeyFile;
import io.spg99.storage.encryption.BucketKeys;
import io.spg99.storage.encryption.KeySource;
import io.spg99.storage.object.S3Settings;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** What {@code --to} names: a directory, or a bucket that {@code spg99.backup.s3} describes. */
public final class CopyTarget implements BackupCopy.Target {

    static final String KEY_FILE = "spg99.backup.key-file";

    private static final String STORAGE = "spg99.object-storage";
    private static final String S3 = STORAGE + ".s3";
    private static final String BACKUP = "spg99.backup.s3";

    private static final Pattern BUCKET = Pattern.compile("s3://([a-z0-9._-]+)((?:/[A-Za-z0-9_-][A-Za-z0-9._-]*)*)/?");

    /** A mistyped URL, another tool's remote path, or a home directory that the shell has not expanded. */
    private static final Pattern NOT_A_DIRECTORY = Pattern.compile("(?is).*://.*|[^/]*:.*|s3//.*|~.*");

    private final String name;
    private final Config settings;
    private final Path directory;
    private final Optional<KeySource> keys;

    private CopyTarget(String name, Config settings, Path directory, Optional<KeySource> keys) {
        this.keys = keys;
        this.name = name;
        this.settings = settings;
        this.directory = directory;
    }

    /** @throws UserError if the target is invalid, or shares objects with the source */
    public static CopyTarget of(PlatformSite source, String to) throws IOException {
        Path objects = NodeDirectory.objects(source.data());
        Optional<S3Settings> bucket = ObjectStorage.bucket(source.settings());
        Optional<KeySource> keys = source.copyKeyFile().map(BucketKeyFile::new);
        if (!NOT_A_DIRECTORY.matcher(to).matches()) {
            Path directory = real(Path.of(to));
            if (Files.exists(directory) && !Files.isDirectory(directory)) {
                throw new UserError("%s is not a directory".formatted(directory));
            }
            requireApart(bucket.isEmpty()
                    && (directory.startsWith(real(objects)) || real(objects).startsWith(directory)));
            requireNoForeignFile(directory);
            return new CopyTarget(
                    directory.toString(), ConfigFactory.parseMap(Map.of(STORAGE + ".kind", "local")), directory, keys);
        }
        Matcher parts = BUCKET.matcher(to);
        if (!parts.matches()) {
            // The text is not repeated, because it may contain a password.
            throw new UserError("--to must be s3://BUCKET/PREFIX or a directory of this machine, such as /mnt/backup or"
                    + " ./backup. The endpoint and the credentials are settings under " + BACKUP);
        }
        Config settings = ConfigFactory.parseMap(Map.of(
                        STORAGE + ".kind", "s3",
                        S3 + ".bucket", parts.group(1),
                        S3 + ".prefix", parts.group(2).replaceFirst("^/", "")))
                .withFallback(source.settings().getConfig(BACKUP).atPath(S3));
        S3Settings target = validated(settings);
        requireApart(bucket.filter(first -> overlap(first, target)).isPresent());
        return new CopyTarget(to, settings, objects, keys);
    }

    /** The pass refuses foreign directories, but it does not see files at the top, where no object lies. */
    private static void requireNoForeignFile(Path directory) throws IOException {
        if (!Files.isDirectory(directory) || Files.isDirectory(directory.resolve("backup/platform"))) {
            return;
        }
        if (!FileTree.children(directory).stream().allMatch(Files::isDirectory)) {
            throw new UserError("%s is neither empty nor a copy: name an empty directory".formatted(directory));
        }
    }

    private static S3Settings validated(Config settings) {
        try {
            return ObjectStorage.bucket(settings).orElseThrow();
        } catch (IOException e) {
            throw new UserError(String.valueOf(e.getMessage())
                    .replace(S3 + ".bucket", "the bucket of --to")
                    .replace(S3, BACKUP));
        }
    }

    /** Resolves the links in the part of the path that exists. */
    private static Path real(Path path) throws IOException {
        Path absolute = path.toAbsolutePath();
        Path existing = absolute;
        while (!Files.exists(existing)) {
            existing = Objects.requireNonNull(existing.getParent());
        }
        return existing.toRealPath().resolve(existing.relativize(absolute)).normalize();
    }

    /**
     * Does not detect the source under another endpoint. That case is refused later, because the target is not empty.
     */
    private static boolean overlap(S3Settings one, S3Settings other) {
        Path first = Path.of("/", one.bucket(), one.prefix());
        Path second = Path.of("/", other.bucket(), other.prefix());
        return one.endpoint().map(URI::getAuthority).equals(other.endpoint().map(URI::getAuthority))
                && (first.startsWith(second) || second.startsWith(first));
    }

    private static void requireApart(boolean overlaps) {
        if (overlaps) {
            throw new UserError("the target of --to is the platform's own storage, lies in it or contains it: name"
                    + " another bucket or directory");
        }
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public PlatformSite.Bucket read() throws IOException {
        return new PlatformSite.Bucket(ObjectStorage.openForReading(settings, directory, keys, KEY_FILE));
    }

    @Override
    public PlatformSite.Bucket write(List<String> usedBySource) throws IOException {
        return new PlatformSite.Bucket(
                ObjectStorage.open(settings, directory, keys.map(file -> new Newest(file, usedBySource)), KEY_FILE));
    }

    /** The copy's own markers do not show a rotation that came after its last pass. */
    private record Newest(KeySource file, List<String> used) implements KeySource {

        @Override
        public BucketKeys keys() throws BucketKeyException {
            return file.keys().withNewestOf(used);
        }

        @Override
        public String name() {
            return file.name();
        }
    }
}
