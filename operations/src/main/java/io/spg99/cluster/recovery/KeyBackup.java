package io.spg99.cluster.recovery;

import io.spg99.cluster.input.UserError;
import io.spg99.storage.file.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.function.Consumer;

/** {@code spg99 backup keys}. It only reads the data directory, so the platform may be running. */
public final class KeyBackup {

    private KeyBackup() {}

    /**
     * @param replace an existing file may be replaced
     * @throws UserError if the user must change something first
     */
    public static void write(Site site, Path file, Passphrase passphrase, boolean replace, Consumer<String> say)
            throws IOException {
        Path target = file.toAbsolutePath().normalize();
        PlatformKeys keys = PlatformKeys.read(site.data(), site.bucketSettings());
        requireFree(target, replace);
        String text = KeyFile.encrypt(keys, passphrase.choose(), KeyFile.Cost.DEFAULT, new SecureRandom());
        // The user may have taken a long time to type.
        requireFree(target, replace);
        try {
            DurableFiles.replace(
                    target,
                    ByteBuffer.wrap(text.getBytes(StandardCharsets.US_ASCII)),
                    PosixFilePermissions.fromString("rw-------"));
        } catch (AccessDeniedException | NoSuchFileException e) {
            throw new UserError("cannot write %s: its directory must exist and be writable".formatted(target));
        }
        say.accept(
                "Wrote %s. Keep it and its passphrase away from the platform's machines and bucket.".formatted(file));
        say.accept("It stays valid until you rotate a key. To test it, run 'spg99 recover --check'.");
        say.accept("Keep an earlier key file until that check passes with this one, on the bucket and on each copy.");
        warnIfNotEnough(site, keys, say);
    }

    private static void requireFree(Path target, boolean replace) {
        if (Files.exists(target) && !Files.isRegularFile(target)) {
            throw new UserError("%s is not a regular file: name the file to write".formatted(target));
        }
        if (!replace && Files.exists(target, LinkOption.NOFOLLOW_LINKS)) {
            throw new UserError("%s exists: choose another name, or replace it with --force".formatted(target));
        }
    }

    /** The keys are right in any case, so none of these is a reason to write no file. */
    private static void warnIfNotEnough(Site site, PlatformKeys keys, Consumer<String> say) {
        if (site.hasOwnCatalog()) {
            say.accept("Warning: " + Recovery.OWN_CATALOG + ".");
            return;
        }
        if (!site.mayReachBucket()) {
            say.accept("This node has no keys for %s, so the bucket was not checked.".formatted(site.bucketName()));
            return;
        }
        try (Site.Bucket bucket = site.readBucket()) {
            if (!site.recoveries(bucket.objects(), keys.platform()).exists()) {
                say.accept(("Warning: %s does not have this platform, so the file does not say where the bucket is."
                                + " Give the same --config and environment as the platform has.")
                        .formatted(site.bucketName()));
            }
        } catch (IOException e) {
            say.accept("Warning: %s cannot be read from here: %s".formatted(site.bucketName(), e.getMessage()));
        }
    }
}
