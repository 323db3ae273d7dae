package io.spg99.postgres.confinement;

import io.spg99.postgres.PostgresBinaries;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** What every server needs: the system's libraries, locales and resolver, and the programs of its PostgreSQL build. */
final class CommonAccess {
    /** It names neither /usr nor /etc as a whole, because data directories, settings and keys can be there. */
    private static final AllowedPaths SYSTEM =
            new AllowedPaths(paths("""
                    /bin /lib /lib64 /usr/bin /usr/lib /usr/lib64 /usr/libexec /usr/share
                    /usr/local/lib /usr/local/lib64 /usr/local/share /nix/store
                    /etc/ld.so.cache /etc/ld.so.preload /etc/localtime /etc/locale.alias
                    /etc/passwd /etc/group /etc/nsswitch.conf /etc/services /etc/protocols
                    /etc/hosts /etc/host.conf /etc/gai.conf /etc/resolv.conf /run/systemd/resolve /run/resolvconf
                    /run/NetworkManager/resolv.conf
                    /etc/ssl/certs /etc/ssl/cert.pem /etc/ssl/openssl.cnf /etc/ca-certificates /etc/crypto-policies
                    /etc/pki/ca-trust /etc/pki/tls/certs /etc/pki/tls/openssl.cnf /etc/pki/tls/openssl.d
                    /dev/urandom /dev/random /proc/cpuinfo /proc/meminfo /proc/sys/crypto /sys/devices/system/cpu"""), paths("/dev/null"), paths("/run/nscd /run/systemd/resolve"));

    /** The parts of an installation that a server reads. Its root may be /usr or a home directory. */
    private static final List<String> OF_AN_INSTALLATION = List.of("lib", "lib64", "share", "ssl");

    /** An installed build gets a new directory whenever its files change, so an entry stays right. */
    private static final Map<Path, AllowedPaths> INSTALLATIONS = new ConcurrentHashMap<>();

    private CommonAccess() {}

    /** Blocks at the first call for an installed build. */
    static AllowedPaths of(PostgresBinaries binaries) throws IOException {
        AllowedPaths access =
                SYSTEM.reading(binaries.home(), binaries.program("postgres"), binaries.platformLibraries());
        if (!binaries.isInstalled()) {
            return access;
        }
        AllowedPaths installation = INSTALLATIONS.get(binaries.home());
        if (installation == null) {
            installation = linkedFrom(binaries);
            // Each pass of a repeated copy of the bucket has a temporary directory of its own.
            INSTALLATIONS.keySet().removeIf(Files::notExists);
            INSTALLATIONS.put(binaries.home(), installation);
        }
        return access.and(installation);
    }

    /** The platform's directory of an installed build consists of links. Some lead out of the installation. */
    private static AllowedPaths linkedFrom(PostgresBinaries binaries) throws IOException {
        Path catalog = Path.of(binaries.layout().shared(), "postgres.bki");
        Path original = Files.readSymbolicLink(binaries.home().resolve(catalog));
        Path root = original.resolve("../".repeat(catalog.getNameCount())).normalize();
        List<Path> readable = new ArrayList<>();
        OF_AN_INSTALLATION.forEach(name -> readable.add(root.resolve(name)));
        try (Stream<Path> files = Files.walk(binaries.home())) {
            for (Path link :
                    files.filter(Files::isSymbolicLink).filter(Files::exists).toList()) {
                Path target = link.toRealPath();
                if (!target.startsWith(binaries.home()) && readable.stream().noneMatch(target::startsWith)) {
                    readable.add(target);
                }
            }
        }
        return new AllowedPaths(readable, List.of(), List.of());
    }

    private static List<Path> paths(String words) {
        return Stream.of(words.split("\\s+")).map(Path::of).toList();
    }
}
