package io.spg99.compute.server;

import io.spg99.compute.image.StartFiles;
import io.spg99.compute.sql.DatabaseCtype;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresBuilds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Chooses the PostgreSQL build of a server, and adds the platform's files to a build before its first use. */
final class ServerPrograms {

    private final PostgresBinaries standard;
    private final StartFiles images;
    private final List<String> extensions;
    private final Optional<String> statistics;
    private final Set<PostgresBinaries> prepared = ConcurrentHashMap.newKeySet();

    /**
     * @param extensions further ones that owners may create
     * @throws IOException also if no build has one of them
     */
    ServerPrograms(PostgresBinaries standard, StartFiles images, List<String> extensions) throws IOException {
        this.standard = standard;
        this.images = images;
        this.extensions = extensions;
        DatabaseCtype.installLibrary(standard);
        // OwnerExtensions refuses a name that stays in the list if the build lacks that extension.
        this.statistics = OwnerExtensions.allow(
                standard,
                extensions.stream()
                        .filter(name -> has(standard, name) || !anAddedBuildHas(name))
                        .toList());
        prepared.add(standard);
    }

    /** The library that collects statistics of statements, if it is there. Every added build has it. */
    Optional<String> statistics() {
        return statistics;
    }

    /** The directory of the libraries that the servers of all builds load. */
    Path libraries() {
        return standard.platformLibraries();
    }

    /** The directories of all builds. */
    List<Path> directories() {
        List<Path> directories = new ArrayList<>(List.of(standard.home()));
        images.builds().ifPresent(builds -> directories.add(builds.copies()));
        return directories;
    }

    /** Returns the programs for a timeline on this base image. Blocks at the first use of a build. */
    PostgresBinaries of(String image) throws IOException {
        PostgresBinaries binaries = images.programs(image).orElse(standard);
        if (!prepared.contains(binaries)) {
            prepare(binaries);
        }
        return binaries;
    }

    private synchronized void prepare(PostgresBinaries binaries) throws IOException {
        DatabaseCtype.installLibrary(binaries);
        OwnerExtensions.allow(
                binaries,
                extensions.stream().filter(name -> has(binaries, name)).toList());
        prepared.add(binaries);
    }

    private boolean anAddedBuildHas(String extension) {
        return images.builds().map(PostgresBuilds::added).orElse(List.of()).stream()
                .anyMatch(binaries -> has(binaries, extension));
    }

    private static boolean has(PostgresBinaries binaries, String extension) {
        return Files.exists(binaries.extensions().resolve(extension + ".control"));
    }
}
