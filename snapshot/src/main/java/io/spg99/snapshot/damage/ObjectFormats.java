package io.spg99.snapshot.damage;

import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.ManifestCodec;
import io.spg99.snapshot.Pin;
import io.spg99.snapshot.codec.CheckedZstd;
import io.spg99.snapshot.commit.CommitCodec;
import io.spg99.snapshot.origin.Origin;
import io.spg99.snapshot.origin.SealedLogins;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;

/** Checks the objects that have a checksum of their own. Each method returns what is wrong, and blocks. */
public final class ObjectFormats {

    public static final String MISSING = "it is missing";

    private ObjectFormats() {}

    public enum Problem {
        ABSENT,
        DAMAGED;

        public String text() {
            return this == ABSENT ? MISSING : "its length or its checksum is wrong";
        }
    }

    /** Throws if the bytes are not what was written. */
    @FunctionalInterface
    public interface Format {
        void decode(String key, byte[] bytes) throws IOException;
    }

    public static final Format MANIFEST = ManifestCodec::decode;
    public static final Format ORIGIN = Origin::decode;
    public static final Format LOGINS = SealedLogins::decode;
    public static final Format PIN = Pin::decode;
    public static final Format SUMMARY = CommitCodec::decodeSummary;
    public static final Format NOTABLE = CommitCodec::decodeNotable;

    /** One zstd frame. */
    public static final Format COMPRESSED = (key, bytes) -> {
        try (CheckedZstd.Content content = CheckedZstd.open(new ByteArrayInputStream(bytes))) {
            content.finish();
        }
        if (bytes.length == 0) {
            throw new EOFException();
        }
    };

    /** A failure to read the object is thrown, because it says nothing about the object. */
    public static Optional<Problem> problem(ObjectStore objects, String key, Format format) throws IOException {
        byte[] bytes;
        try (InputStream in = objects.open(key)) {
            bytes = in.readAllBytes();
        } catch (FileNotFoundException e) {
            return Optional.of(Problem.ABSENT);
        }
        try {
            format.decode(key, bytes);
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of(Problem.DAMAGED);
        }
    }

    /** Reads one object as a manifest, without falling back to a copy. */
    public static Manifest readManifest(ObjectStore objects, String key) throws IOException {
        try (InputStream in = objects.open(key)) {
            return ManifestCodec.decode(key, in.readAllBytes());
        }
    }

    /** Reads only the last byte of an object whose length is known. */
    static Optional<String> absence(ObjectStore objects, String key, long length) throws IOException {
        try {
            return objects.readAtMost(new ObjectRange(key, length - 1, 1)).length == 1
                    ? Optional.empty()
                    : Optional.of("it is shorter than %d bytes".formatted(length));
        } catch (FileNotFoundException e) {
            return Optional.of(MISSING);
        }
    }
}
