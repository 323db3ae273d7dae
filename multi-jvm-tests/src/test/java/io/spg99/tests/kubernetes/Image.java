package io.spg99.tests.kubernetes;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.storage.file.FileTree;
import io.spg99.storage.file.Prepared;
import io.spg99.tests.process.InstalledPackage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The container image of this build, unpacked.
 *
 * @param names those that the image has once it is loaded
 * @param config the entry point and the variables of its containers
 */
record Image(Path root, List<String> names, JsonNode config) {

    /** All containers share this directory, which the real image does not have. */
    private static final String SHARED = "/opt/shared";

    private static final String SMALL_JVM =
            "-Xmx400m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:CompilerThreadPriority=-15 -Dspg99.prepared="
                    + SHARED;

    private static final String CLASSES = SHARED + "/classes.aot";

    /** With these options, a JVM in a container uses the results of {@link #train}. */
    static final String JAVA_OPTIONS = SMALL_JVM + " -XX:AOTCache=" + CLASSES;

    /**
     * Builds the image once for all tests of a build.
     *
     * @param network runs a program in a network namespace
     */
    static Image prepare(Workstation workstation, List<String> network) throws IOException, InterruptedException {
        Optional<Path> archive = InstalledPackage.made(".tar.gz");
        assumeTrue(archive.isPresent(), "no packages were made: they need GNU tar");
        Path place = Prepared.directory("container").orElseThrow();
        Path out = place.resolve(
                String.valueOf(Files.getLastModifiedTime(archive.get()).toMillis()));
        if (Files.notExists(out.resolve("complete"))) {
            FileTree.delete(place);
            build(workstation, archive.get(), Files.createDirectories(out));
            read(out).train(workstation, network);
            Files.createFile(out.resolve("complete"));
        }
        return read(out);
    }

    private static void build(Workstation workstation, Path archive, Path out)
            throws IOException, InterruptedException {
        String version = String.valueOf(archive.getFileName()).replaceFirst("spg99-(.*?)(-image-.*)?\\.tar\\.gz", "$1");
        String name = "spg99-" + version + ".tar.gz";
        Files.createSymbolicLink(out.resolve(name), archive.resolveSibling(name));
        String script = Workstation.FILES.resolveSibling("image/build.sh").toString();
        String java = "JAVA_HOME=" + System.getProperty("java.home");
        workstation
                .run(List.of("/usr/bin/env", java, "sh", script, version, "2026-01-01T00:00:00Z", out.toString()))
                .success();
        try (Stream<Path> files = Files.list(out)) {
            Path made =
                    files.filter(file -> !Files.isSymbolicLink(file)).findAny().orElseThrow();
            unpack(workstation, made, out);
        }
        Path root = Files.createDirectory(out.resolve("root"));
        for (JsonNode layer : manifest(out).get("Layers")) {
            unpack(workstation, out.resolve(layer.asText()), root);
        }
    }

    private static JsonNode manifest(Path out) throws IOException {
        return Workstation.JSON.readTree(out.resolve("manifest.json").toFile()).get(0);
    }

    private static Image read(Path out) throws IOException {
        JsonNode manifest = manifest(out);
        Path config = out.resolve(manifest.get("Config").asText());
        return new Image(
                out.resolve("root"),
                manifest.get("RepoTags").valueStream().map(JsonNode::asText).toList(),
                Workstation.JSON.readTree(config.toFile()).get("config"));
    }

    private static void unpack(Workstation workstation, Path archive, Path to)
            throws IOException, InterruptedException {
        workstation
                .run(List.of("tar", "--no-overwrite-dir", "-xf", archive.toString(), "-C", to.toString()))
                .success();
    }

    /**
     * Runs {@code spg99 dev} once, to record its classes and to unpack PostgreSQL. Without that, two processors cannot
     * start a dozen nodes.
     */
    private void train(Workstation workstation, List<String> network) throws IOException, InterruptedException {
        Files.writeString(root.resolve("etc/hosts"), "127.0.0.1 localhost\n");
        Files.setAttribute(Files.createDirectory(shared()), "unix:mode", 0777);
        // Before version 25, the JVM ignores the options for this cache.
        Map<String, String> variables = Map.of("SPG99_JAVA_OPTS", SMALL_JVM + " -XX:AOTCacheOutput=" + CLASSES);
        String script = script(
                network, Map.of("/tmp", shared()), variables, config.get("User").asText());
        String dev = "spg99 dev --data /tmp/data --http-port 0 --gateway-port 0 --train 2";
        workstation.run(List.of("sh", "-c", script, "sh", "sh", "-c", dev)).success();
    }

    private Path shared() {
        return root.resolveSibling("shared");
    }

    /**
     * Returns a script that runs its arguments in a container, with a read-only root and process IDs of its own.
     *
     * @param network runs a program in the container's network namespace
     * @param mounts files and directories of this machine, by their paths in the container
     * @param user as {@code UID:GID}
     */
    String script(List<String> network, Map<String, Path> mounts, Map<String, String> variables, String user)
            throws IOException {
        List<String> lines = new ArrayList<>(List.of("set -e", "mount --bind -o ro %1$s %1$s".formatted(root)));
        lines.add("mount --rbind /dev %s/dev".formatted(root));
        lines.add("mount -t proc proc %s/proc".formatted(root));
        Map<String, Path> all = new TreeMap<>(mounts);
        all.put(SHARED, shared());
        for (Map.Entry<String, Path> mount : all.entrySet()) {
            Path point = Path.of(root + mount.getKey());
            if (Files.notExists(point)) {
                Files.createDirectories(point);
            }
            lines.add("mount --bind %s %s".formatted(mount.getValue(), point));
        }
        String environment = Stream.concat(
                        config.get("Env").valueStream().map(JsonNode::asText),
                        variables.entrySet().stream().map(variable -> variable.getKey() + "=" + variable.getValue()))
                .map(Image::quoted)
                .collect(Collectors.joining(" "));
        lines.add("exec env -i %s unshare --root=%s --wd=%s --setuid=%s \"$@\""
                .formatted(environment, root, config.get("WorkingDir").asText(), user.replace(":", " --setgid=")));
        return "export PATH=/usr/sbin:/usr/bin:/sbin:/bin\nexec %s unshare --mount --ipc --pid --fork sh -c %s sh \"$@\"\n"
                .formatted(String.join(" ", network), quoted(String.join("\n", lines)));
    }

    private static String quoted(String word) {
        return "'" + word.replace("'", "'\\''") + "'";
    }
}
