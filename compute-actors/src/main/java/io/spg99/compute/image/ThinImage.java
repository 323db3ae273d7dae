package io.spg99.compute.image;

import io.spg99.postgres.OsUser;
import io.spg99.snapshot.PostgresDirectory;
import io.spg99.snapshot.readthrough.RelationFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A base image without its relations: about twenty small files, which are kept in memory. The relations are 650 files.
 * Copying them takes longer than PostgreSQL's start, which reads only a few of their blocks. So a thin directory reads
 * them from the image itself.
 *
 * @param directories sorted with parents first
 */
record ThinImage(List<String> directories, Map<String, byte[]> files) {

    /** This file marks a thin directory. The path would not do, because a directory is renamed before its use. */
    private static final String MARK = "spg99_thin";

    /** @param image the files of a base image */
    static ThinImage of(Path image) throws IOException {
        List<String> directories = new ArrayList<>();
        Map<String, byte[]> files = new TreeMap<>(Map.of(MARK, new byte[0]));
        try (Stream<Path> all = Files.walk(image)) {
            for (Path path : all.toList()) {
                String name = image.relativize(path).toString();
                if (isRelation(name)) {
                    continue;
                }
                if (Files.isDirectory(path)) {
                    directories.add(name);
                } else {
                    files.put(name, Files.readAllBytes(path));
                }
            }
        }
        return new ThinImage(directories, files);
    }

    /** @param directory must not exist */
    void layOut(Path directory, OsUser user) throws IOException {
        for (String name : directories) {
            user.createPrivateDirectory(directory.resolve(name));
        }
        for (Map.Entry<String, byte[]> file : files.entrySet()) {
            user.writePrivate(directory.resolve(file.getKey()), file.getValue());
        }
    }

    static boolean isThin(Path directory) {
        return Files.exists(directory.resolve(MARK));
    }

    /** Returns the files of its image that a directory has, whether it was laid out thin or whole. */
    static PostgresDirectory.Content heldBy(Path directory, PostgresDirectory.Content image) {
        if (!isThin(directory)) {
            return image;
        }
        Map<String, PostgresDirectory.Stamp> held = new TreeMap<>(image.files());
        held.keySet().removeIf(ThinImage::isRelation);
        return new PostgresDirectory.Content(image.directories(), held);
    }

    private static boolean isRelation(String name) {
        return RelationFile.parse(name).isPresent();
    }
}
