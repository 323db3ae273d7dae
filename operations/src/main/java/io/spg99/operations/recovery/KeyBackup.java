package io.spg99.operations.recovery;

import io.spg99.base.file.DurableFiles;
import io.spg99.base.input.TextFile;
import io.spg99.base.input.UserError;
import io.spg99.operations.files.SavedKeysFile;
import io.spg99.storage.encryption.BucketKeyException;
import io.spg99.storage.encryption.BucketKeys;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** {@code spg99 backup keys}. It only reads the data directory, so the platform may be running. */
public final class KeyBackup {

    private KeyBackup() {}

    /**
     * @param replace an existing file may be replaced
     * @throws UserError if the user must change something first
     */
    public static void write(PlatformSite site, Path file, Passphrase passphrase, boolean replace, Consumer<String> say)
            throws IOException {
        Path target = file.toAbsolutePath().normalize();
        PlatformKeys keys = PlatformKeys.read(site.data(), site.bucketSettings())
                .with(
                        site.keyFile().map(BucketKeyChanges::read),
                        site.copyKeyFile().map(BucketKeyChanges::read));
        requireFree(target, replace);
        Optional<String> warning = checkBucket(site, keys);
        if (warning.isPresent()) {
            requireKeysAsBefore(site, keys);
        }
        List<String> leftOut = SavedKeysFile.read(site.data()).stream()
                .filter(key -> !keys.bucketKeyFingerprints().contains(key))
                .toList();
        requireNoLoss(target, leftOut);
        String text = KeyFile.encrypt(keys, passphrase.choose(), KeyFile.Cost.DEFAULT, new SecureRandom());
        // The user may have taken a long time to type.
        requireFree(target, replace);
        try {
            DurableFiles.writePrivate(target, text.getBytes(StandardCharsets.US_ASCII));
        } catch (AccessDeniedException | NoSuchFileException e) {
            throw new UserError("cannot write %s: its directory must exist and be writable".formatted(target));
        }
        say.accept(
                "Wrote %s. Keep it and its passphrase away from the platform's machines and bucket.".formatted(file));
        say.accept("It stays valid until you rotate a key. To test it, run 'spg99 recover --check'.");
        say.accept("Keep an earlier key file until that check passes with this one, on the bucket and on each copy.");
        tellHealth(site, keys.bucketKeyFingerprints(), say);
        warning.ifPresent(say);
        if (!leftOut.isEmpty()) {
            say.accept("Warning: the file lacks %s, which an earlier file has. Keep that file."
                    .formatted(BucketKeys.inWords(leftOut)));
        }
    }

    /** The existing file may be the only one with these keys, and health would go on showing them as saved. */
    private static void requireNoLoss(Path target, List<String> leftOut) {
        if (Files.exists(target) && !leftOut.isEmpty()) {
            throw new UserError(("%s was not replaced, because the new file would lack %s, which an earlier"
                            + " file has: give the same spg99.backup.key-file as then, and the newest files of"
                            + " bucket keys. If no bucket or copy needs what it lacks, choose another name")
                    .formatted(target, BucketKeys.inWords(leftOut)));
        }
    }

    /** Without the bucket, only an earlier file shows that the platform has bucket keys. */
    private static void requireKeysAsBefore(PlatformSite site, PlatformKeys keys) {
        List<String> earlier = SavedKeysFile.read(site.data());
        if (keys.keysets().isEmpty() && !earlier.isEmpty()) {
            throw new UserError(("no file was written, because it would lack the bucket keys that were saved before"
                            + " (%s): give the same --config and environment as the platform has. If it no longer uses"
                            + " these keys, delete %s")
                    .formatted(String.join(", ", earlier), site.data().resolve(SavedKeysFile.NAME)));
        }
    }

    private static void tellHealth(PlatformSite site, List<String> saved, Consumer<String> say) {
        if (saved.isEmpty()) {
            return;
        }
        say.accept("It has these bucket keys: %s.".formatted(String.join(", ", saved)));
        try {
            SavedKeysFile.add(site.data(), saved);
        } catch (IOException e) {
            say.accept("Warning: health does not show that they are saved, because %s cannot be written: %s"
                    .formatted(site.data().resolve(SavedKeysFile.NAME), e));
        }
    }

    /**
     * Writes a file of bucket keys from the saved keys.
     *
     * @param ofCopy whether to restore the copy's keys instead of the platform's
     * @throws UserError if the user must change something first
     */
    public static BucketKeys restoreBucketKeys(Path saved, Passphrase passphrase, boolean ofCopy, Path target)
            throws IOException {
        PlatformKeys keys =
                KeyFile.parse(saved.toString(), TextFile.read("--keys", saved)).decrypt(passphrase.read());
        BucketKeys wanted = (ofCopy ? keys.ofCopy().or(keys::ofBucket) : keys.ofBucket())
                .orElseThrow(() -> new UserError(
                        keys.keysets().isEmpty()
                                ? "%s has no bucket keys, because its platform was plain".formatted(saved)
                                : "%s has only the keys of a copy: add --copy".formatted(saved)));
        BucketKeyChanges.create(target, wanted);
        return wanted;
    }

    private static void requireFree(Path target, boolean replace) {
        if (Files.exists(target) && !Files.isRegularFile(target)) {
            throw new UserError("%s is not a regular file: name the file to write".formatted(target));
        }
        if (!replace && Files.exists(target, LinkOption.NOFOLLOW_LINKS)) {
            throw new UserError("%s exists: choose another name, or replace it with --force".formatted(target));
        }
    }

    /**
     * Returns a warning, if there is one. The keys are right in those cases, so they are no reason to write no file.
     *
     * @throws UserError if the file would lack a key that the bucket needs
     */
    private static Optional<String> checkBucket(PlatformSite site, PlatformKeys keys) {
        if (site.hasOwnCatalog()) {
            return Optional.of("Warning: " + PlatformRecovery.OWN_CATALOG + ".");
        }
        if (!site.mayReachBucket()) {
            return Optional.of(
                    "This node has no keys for %s, so the bucket was not checked.".formatted(site.bucketName()));
        }
        try (PlatformSite.Bucket bucket = site.readBucket()) {
            return site.recoveries(bucket.objects(), keys.platform()).exists()
                    ? Optional.empty()
                    : Optional.of(("Warning: %s does not have this platform, so the file does not say where the bucket"
                                    + " is. Give the same --config and environment as the platform has.")
                            .formatted(site.bucketName()));
        } catch (BucketKeyException e) {
            throw new UserError("no file was written, because it could not open %s: %s"
                    .formatted(site.bucketName(), e.getMessage()));
        } catch (IOException e) {
            return Optional.of("Warning: %s cannot be read from here: %s".formatted(site.bucketName(), e.getMessage()));
        }
    }
}
