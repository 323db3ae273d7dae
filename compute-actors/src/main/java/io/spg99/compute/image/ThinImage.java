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
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A base image without its relations: about twenty small files, which are kept in memory. The relations are 650 files.
 * Copying them takes longer than PostgreSQL's start, which reads only a few of their blocks. So a thin directory reads
 * them from the image itself.
 *
 * @param directories sorted with parents first
 * @param content the part of the image's content that a thin directory has
 */
record ThinImage(List<String> directories, Map<String, byte[]> files, PostgresDirectory.Content content) {

    /** @param image the files of a base image */
    static ThinImage of(Path image) throws IOException {
        List<String> directories = new ArrayList<>();
        Map<String, byte[]> files = new TreeMap<>();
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
        PostgresDirectory.Content whole = new PostgresDirectory(image).content();
        Map<String, PostgresDirectory.Stamp> held = new TreeMap<>(whole.files());
        held.keySet().retainAll(files.keySet());
        return new ThinImage(directories, files, new PostgresDirectory.Content(whole.directories(), held));
    }

    /** @param directory must not exist */
    void layOut(Path directory, Predicate<String> omitted, OsUser user) throws IOException {
        for (String name : directories) {
            if (!omitted.test(name)) {
                user.createPrivateDirectory(directory.resolve(name));
            }
        }
        for (Map.Entry<String, byte[]> file : files.entrySet()) {
            if (!omitted.test(file.getKey())) {
                user.writePrivate(directory.resolve(file.getKey()), file.getValue());
            }
        }
    }

    private static boolean isRelation(String name) {
        return RelationFile.parse(name).isPresent();
    }
}
