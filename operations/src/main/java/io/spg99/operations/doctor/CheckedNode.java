package io.spg99.operations.doctor;

import com.typesafe.config.Config;
import io.spg99.base.input.NodeAddresses;
import io.spg99.base.socket.PortRange;
import io.spg99.storage.object.S3Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The subject of the checks: a node of a cluster, or the platform of {@code spg99 dev}. The server program answers with
 * the code that a start runs, so that the doctor and a start cannot disagree.
 */
public interface CheckedNode {

    String PAGESERVER_PORT = "spg99.pageserver.port";

    String LOOPBACK_FIX = "map the name to this machine's network address in /etc/hosts,"
            + " or set spg99.address.advertise to that address, or set spg99.address.bind = \"0.0.0.0\"";

    /** Returns empty for {@code spg99 dev}. */
    Optional<? extends NodeAddresses> node();

    Path data();

    /** Returns the settings with their defaults. */
    Config settings();

    /** Returns the ports that it listens on, by the setting or option that changes each. */
    Map<String, Integer> ports();

    /** @param role as {@code spg99.node.roles} spells it */
    boolean has(String role);

    /** Returns the names of the certificates that its roles need. */
    Set<String> certificates();

    PortRange computePorts();

    /** Returns the cause if the node would listen on the loopback interface although its seeds are elsewhere. */
    Optional<String> loopbackBinding(Reachability network);

    /** Returns empty if object storage is a directory. */
    Optional<S3Settings> bucket() throws IOException;

    /**
     * Compares the bucket keys of the settings with object storage, and writes nothing.
     *
     * @return the fingerprint of the key that encrypts new objects; empty if they are plain
     * @throws io.spg99.storage.encryption.BucketKeyException if a start would fail for the keys
     */
    Optional<String> checkBucketKeys() throws IOException;

    /** Returns true if the directory {@code objects} is a link or a mount, which other machines can share. */
    boolean hasSharedObjects() throws IOException;

    /** @throws UserError if a start would refuse the data directory for its contents */
    void requireUsableDirectory() throws IOException;

    default String bind() {
        return node().map(NodeAddresses::bind).orElse("127.0.0.1");
    }

    /**
     * Returns the process that has locked the data directory. It reads the kernel's list of locks, because a node that
     * starts at this moment would fail if the lock were tried.
     */
    default Optional<Long> runningProcess() throws IOException {
        Path lock = data().resolve("lock");
        if (!Files.exists(lock)) {
            return Optional.empty();
        }
        Pattern held = Pattern.compile("WRITE +([0-9]+) \\w+:\\w+:" + Files.getAttribute(lock, "unix:ino") + " ");
        try (Stream<String> locks = Files.lines(Path.of("/proc/locks"))) {
            return locks.map(held::matcher)
                    .filter(Matcher::find)
                    .map(line -> Long.valueOf(line.group(1)))
                    .findFirst();
        }
    }
}
