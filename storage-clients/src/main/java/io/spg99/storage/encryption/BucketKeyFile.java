package io.spg99.storage.encryption;

import io.spg99.base.file.DurableFiles;
import io.spg99.base.text.SavedText;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The file of {@code spg99 bucket-key}. All methods block. Thread-safe. */
public final class BucketKeyFile implements KeySource {

    /** A file with the maximum number of keys takes a third of this size. */
    private static final int MOST_BYTES = 1 << 17;

    private static final String COPY_IT =
            "copy it from another node, or get it from the saved keys with 'spg99 bucket-key restore'";

    private record Parsed(String text, BucketKeys keys) {}

    private final Path file;
    private volatile @Nullable Parsed last;

    public BucketKeyFile(Path file) {
        this.file = file.toAbsolutePath();
    }

    @Override
    public String name() {
        return file.toString();
    }

    @Override
    public BucketKeys keys() throws BucketKeyException {
        String text = read();
        Parsed known = last;
        if (known == null || !known.text().equals(text)) {
            known = new Parsed(
                    text,
                    BucketKeys.parse(text)
                            .orElseThrow(() -> new BucketKeyException(
                                    "%s is damaged, or is not a file of 'spg99 bucket-key'".formatted(file), COPY_IT)));
            last = known;
        }
        return known.keys();
    }

    private String read() throws BucketKeyException {
        try (InputStream in = Files.newInputStream(file)) {
            return SavedText.decodeLeniently(in.readNBytes(MOST_BYTES));
        } catch (NoSuchFileException e) {
            throw new BucketKeyException(
                    "the file of bucket keys %s does not exist".formatted(file),
                    COPY_IT + ". Only a new platform or a new copy needs 'spg99 bucket-key create'");
        } catch (AccessDeniedException e) {
            throw new BucketKeyException(
                    "the user %s may not read the file of bucket keys %s"
                            .formatted(System.getProperty("user.name"), file),
                    "change its owner or its permissions");
        } catch (IOException e) {
            throw new BucketKeyException(
                    "the file of bucket keys %s cannot be read (%s)".formatted(file, e.getMessage()), COPY_IT);
        }
    }

    /**
     * Writes a new file that only this user can read.
     *
     * @throws java.nio.file.FileAlreadyExistsException if there is one, whose keys may be needed
     */
    public void create(BucketKeys keys) throws IOException {
        Path draft = draft(file, keys);
        try {
            Files.createLink(file, draft);
        } finally {
            Files.delete(draft);
        }
        DurableFiles.sync(directoryOf(file));
    }

    /** Keeps the owner, the group and the permissions, so that a node can still read what root has changed. */
    public void replace(BucketKeys keys) throws IOException {
        Path target = file.toRealPath();
        PosixFileAttributes before = Files.readAttributes(target, PosixFileAttributes.class);
        Path draft = draft(target, keys);
        try {
            PosixFileAttributeView view = Files.getFileAttributeView(draft, PosixFileAttributeView.class);
            view.setOwner(before.owner());
            view.setGroup(before.group());
            view.setPermissions(before.permissions());
            DurableFiles.rename(draft, target);
        } finally {
            Files.deleteIfExists(draft);
        }
    }

    /** A temporary file has the mode 0600 from its creation on. */
    private static Path draft(Path target, BucketKeys keys) throws IOException {
        Path draft = Files.createTempFile(directoryOf(target), ".bucket-keys", "");
        try {
            return Files.writeString(
                    draft, keys.secretText().strip() + "\n", StandardOpenOption.WRITE, StandardOpenOption.SYNC);
        } catch (IOException e) {
            Files.delete(draft);
            throw e;
        }
    }

    private static Path directoryOf(Path file) {
        return Objects.requireNonNullElse(file.getParent(), file);
    }
}
