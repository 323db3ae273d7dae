package io.spg99.operations.health;

import io.spg99.base.file.DiskSize;
import java.io.File;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/**
 * Finds and measures the file systems of a node. All methods block.
 *
 * @param postgres the directory of PostgreSQL's files, which can be outside the data directory
 */
public record Disks(Path data, Path postgres) {

    /** The beginning of the name of the file that the health check writes. A crash can leave one behind. */
    public static final String CHECK_FILE = ".spg99-check-";

    private static final String DATA = "data";
    private static final String POSTGRES = "postgres";
    private static final List<String> PARTS = List.of(DATA, "safekeepers", POSTGRES, "objects", "page-cache", "logs");

    /** @param name of the first part of the data directory that is on this file system */
    public record Mount(String name, Path directory) {}

    /** Returns each file system once. */
    public List<Mount> mounts() {
        List<Mount> mounts = new ArrayList<>();
        Set<Object> devices = new HashSet<>();
        for (String part : PARTS) {
            Path directory = existing(directory(part));
            if (device(directory).filter(devices::add).isPresent()) {
                mounts.add(new Mount(part, directory));
            }
        }
        return mounts;
    }

    private Path directory(String part) {
        return switch (part) {
            case DATA -> data;
            case POSTGRES -> postgres;
            default -> data.resolve(part);
        };
    }

    /** A part whose disk has failed has no size and cannot be written. */
    List<NodeReport.Disk> measure() {
        List<String> failed =
                PARTS.stream().filter(part -> hasFailed(directory(part))).toList();
        List<NodeReport.Disk> disks = new ArrayList<>(measureWorking(failed));
        for (String part : failed) {
            Path directory = directory(part);
            // A failed data directory is one fault, not one for each part in it.
            if (part.equals(DATA) || !failed.contains(DATA) || !directory.startsWith(data)) {
                boolean hasPostgres = failed.contains(POSTGRES) && postgres.startsWith(directory);
                disks.add(new NodeReport.Disk(part, 0, 0, false, hasPostgres));
            }
        }
        return List.copyOf(disks);
    }

    /** A directory that is missing or closed to this user may belong to a role that the node does not have. */
    private static boolean hasFailed(Path directory) {
        try {
            Files.readAttributes(directory, BasicFileAttributes.class);
            return false;
        } catch (NoSuchFileException | AccessDeniedException e) {
            return false;
        } catch (IOException e) {
            return true;
        }
    }

    /** Leaves out a file system that reports no size, as some network file systems do. */
    private List<NodeReport.Disk> measureWorking(List<String> failed) {
        Optional<Object> ofPostgres = device(existing(postgres));
        return mounts().stream()
                .filter(mount -> !failed.contains(mount.name()))
                .map(mount -> {
                    File directory = mount.directory().toFile();
                    return new NodeReport.Disk(
                            mount.name(),
                            DiskSize.of(directory),
                            directory.getUsableSpace(),
                            Files.isWritable(mount.directory()),
                            device(mount.directory()).equals(ofPostgres));
                })
                .filter(disk -> disk.totalBytes() > 0)
                .toList();
    }

    /** A directory that does not exist yet will be on the disk of its nearest ancestor. */
    public static Path existing(Path directory) {
        Path parent = directory.getParent();
        return parent == null || Files.exists(directory) ? directory : existing(parent);
    }

    /** Empty if the directory has just been removed. */
    private static Optional<Object> device(Path directory) {
        try {
            return Optional.of(Files.getAttribute(directory, "unix:dev"));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    static String size(long bytes) {
        return bytes < 1L << 30
                ? (bytes >> 20) + " MiB"
                : String.format(Locale.ROOT, "%.1f GiB", (double) bytes / (1L << 30));
    }
}
