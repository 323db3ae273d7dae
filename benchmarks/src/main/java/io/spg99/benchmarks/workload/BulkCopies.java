package io.spg99.benchmarks.workload;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.thread.Parallel;
import io.spg99.harness.DevProcess;
import io.spg99.harness.SafekeeperProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.postgresql.PGConnection;
import org.postgresql.copy.CopyIn;
import org.postgresql.copy.CopyManager;

/**
 * Sleeping databases that are written in bulk, because the API would take too long. Each has the rows and files of one
 * real database, with other names and IDs. Those have the lengths of the originals, so binary formats stay valid.
 */
public final class BulkCopies {

    private static final int AT_ONCE = 8;

    /**
     * The tables with rows of a database, the column that names it, and the columns that PostgreSQL does not number.
     */
    private static final String TABLES = """
            SELECT c.oid::regclass, k.attname, string_agg(quote_ident(a.attname), ', ')
            FROM pg_class c
            JOIN pg_attribute k ON k.attrelid = c.oid AND (k.attname IN ('database_id', 'persistence_id')
                OR k.attname = 'id' AND c.relname IN ('database', 'metered'))
            JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped
                AND pg_get_serial_sequence(c.oid::regclass::text, a.attname) IS NULL
            WHERE c.relkind = 'r' AND c.relnamespace::regnamespace::text = ANY (?)
            GROUP BY c.oid, c.relname, k.attname ORDER BY c.relname <> 'database'""";

    /** What distinguishes one database from another. */
    private record Names(DatabaseFleet.Member member, String tenantId, String id, String timeline) {

        List<String> all() {
            return List.of(member.tenant(), member.name(), member.user(), tenantId, id, timeline);
        }

        /** The journal's events are {@code bytea}, which COPY shows as hexadecimal digits. */
        List<String> asTextAndHex() {
            return Stream.concat(
                            all().stream(),
                            all().stream()
                                    .map(name -> HexFormat.of().formatHex(name.getBytes(StandardCharsets.US_ASCII))))
                    .toList();
        }
    }

    private final DevProcess dev;
    private final Names original;
    private final List<Names> copies = new ArrayList<>();

    private BulkCopies(DevProcess dev, DatabaseFleet.Member member) {
        JsonNode database = dev.api().database(member.tenant(), member.name());
        String tenantId = dev.api()
                .get("/v2/tenants/" + member.tenant())
                .body()
                .path("id")
                .asText();
        this.dev = dev;
        this.original = new Names(
                member,
                tenantId,
                database.path("id").asText(),
                database.path("timeline_id").asText());
    }

    /**
     * Chooses the names of the copies, and creates their tenants through the API.
     *
     * @param first the number of the first copy, a multiple of {@link DatabaseFleet#OF_EACH}
     */
    public static BulkCopies of(DevProcess dev, DatabaseFleet.Member member, int first, int count) throws IOException {
        ApiClient api = dev.api();
        BulkCopies plan = new BulkCopies(dev, member);
        List<JsonNode> tenants = Parallel.map(
                IntStream.range(0, Math.ceilDiv(count, DatabaseFleet.OF_EACH))
                        .boxed()
                        .toList(),
                AT_ONCE,
                number -> DatabaseFleet.created(api.post(
                        "/v2/tenants", "{\"name\":\"t%09d\"}".formatted(first / DatabaseFleet.OF_EACH + number))));
        SplittableRandom random = new SplittableRandom();
        for (int number = 0; number < count; number++) {
            JsonNode tenant = tenants.get(number / DatabaseFleet.OF_EACH);
            DatabaseFleet.Member copy = new DatabaseFleet.Member(
                    tenant.path("name").asText(),
                    name(first + number),
                    tenant.path("pg_user").asText(),
                    tenant.path("pg_password").asText());
            plan.add(copy, tenant.path("id").asText(), random);
        }
        return plan;
    }

    /** Chooses the names of copies that belong to the original's tenant. */
    public static BulkCopies beside(DevProcess dev, DatabaseFleet.Member member, int first, int count) {
        BulkCopies plan = new BulkCopies(dev, member);
        SplittableRandom random = new SplittableRandom();
        for (int number = first; number < first + count; number++) {
            plan.add(
                    new DatabaseFleet.Member(member.tenant(), name(number), member.user(), member.password()),
                    plan.original.tenantId(),
                    random);
        }
        return plan;
    }

    private static String name(int number) {
        return "c%07d".formatted(number);
    }

    private void add(DatabaseFleet.Member member, String tenantId, SplittableRandom random) {
        Names copy = new Names(member, tenantId, another(original.id(), random), another(original.timeline(), random));
        if (!lengths(copy).equals(lengths(original))) {
            throw new IllegalStateException(
                    "names differ in length: original=" + original.all() + " copy=" + copy.all());
        }
        copies.add(copy);
    }

    private static List<Integer> lengths(Names names) {
        return names.all().stream().map(String::length).toList();
    }

    /** Changes the first digits, so that the IDs are spread over the indexes as real ones are. */
    private static String another(String id, SplittableRandom random) {
        String digits = HexFormat.of().toHexDigits(random.nextLong());
        return digits.substring(0, 8) + id.substring(8, id.length() - 8) + digits.substring(8);
    }

    public int count() {
        return copies.size();
    }

    public DatabaseFleet.Member last() {
        return copies.getLast().member();
    }

    /** Adds the rows of the catalog and the journal. It neither begins nor ends a transaction. */
    public void writeRows(Connection system) throws SQLException, IOException {
        writeRows(system, "catalog", "public");
    }

    /** Leaves out the journal, which is faster. Such copies can only be listed. */
    public void writeCatalogRows(Connection system) throws SQLException, IOException {
        writeRows(system, "catalog");
    }

    private void writeRows(Connection system, String... schemas) throws SQLException, IOException {
        CopyManager manager = system.unwrap(PGConnection.class).getCopyAPI();
        try (PreparedStatement statement = system.prepareStatement(TABLES)) {
            statement.setObject(1, schemas);
            ResultSet tables = statement.executeQuery();
            while (tables.next()) {
                String table = tables.getString(1);
                String columns = tables.getString(3);
                StringWriter rows = new StringWriter();
                // The journal refuses an event that comes after a later one.
                String order = columns.contains("sequence_number") ? " ORDER BY sequence_number" : "";
                String select = "SELECT %s FROM %s WHERE %s LIKE '%%%s'%s"
                        .formatted(columns, table, tables.getString(2), original.id(), order);
                if (manager.copyOut("COPY (" + select + ") TO STDOUT", rows) > 0) {
                    write(rows.toString(), manager.copyIn("COPY %s (%s) FROM STDIN".formatted(table, columns)));
                }
            }
        }
    }

    private void write(String rows, CopyIn table) throws SQLException {
        List<String> from = original.asTextAndHex();
        for (Names copy : copies) {
            List<String> to = copy.asTextAndHex();
            String changed = rows;
            for (int i = 0; i < from.size(); i++) {
                changed = changed.replace(from.get(i), to.get(i));
            }
            byte[] bytes = changed.getBytes(StandardCharsets.UTF_8);
            table.writeToCopy(bytes, 0, bytes.length);
        }
        table.endCopy();
    }

    /** Adds the timelines to the directory of a Safekeeper, which finds them at its next start. */
    public void writeTimelines(String safekeeper) throws IOException {
        Path timelines = SafekeeperProcess.directory(dev.data(), safekeeper).resolve("timelines");
        Map<String, byte[]> files = new HashMap<>();
        try (Stream<Path> paths = Files.list(timelines.resolve(original.timeline()))) {
            for (Path file : paths.toList()) {
                files.put(file.getFileName().toString(), Files.readAllBytes(file));
            }
        }
        for (Names copy : copies) {
            Path directory = Files.createDirectory(timelines.resolve(copy.timeline()));
            for (Map.Entry<String, byte[]> file : files.entrySet()) {
                Files.write(
                        directory.resolve(file.getKey()),
                        file.getKey().equals("control") ? control(file.getValue(), copy) : file.getValue());
            }
        }
    }

    /** Adds the timelines to the directory that is the object storage of the platform, which must have stopped. */
    public void writeObjects() throws IOException {
        Path root = dev.data().resolve("objects");
        ObjectStore objects = new LocalObjectStore(root);
        SnapshotStore snapshots = new SnapshotStore(objects, new TimelineId(original.timeline()));
        List<String> keys = objects.list("timelines/" + original.timeline() + "/");
        Parallel.map(copies, AT_ONCE, copy -> {
            TimelineId timeline = new TimelineId(copy.timeline());
            for (String key : keys) {
                Path file = root.resolve(key.replace(original.timeline(), copy.timeline()));
                Files.createDirectories(file.getParent());
                if (snapshots.owns(key)) {
                    Files.write(file, layer(Files.readAllBytes(root.resolve(key)), copy));
                } else if (!key.startsWith(snapshots.manifests()) && !key.startsWith(snapshots.copies())) {
                    Files.createLink(file, root.resolve(key));
                }
            }
            for (String name : snapshots.names()) {
                new SnapshotStore(objects, timeline).publishFirst(manifest(snapshots.read(name), timeline));
            }
            return copy;
        });
    }

    private static Manifest manifest(Manifest of, TimelineId timeline) {
        return new Manifest(
                timeline,
                of.systemIdentifier(),
                of.segmentSize(),
                of.image(),
                of.generation(),
                of.redo(),
                of.end(),
                of.madeAtMillis(),
                of.layers(),
                of.directories(),
                of.files());
    }

    /** The 24 bytes of a layer's header end with its timeline. The CRC-32C in its footer covers header and index. */
    private static byte[] layer(byte[] content, Names copy) {
        ByteBuffer layer = ByteBuffer.wrap(content).order(ByteOrder.LITTLE_ENDIAN);
        layer.put(8, HexFormat.of().parseHex(copy.timeline()));
        int checksum = content.length - 8;
        int indexAndCounts = 8 * layer.getInt(checksum - Integer.BYTES) + 8;
        CRC32C crc = new CRC32C();
        crc.update(content, 0, 24);
        crc.update(content, checksum - indexAndCounts, indexAndCounts);
        layer.putInt(checksum, (int) crc.getValue());
        return content;
    }

    /** A control file names its timeline, and ends with a CRC-32C. */
    private byte[] control(byte[] content, Names copy) {
        byte[] changed = new String(content, StandardCharsets.ISO_8859_1)
                .replace(original.timeline(), copy.timeline())
                .getBytes(StandardCharsets.ISO_8859_1);
        CRC32C crc = new CRC32C();
        crc.update(changed, 0, changed.length - Integer.BYTES);
        ByteBuffer.wrap(changed).putInt(changed.length - Integer.BYTES, (int) crc.getValue());
        return changed;
    }
}
