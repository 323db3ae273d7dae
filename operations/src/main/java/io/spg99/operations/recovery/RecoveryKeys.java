package io.spg99.operations.recovery;

import io.spg99.base.input.UserError;
import io.spg99.operations.files.SavedKeysFile;
import io.spg99.storage.encryption.BucketKeyException;
import io.spg99.storage.encryption.BucketKeys;
import io.spg99.storage.encryption.KeySource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The bucket keys with which a recovery opens its store. They come from the saved keys and not from the node's own
 * file, so that a check proves the saved ones. The node's file is used only if there are no saved keys. All methods
 * block.
 *
 * @param keys empty if the store is plain
 */
record RecoveryKeys(PlatformSite site, Optional<BucketKeys> keys) {

    private static final String SETTING = "spg99.object-storage.key-file";

    /**
     * Finds the keys that fit the store, which may be the bucket or a copy.
     *
     * @param outdated the node's own file is tried too
     * @throws UserError if the store is encrypted, and none fit
     */
    static RecoveryKeys find(PlatformSite site, PlatformKeys saved, boolean outdated) throws IOException {
        List<String> marked = markedKeys(site);
        // A key is saved before its use, and a copy that is older than that use has no marker of it.
        List<BucketKeys> candidates = new ArrayList<>(saved.keysets());
        candidates.replaceAll(keys -> keys.withNewestOf(keys.fingerprints()));
        if (marked.isEmpty()) {
            // The store may have lost its markers.
            return fitting(site, candidates).orElse(new RecoveryKeys(site, Optional.empty()));
        }
        site.keyFile().filter(file -> outdated).map(BucketKeyChanges::read).ifPresent(candidates::add);
        List<String> has = saved.bucketKeyFingerprints();
        return fitting(site, candidates)
                .orElseThrow(() -> new UserError(
                        ("cannot read %s: it is encrypted with %s, but the file of --keys has %s. Nothing is"
                                        + " damaged. Use the file that was saved after the last 'spg99 bucket-key add'. If that"
                                        + " is lost, name a node's file of bucket keys in %s, and add --outdated-keys")
                                .formatted(
                                        site.bucketName(),
                                        BucketKeys.inWords(marked),
                                        has.isEmpty() ? "no bucket keys" : String.join(" and ", has),
                                        SETTING)));
    }

    /**
     * Finds the keys for a recovery without saved keys.
     *
     * @throws UserError if the store is encrypted, and the node's file is missing or does not fit
     */
    static RecoveryKeys ofNode(PlatformSite site) throws IOException {
        List<String> marked = markedKeys(site);
        Optional<RecoveryKeys> found = fitting(
                site,
                site.keyFile().filter(Files::exists).map(BucketKeyChanges::read).stream()
                        .toList());
        if (found.isEmpty() && !marked.isEmpty()) {
            throw new UserError(("cannot read %s: it is encrypted with %s, and no new key can replace that. Give the"
                            + " file of 'spg99 backup keys' with --keys, or name a node's file of bucket keys in %s")
                    .formatted(site.bucketName(), BucketKeys.inWords(marked), SETTING));
        }
        return found.orElse(new RecoveryKeys(site, Optional.empty()));
    }

    private static List<String> markedKeys(PlatformSite site) throws IOException {
        try (PlatformSite.Bucket bucket = site.readBucket(Optional.empty())) {
            return bucket.checkKeys();
        } catch (BucketKeyException e) {
            return e.missingKeys();
        }
    }

    private static Optional<RecoveryKeys> fitting(PlatformSite site, List<BucketKeys> candidates) throws IOException {
        for (BucketKeys keys : candidates) {
            Optional<List<String>> used = usedKeys(site, keys);
            if (used.isPresent()) {
                return Optional.of(new RecoveryKeys(site, Optional.of(keys.withNewestOf(used.get()))));
            }
        }
        return Optional.empty();
    }

    /** Returns empty if the keys do not fit. */
    private static Optional<List<String>> usedKeys(PlatformSite site, BucketKeys keys) throws IOException {
        try (PlatformSite.Bucket bucket = site.readBucket(Optional.of(sourceOf(keys)))) {
            return Optional.of(bucket.checkKeys());
        } catch (BucketKeyException e) {
            return Optional.empty();
        }
    }

    private static KeySource sourceOf(BucketKeys keys) {
        return KeySource.of(keys, "the file of --keys");
    }

    PlatformSite.Bucket readBucket() throws IOException {
        return site.readBucket(keys.map(RecoveryKeys::sourceOf));
    }

    PlatformSite.Bucket writeBucket() throws IOException {
        return site.writeBucket(keys.map(RecoveryKeys::sourceOf));
    }

    /** @throws UserError if the node could not open the store after the recovery */
    void requireFittingSettings() {
        if (keys.isPresent() != site.keyFile().isPresent()) {
            throw new UserError(
                    keys.isPresent()
                            ? "%s is encrypted, so set %s. The recovery writes that file if it is missing"
                                    .formatted(site.bucketName(), SETTING)
                            : "%s is not encrypted, so remove the setting %s".formatted(site.bucketName(), SETTING));
        }
        site.keyFile().ifPresent(file -> requireUsable(file.toAbsolutePath(), keys.orElseThrow()));
    }

    private static void requireUsable(Path file, BucketKeys needed) {
        if (Files.exists(file)) {
            List<String> missing = BucketKeyChanges.read(file).lackOf(needed.fingerprints());
            if (!missing.isEmpty()) {
                throw new UserError("%s lacks %s: move it away, and the recovery writes it from the saved keys"
                        .formatted(file, BucketKeys.inWords(missing)));
            }
        } else if (!Files.isWritable(Objects.requireNonNull(file.getParent()))) {
            throw new UserError(("%s is missing, and this user cannot create it: write it with 'spg99 bucket-key"
                            + " restore' first")
                    .formatted(file));
        }
    }

    /** Writes the node's file of bucket keys unless it exists. */
    void restoreFile() throws IOException {
        Optional<Path> missing = site.keyFile().filter(file -> !Files.exists(file));
        if (missing.isPresent()) {
            BucketKeyChanges.create(missing.get(), keys.orElseThrow());
        }
    }

    /**
     * Notes the saved keys for health. A platform that is recovered in a copy has no use for those of its lost bucket.
     */
    void noteSaved(PlatformKeys saved) throws IOException {
        List<String> own = keys.map(BucketKeys::fingerprints).orElse(List.of());
        boolean hasKeysOfBucket =
                saved.ofBucket().map(bucket -> own.contains(bucket.primary())).orElse(own.isEmpty());
        SavedKeysFile.add(
                site.data(),
                saved.bucketKeyFingerprints().stream()
                        .filter(key -> hasKeysOfBucket || own.contains(key))
                        .toList());
    }
}
