package io.spg99.server.cli;

import io.spg99.operations.recovery.BucketKeyChanges;
import io.spg99.operations.recovery.KeyBackup;
import io.spg99.operations.recovery.Passphrase;
import io.spg99.storage.encryption.BucketKeys;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code ./spg99 bucket-key}. It works on a file, and needs no platform. */
@Command(
        name = "bucket-key",
        description = "Create and rotate the keys that encrypt the bucket.",
        footer = {"spg99 bucket-key create bucket.keys", "spg99 bucket-key list bucket.keys"},
        synopsisSubcommandLabel = "COMMAND",
        mixinStandardHelpOptions = true)
final class BucketKeyCommand {

    private static final String FILE = "The file of bucket keys.";
    private static final String NEW_FILE = "The file to write. It must not exist.";

    @Spec
    private @Nullable CommandSpec spec;

    @Command(
            name = "create",
            description = "Write a file with a new key, for a new platform or a new copy.",
            footer = "spg99 bucket-key create bucket.keys",
            mixinStandardHelpOptions = true)
    void create(@Parameters(paramLabel = "FILE", description = NEW_FILE) Path file) throws IOException {
        BucketKeys keys = BucketKeys.generate();
        BucketKeyChanges.create(file, keys);
        say("Wrote %s with the key %s.".formatted(file, keys.primary()));
        say("Give this same file to all nodes, and name it in spg99.object-storage.key-file.");
        say("If it is lost, all databases are lost. Save it with 'spg99 backup keys' after the first start.");
    }

    @Command(
            name = "list",
            description = "Show the fingerprints of the keys, and which key encrypts new objects.",
            footer = "spg99 bucket-key list bucket.keys",
            mixinStandardHelpOptions = true)
    void list(@Parameters(paramLabel = "FILE", description = FILE) Path file) {
        print(BucketKeyChanges.read(file));
    }

    @Command(
            name = "add",
            description = "Add a key that only decrypts. This is the first step of a rotation.",
            footer = {"spg99 bucket-key add bucket.keys", "spg99 bucket-key add bucket.keys --from other.keys"},
            mixinStandardHelpOptions = true)
    void add(
            @Parameters(paramLabel = "FILE", description = FILE) Path file,
            @Option(
                            names = "--from",
                            paramLabel = "FILE",
                            description = "Add the keys of this file of bucket keys, instead of a new one.")
                    @Nullable
                    Path from)
            throws IOException {
        BucketKeys keys = BucketKeyChanges.add(file, Optional.ofNullable(from));
        print(keys);
        say("Copy the file to all nodes, and save it with 'spg99 backup keys'.");
        if (from == null) {
            say("When 'spg99 status' shows no problem, run 'spg99 bucket-key use %s %s'."
                    .formatted(file, keys.fingerprints().getLast()));
        }
    }

    @Command(
            name = "use",
            description = "Encrypt new objects with a key that all nodes have. This is the second step of a rotation.",
            footer = {"spg99 bucket-key use bucket.keys", "spg99 bucket-key use bucket.keys 3f9c01d27be84a65"},
            mixinStandardHelpOptions = true)
    void use(
            @Parameters(index = "0", paramLabel = "FILE", description = FILE) Path file,
            @Parameters(
                            index = "1",
                            arity = "0..1",
                            paramLabel = "KEY",
                            description = "The key's fingerprint (default: the key that was added last).")
                    @Nullable
                    String key)
            throws IOException {
        List<String> all = BucketKeyChanges.read(file).fingerprints();
        print(BucketKeyChanges.use(file, Objects.requireNonNullElse(key, all.getLast())));
        say("Copy the file to all nodes. They need no restart.");
    }

    @Command(
            name = "restore",
            description = "Write a lost file of bucket keys again, from the file of 'spg99 backup keys'.",
            footer = "spg99 bucket-key restore bucket.keys --keys platform.keys",
            mixinStandardHelpOptions = true,
            sortOptions = false)
    void restore(
            @Parameters(paramLabel = "FILE", description = NEW_FILE) Path file,
            @Option(
                            names = "--keys",
                            paramLabel = "FILE",
                            required = true,
                            description = "The file of 'spg99 backup keys'.")
                    Path saved,
            @Option(names = "--copy", description = "Write the keys of the copy, if it has its own.") boolean ofCopy,
            @Option(names = "--passphrase-file", paramLabel = "FILE", description = SiteOptions.PASSPHRASE_HELP)
                    @Nullable
                    Path passphrase)
            throws IOException {
        BucketKeys keys =
                KeyBackup.restoreBucketKeys(saved, Passphrase.from(Optional.ofNullable(passphrase)), ofCopy, file);
        print(keys);
        if (!keys.primary().equals(keys.fingerprints().getLast())) {
            say("The keys were saved during a rotation. If you have finished it, the store keeps its new key.");
            say("In that case, run 'spg99 bucket-key use %s', so that this file names that key too.".formatted(file));
        }
    }

    private void print(BucketKeys keys) {
        say("%-16s  %s".formatted("KEY", "USE"));
        for (String key : keys.fingerprints()) {
            say(key + "  " + (key.equals(keys.primary()) ? "encrypts and decrypts" : "decrypts"));
        }
    }

    private void say(String line) {
        Objects.requireNonNull(spec).commandLine().getOut().println(line);
    }
}
