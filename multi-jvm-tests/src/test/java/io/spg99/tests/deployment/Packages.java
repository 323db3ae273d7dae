package io.spg99.tests.deployment;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.base.file.FileTree;
import io.spg99.base.file.Prepared;
import io.spg99.harness.InstalledPackage;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.InstalledTools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** This build's packages, and container images that are made of them. */
final class Packages {

    static final Path DISTRIBUTION =
            Path.of("..", "distribution").toAbsolutePath().normalize();

    /** The tag of the previous release's image. */
    static final String PREVIOUS = "0.0.0-previous";

    /** An image has a gigabyte, and its build installs packages, and runs the platform. */
    static final Duration IMAGE_LIMIT = WaitLimits.HANG.multipliedBy(6);

    /** A shell function that takes a directory {@code distribution}, and the version of an archive in the working directory. */
    private static final String BUILD_IMAGE = """
                build_image() {
                    # The developer's own images stay as they are. Overlays do not nest.
                    [ "$(stat --file-system --format=%T .)" = overlayfs ] && driver=vfs || driver=overlay
                    printf '[storage]\\ndriver="%s"\\ngraphroot="%s"\\nrunroot="%s"\\n' $driver "$PWD/images" "$PWD/run" >storage.conf
                    export CONTAINERS_STORAGE_CONF="$PWD/storage.conf" BUILDAH_ISOLATION=chroot SPG99_IMAGE_BUILDER=buildah
                    unshare --mount sh "$1/image/build.sh" "$2" 2026-01-01T00:00:00Z . plain
                }
                """;

    private Packages() {}

    static Path made(String ending) throws IOException {
        Optional<Path> made = InstalledPackage.made(ending);
        assumeTrue(made.isPresent(), "no packages were made: they need GNU tar");
        return made.orElseThrow();
    }

    static String version() throws IOException {
        return String.valueOf(made(".tar.gz").getFileName()).replaceFirst("spg99-(.*?)(-image-.*)?\\.tar\\.gz", "$1");
    }

    static Path archive() throws IOException {
        return made(".tar.gz").resolveSibling("spg99-" + version() + ".tar.gz");
    }

    /** Builds the image once for all tests of a build. */
    static synchronized Path image() throws IOException {
        assumeTrue(Files.exists(base()), "the image's base is missing: run .ci/install as root");
        Path place = Prepared.directory("container").orElseThrow();
        List<Path> inputs = new ArrayList<>(
                List.of(archive(), DISTRIBUTION.resolveSibling("Dockerfile"), DISTRIBUTION.resolve("postgres.sh")));
        inputs.addAll(FileTree.children(DISTRIBUTION.resolve("image")));
        Path image = place.resolve(inputs.stream()
                        .mapToLong(input -> input.toFile().lastModified())
                        .max()
                        .orElseThrow() + ".tar");
        if (Files.notExists(image)) {
            FileTree.delete(place);
            build(image, """
                    ln -s "$ARCHIVE" .
                    build_image "$DISTRIBUTION" "$VERSION"
                    """);
        }
        return image;
    }

    private static Path base() {
        return InstalledTools.directory("image-base/root.tar");
    }

    /**
     * Builds the previous release's image from its own scripts and jars. Only its command-line client is that of this
     * build, because {@code .ci/install} builds no other.
     */
    static synchronized Path previousImage() throws IOException {
        Path sources = previousSources();
        assumeTrue(
                Files.isDirectory(sources) && Files.isDirectory(sources.resolveSibling("previous")),
                "the previous release is missing: run .ci/install");
        Path image = Prepared.directory("previous-container")
                .orElseThrow()
                .resolve(Files.getLastModifiedTime(sources).toMillis() + ".archive");
        if (Files.notExists(image)) {
            build(image, """
                    sources=$RELEASES/previous-sources tag=%s
                    mkdir spg99
                    tar -xzf "$ARCHIVE" -C spg99 --strip-components=1 --wildcards '*/client/*'
                    cp -R "$RELEASES/previous/lib" "$sources/spg99" spg99
                    # The training of this build's client needs a directory.
                    sed -i 's/io.spg99.client.Training/& "$fresh.files"/' spg99/spg99
                    echo $tag >spg99/RELEASE
                    tar -c --mode=go=rX spg99 | gzip --fast >spg99-$tag.tar.gz
                    build_image "$sources/distribution" $tag
                    """.formatted(PREVIOUS));
        }
        return image;
    }

    /** Has the launcher and the directory {@code distribution} of the previous release. */
    static Path previousSources() {
        return InstalledTools.directory("releases/previous-sources");
    }

    private static void build(Path image, String script) throws IOException {
        Path work = Files.createDirectories(image.resolveSibling("work"));
        ProcessBuilder builder =
                new ProcessBuilder("sh", "-ec", BUILD_IMAGE + script + "mv ./*-image-* \"$0\"", image.toString());
        builder.environment()
                .putAll(Map.of(
                        "JAVA_HOME",
                        System.getProperty("java.home"),
                        "ARCHIVE",
                        archive().toString(),
                        "VERSION",
                        version(),
                        "SPG99_IMAGE_BASE",
                        base().toString(),
                        "DISTRIBUTION",
                        DISTRIBUTION.toString(),
                        "RELEASES",
                        InstalledTools.directory("releases").toString()));
        try {
            LabCommand.start(builder.directory(work.toFile())).output(IMAGE_LIMIT);
        } finally {
            FileTree.delete(work);
        }
    }
}
