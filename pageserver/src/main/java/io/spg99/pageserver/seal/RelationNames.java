package io.spg99.pageserver.seal;

import io.spg99.base.file.FileTree;
import io.spg99.pageserver.replay.BaseFiles;
import io.spg99.pageserver.replay.PrivateServerConfig;
import io.spg99.pageserver.replay.Replay;
import io.spg99.pageserver.replay.Replayer;
import io.spg99.pageserver.replay.ServerWork;
import io.spg99.pageserver.settings.PageserverSettings;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PgWalDirectory;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.readthrough.ReadThroughLibrary;
import io.spg99.snapshot.readthrough.RelationFile;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import io.spg99.storage.safekeeper.WalSegmentFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Finds the tables and indexes to which files belong, with a private server over the newest snapshot. Blocks. */
public final class RelationNames {

    /** A TOAST table and its index count as their table. */
    private static final String DESCRIBE = """
            SELECT pg_describe_object('pg_class'::regclass, coalesce(owner.oid, found.oid), 0)
            FROM (SELECT pg_filenode_relation(?::oid, ?::oid)::oid AS oid) found
            LEFT JOIN pg_index i ON i.indexrelid = found.oid
            LEFT JOIN pg_class owner ON owner.reltoastrelid = coalesce(i.indrelid, found.oid)""";

    private static final String DATABASE = "SELECT oid, datname FROM pg_database ORDER BY oid LIMIT 1";

    /** The OID of the tablespace pg_global. */
    private static final int GLOBAL = 1664;

    private final Replayer replayer;

    /**
     * @param directory like the directory of {@code RedoWorker.open}, but a different one
     */
    public RelationNames(
            PostgresBinaries binaries,
            OsUser user,
            BaseFiles images,
            ReadThroughLibrary library,
            Path directory,
            PageserverSettings settings)
            throws IOException {
        this.replayer = Replayer.open(binaries, user, images, library, directory, settings);
    }

    /** Returns names such as {@code table public.orders} by path, for those files that are relations. It only reads. */
    public Map<String, String> of(ObjectStore objects, TimelineBase base, Set<String> files) throws IOException {
        TimelineId timeline = base.timeline();
        SnapshotStore store = new SnapshotStore(objects, timeline);
        Manifest manifest = store.newest().orElseThrow(() -> new IOException("the timeline has no snapshot"));
        Path image = replayer.images().files(manifest.image());
        Duration deadline = replayer.settings().redoDeadline();
        Path fetched = FileTree.makeOpen(replayer.directories().wal(timeline));
        Path sockets = replayer.directories().makeSockets(timeline, PrivateServerConfig.SOCKET, replayer.user());
        try (Replay replay = new Replay(replayer, new SnapshotReader(store, manifest, image), image)) {
            WalArchive archive = new WalArchive(objects, timeline, base.segmentSize());
            WalHistory lineage = archive.lineage(
                            archive.end(base, manifest.end()).history(), manifest.walStart(), manifest.end())
                    .upTo(manifest.end());
            try (WalSegmentFiles wal = new WalSegmentFiles(fetched, lineage, base.segmentSize())) {
                archive.read(base, lineage, manifest.walStart(), manifest.end(), wal);
            }
            replay.layFiles(base);
            PgWalDirectory wal = replay.takeWal(fetched, lineage, manifest.end());
            Promotion server = Promotion.start(
                    replay, ServerWork.FEW_STATEMENTS, wal, sockets, deadline, List.of(), Optional.empty());
            return query(server.socket(), deadline, files);
        } catch (SQLException e) {
            throw new IOException(e.getMessage(), e);
        } finally {
            FileTree.delete(fetched);
            FileTree.delete(sockets);
        }
    }

    private static Map<String, String> query(Path socket, Duration limit, Set<String> files) throws SQLException {
        long oid;
        String database;
        try (Connection agent = AgentSession.open(socket, limit);
                Statement statement = agent.createStatement();
                ResultSet row = statement.executeQuery(DATABASE)) {
            row.next();
            oid = row.getLong(1);
            database = row.getString(2);
        }
        Map<String, String> names = new HashMap<>();
        // A prepared transaction may hold a lock on a catalog, and never releases it here.
        try (Connection tenant = AgentSession.open(socket, database, "-c lock_timeout=1s", limit);
                PreparedStatement describe = tenant.prepareStatement(DESCRIBE)) {
            for (String path : files) {
                Optional<RelationFile> file = RelationFile.parse(path)
                        .filter(found -> found.database() == 0 || Integer.toUnsignedLong(found.database()) == oid);
                if (file.isPresent()) {
                    describe(describe, file.get()).ifPresent(name -> names.put(path, name));
                }
            }
        }
        return names;
    }

    private static Optional<String> describe(PreparedStatement describe, RelationFile file) throws SQLException {
        describe.setLong(1, file.database() == 0 ? GLOBAL : 0);
        describe.setLong(2, Integer.toUnsignedLong(file.relation()));
        try (ResultSet row = describe.executeQuery()) {
            return row.next() ? Optional.ofNullable(row.getString(1)) : Optional.empty();
        }
    }
}
