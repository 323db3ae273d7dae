package io.spg99.pageserver.replay;

import io.spg99.base.file.FileTree;
import io.spg99.postgres.MissingBuildException;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The port for the base images that timelines begin with. All methods block. */
public interface BaseFiles {

    /**
     * Makes {@code pgdata}, which must not exist, a thin directory of an image under the timeline's identity. It belongs
     * to PostgreSQL's user, and lacks the relations, which a replay reads through.
     */
    void materialize(String image, TimelineBase base, Path pgdata) throws IOException;

    /** Frees the path of a directory, for a caller that somebody waits for. The files may be deleted in the background. */
    default void deleteLater(Path directory) throws IOException {
        FileTree.delete(directory);
    }

    /** Returns the directory of the image's files, which must not be changed. */
    Path files(String image) throws IOException;

    /**
     * Returns the programs for a timeline on this image, or empty if it runs on the node's standard build.
     *
     * @throws MissingBuildException if the node lacks the timeline's build
     */
    Optional<PostgresBinaries> programs(String image) throws IOException;

    /**
     * Returns the key of an image whose timelines run on this PostgreSQL build. It has the same files, unless the build
     * has another major version.
     *
     * @throws MissingBuildException if the node lacks the build
     */
    String copyFor(String image, String build) throws IOException;

    /** Returns the builds that were added to this node. */
    List<PostgresBinaries> addedBuilds();

    /** Makes {@code pgdata}, which must not exist, the data directory that pg_upgrade fills for this image. */
    void layOutUpgradeTarget(String image, Path pgdata) throws IOException;
}
