package io.spg99.compute.image;

import io.spg99.base.file.DurableFiles;
import io.spg99.snapshot.codec.CheckedZstd;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;

/** A base image as one file: a tar, zstd-compressed, whose first entry is the {@link ImageInfo} that belongs to it. */
final class ImageArchive {

    private static final String INFO = "image.json";
    private static final String FILES = "files/";

    private ImageArchive() {}

    static void pack(ImageInfo info, Path pgdata, Path archive) throws IOException {
        try (TarArchiveOutputStream tar = new TarArchiveOutputStream(
                        CheckedZstd.compress(new BufferedOutputStream(Files.newOutputStream(archive))));
                Stream<Path> paths = Files.walk(pgdata)) {
            byte[] json = info.toJson();
            TarArchiveEntry first = new TarArchiveEntry(INFO);
            first.setSize(json.length);
            tar.putArchiveEntry(first);
            tar.write(json);
            tar.closeArchiveEntry();
            for (Path path : paths.filter(p -> !p.equals(pgdata)).sorted().toList()) {
                String name = FILES + pgdata.relativize(path);
                boolean directory = Files.isDirectory(path);
                TarArchiveEntry entry = new TarArchiveEntry(directory ? name + "/" : name);
                entry.setSize(directory ? 0 : Files.size(path));
                tar.putArchiveEntry(entry);
                if (!directory) {
                    Files.copy(path, tar);
                }
                tar.closeArchiveEntry();
            }
        }
    }

    /**
     * Reads a whole archive only to check it.
     *
     * @return whether it has a checksum; those of format 1 have none
     * @throws IOException if the archive is damaged
     */
    static boolean verify(Path archive) throws IOException {
        try (CheckedZstd.Content content = CheckedZstd.open(Files.newInputStream(archive))) {
            content.finish();
            return content.isChecked();
        }
    }

    /** Copies an archive's content into one that has a checksum. */
    static void seal(Path archive, Path sealed) throws IOException {
        try (CheckedZstd.Content content = CheckedZstd.open(Files.newInputStream(archive));
                OutputStream to = CheckedZstd.compress(new BufferedOutputStream(Files.newOutputStream(sealed)))) {
            content.transferTo(to);
        }
    }

    /** Unpacks to {@code pgdata}, which must not exist. All files are private to their owner. */
    static ImageInfo unpack(InputStream archive, Path pgdata) throws IOException {
        ImageInfo info = null;
        Files.createDirectory(pgdata, DurableFiles.PRIVATE_DIRECTORY);
        try (TarArchiveInputStream tar = new TarArchiveInputStream(CheckedZstd.open(archive))) {
            for (TarArchiveEntry entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
                String name = entry.getName();
                if (name.equals(INFO)) {
                    info = ImageInfo.fromJson(tar.readAllBytes());
                    continue;
                }
                Path path = pgdata.resolve(name.substring(Math.min(FILES.length(), name.length())))
                        .normalize();
                if (!name.startsWith(FILES) || !path.startsWith(pgdata)) {
                    throw new IOException("base image: unexpected archive entry: entry=" + name);
                }
                if (entry.isDirectory()) {
                    Files.createDirectory(path, DurableFiles.PRIVATE_DIRECTORY);
                } else {
                    Files.createFile(path, DurableFiles.PRIVATE_FILE);
                    try (var out = Files.newOutputStream(path)) {
                        tar.transferTo(out);
                    }
                }
            }
        }
        if (info == null) {
            throw new IOException("base image: no " + INFO + " in the archive");
        }
        return info;
    }
}
