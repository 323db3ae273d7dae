package io.spg99.operations.recovery;

import io.spg99.base.input.UserError;
import io.spg99.storage.encryption.BucketKeyException;
import io.spg99.storage.encryption.BucketKeyFile;
import io.spg99.storage.encryption.BucketKeys;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;

/**
 * {@code spg99 bucket-key}. Nothing here removes a key, because any old object may need it. Each method throws
 * {@link UserError} if the user must change something first.
 */
public final class BucketKeyChanges {

    private BucketKeyChanges() {}

    public static BucketKeys read(Path file) {
        try {
            return new BucketKeyFile(file).keys();
        } catch (BucketKeyException e) {
            throw new UserError(e.reason() + ": " + e.fix());
        }
    }

    public static void create(Path file, BucketKeys keys) throws IOException {
        try {
            new BucketKeyFile(file).create(keys);
        } catch (FileAlreadyExistsException e) {
            throw new UserError("%s exists, and objects may need its keys: choose another name".formatted(file));
        } catch (FileSystemException e) {
            throw new UserError("cannot write %s: its directory must exist and be writable".formatted(file));
        }
    }

    /** Adds the keys of another file, or else a new one, and returns the file's keys. */
    public static BucketKeys add(Path file, Optional<Path> from) throws IOException {
        BucketKeys keys = read(file);
        try {
            return replace(file, from.isPresent() ? keys.withKeysOf(read(from.get())) : keys.withNewKey());
        } catch (IllegalArgumentException e) {
            throw new UserError(e.getMessage() + ": only a copy into a new store retires keys");
        }
    }

    /** Makes a key the one that encrypts, and returns the file's keys. */
    public static BucketKeys use(Path file, String fingerprint) throws IOException {
        BucketKeys keys = read(file);
        String wanted = fingerprint.strip().toLowerCase(Locale.ROOT);
        if (!keys.fingerprints().contains(wanted)) {
            throw new UserError(
                    "%s has no such key: its keys are %s".formatted(file, String.join(", ", keys.fingerprints())));
        }
        if (keys.fingerprints().indexOf(wanted) < keys.fingerprints().indexOf(keys.primary())) {
            throw new UserError(("the key %s is retired, because it was added before the key that encrypts: add a new"
                            + " one with 'spg99 bucket-key add'")
                    .formatted(wanted));
        }
        return replace(file, keys.using(wanted));
    }

    private static BucketKeys replace(Path file, BucketKeys keys) throws IOException {
        try {
            new BucketKeyFile(file).replace(keys);
            return keys;
        } catch (FileSystemException e) {
            throw new UserError("cannot replace %s: run this as root, or as its owner if its directory is writable"
                    .formatted(file));
        }
    }
}
