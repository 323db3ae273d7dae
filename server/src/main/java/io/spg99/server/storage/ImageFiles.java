package io.spg99.server.storage;

import io.spg99.base.file.FileTree;
import io.spg99.compute.image.BaseImages;
import io.spg99.compute.server.Trash;
import io.spg99.pageserver.replay.BaseFiles;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresBuilds;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Gives redo workers the computes' base images. */
public final class ImageFiles implements BaseFiles {

    private final BaseImages images;
    private final Optional<Trash> trash;

    public ImageFiles(BaseImages images) {
        this(images, Optional.empty());
    }

    ImageFiles(BaseImages images, Optional<Trash> trash) {
        this.images = images;
        this.trash = trash;
    }

    @Override
    public void materialize(String image, TimelineBase base, Path pgdata) throws IOException {
        images.layOutThin(image, pgdata);
        images.materialize(image, base, pgdata);
    }

    @Override
    public void deleteLater(Path directory) throws IOException {
        if (trash.isPresent()) {
            trash.get().add(directory, FileTree::delete);
        } else {
            FileTree.delete(directory);
        }
    }

    @Override
    public Path files(String image) throws IOException {
        return images.files(image);
    }

    @Override
    public Optional<PostgresBinaries> programs(String image) throws IOException {
        return images.programs(image);
    }

    @Override
    public String copyFor(String image, String build) throws IOException {
        return images.copyFor(image, build);
    }

    @Override
    public List<PostgresBinaries> addedBuilds() {
        return images.builds().map(PostgresBuilds::added).orElse(List.of());
    }

    @Override
    public void layOutUpgradeTarget(String image, Path pgdata) throws IOException {
        images.layOutUpgradeTarget(image, pgdata);
    }
}
