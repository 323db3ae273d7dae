package io.spg99.tests.support;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.github.luben.zstd.ZstdInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;

/**
 * What an earlier release has left when it was killed, as {@link Freezer} has packed it: a data directory without its
 * caches, and from format 9 on a copy of the bucket.
 *
 * @param format the newest one that the release knows
 * @param notes what the release has answered: passwords, keys and digests of rows
 */
public record FrozenData(int format, Path directory, ObjectNode notes) {

    /** Each database of {@link #ledgers} has this role, with a password of its own. */
    static final String ROLE = "clerk";

    static final String NOTES = "notes.json";

    /** Formats 2 to 17 share three base images, so their archives have those as a dictionary, as in {@code zstd -D}. */
    private static final String BASE_IMAGES = "/formats/base-images.bin";

    private static final String DIGEST = """
            SELECT count(*) || ' ' || md5(string_agg(line, '' ORDER BY line COLLATE "C"))
            FROM (SELECT ledger::text FROM ledger UNION ALL SELECT account::text FROM account) AS lines (line)""";

    public static FrozenData unpack(int format, Path directory) throws IOException {
        extract(format, directory);
        return new FrozenData(
                format,
                directory,
                new ObjectMapper().readValue(directory.resolve(NOTES).toFile(), ObjectNode.class));
    }

    /** The files keep their times, because those are the ages of the objects in a local store. */
    public static void extract(int format, Path directory) throws IOException {
        try (InputStream images = open(BASE_IMAGES);
                ZstdInputStream archive = new ZstdInputStream(open(resource(format)));
                TarArchiveInputStream tar = new TarArchiveInputStream(archive.setDict(images.readAllBytes()))) {
            for (TarArchiveEntry entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
                Path path = directory.resolve(entry.getName()).normalize();
                if (entry.isDirectory()) {
                    Files.createDirectories(path);
                } else {
                    Files.copy(tar, path);
                }
                Files.setAttribute(path, "unix:mode", entry.getMode());
                Files.setLastModifiedTime(path, entry.getLastModifiedTime());
            }
        }
    }

    private static InputStream open(String resource) {
        return Objects.requireNonNull(FrozenData.class.getResourceAsStream(resource), resource);
    }

    static String resource(int format) {
        return "/formats/data-" + format + ".tar.zst";
    }

    public Path data() {
        return directory.resolve("data");
    }

    public Path copy() {
        return directory.resolve("copy");
    }

    /** The databases with the tables of a ledger. The rows of {@code killed} are in no snapshot. */
    public List<String> ledgers() {
        return format < 3 ? List.of("stopped", "killed") : List.of("stopped", "branch", "killed");
    }

    /** The steps for the features that the release has. */
    public List<UpgradeSteps> features() {
        List<UpgradeSteps> steps = new ArrayList<>();
        if (format >= 17) {
            steps.addAll(List.of(new StoredPasswords(notes), new OlderMinorVersion(), new DocumentedSettings()));
        }
        if (format >= 6) {
            steps.add(new FormatsFourToSix(notes));
        }
        if (format >= 7) {
            steps.add(new FormatSeven());
            steps.add(format == 7 ? new RolesBeforeSharing() : new StoredSharedRoles(format == 9));
            steps.add(scatteredUpdates());
        }
        return steps;
    }

    public ScatteredUpdates scatteredUpdates() {
        return new ScatteredUpdates(notes, format >= 9);
    }

    static String passwordOfRole(String database) {
        return "of " + database;
    }

    /** Logs in with the tenant's user and password of that time. */
    public Connection connect(String url) throws SQLException {
        return DriverManager.getConnection(url, note("user"), note("password"));
    }

    public Connection connectAsRole(String url, String database) throws SQLException {
        return DriverManager.getConnection(url, ROLE + "." + note("user"), passwordOfRole(database));
    }

    /** Returns the number of a ledger's rows, and their hash. */
    public static String digest(Connection connection) throws SQLException {
        return FirstColumn.text(connection, DIGEST);
    }

    public String note(String name) {
        return notes.required(name).asText();
    }
}
