package io.spg99.client.transfer.follow;

import static io.spg99.client.transfer.Finding.Severity.WARNING;

import io.spg99.client.transfer.Finding;
import io.spg99.client.transfer.ImportOptions;
import io.spg99.client.transfer.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Names the relations that keep the rows of the first copy, because logical replication does not carry them. */
final class NotFollowed {

    /** The tables whose rows an extension has asked pg_dump to copy. */
    private static final String OF_EXTENSIONS = """
            SELECT c.oid::regclass::text FROM pg_extension JOIN pg_class c ON c.oid = ANY (extconfig)
            WHERE relkind = 'r' AND extname <> ALL (?) ORDER BY 1""";

    private NotFollowed() {}

    static List<Finding> beforeCopy(Connection source, ImportOptions options) throws SQLException {
        return find(
                source, source, options, "If their rows matter, run ALTER TABLE ... SET LOGGED at the source first.");
    }

    /** Only the target still tells which extensions were excluded. Only the source tells which tables were unlogged. */
    static List<Finding> atCutover(Connection source, Connection target, ImportOptions options) throws SQLException {
        return find(source, target, options, "If their rows matter, copy them again after the cutover.");
    }

    private static List<Finding> find(
            Connection source, Connection extensions, ImportOptions options, String adviceForUnlogged)
            throws SQLException {
        List<Finding> findings = new ArrayList<>(warning(
                FollowCheck.relations(source, options, "c.relkind = 'r' AND c.relpersistence = 'u'"),
                "Changes of unlogged tables",
                adviceForUnlogged));
        findings.addAll(warning(
                FollowCheck.relations(source, options, "c.relkind = 'm'"),
                "Materialized views",
                "Run REFRESH MATERIALIZED VIEW after the cutover."));
        findings.addAll(warning(
                Sql.strings(extensions, OF_EXTENSIONS, options.excludedExtensions()),
                "The tables of extensions",
                "If you change their rows, repeat that after the cutover."));
        return findings;
    }

    private static List<Finding> warning(List<String> names, String subject, String advice) {
        return Finding.about(
                names,
                WARNING,
                "follow",
                subject + " are not followed, so these keep the rows of the first copy",
                advice);
    }
}
