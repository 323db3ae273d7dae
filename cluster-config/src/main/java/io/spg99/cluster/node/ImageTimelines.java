package io.spg99.cluster.node;

import io.spg99.cluster.system.TimelineDeletion;
import io.spg99.compute.image.BaseImages;
import io.spg99.compute.image.ImageKeys;
import io.spg99.lifecycle.database.NodeStates;
import io.spg99.lifecycle.database.TimelineStore;
import io.spg99.lifecycle.model.Base;
import io.spg99.storage.agent.RoleLogin;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.postgres.PostgresBuilds;
import io.spg99.storage.snapshot.PointCosts;
import io.spg99.storage.snapshot.SealedLogins;
import io.spg99.storage.thread.Blocking;
import io.spg99.storage.wal.TimelineId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.apache.pekko.Done;

/** Begins timelines on the shared base image; what belongs to one timeline alone is below {@code timelines/<id>/}. */
final class ImageTimelines implements TimelineStore {

    private final BaseImages images;
    private final PostgresBuilds builds;
    private final NodeStates nodes;
    private final ObjectStore objects;
    private final TimelineDeletion deletion;
    private final Function<TimelineId, CompletionStage<?>> forget;
    private final Executor blocking;

    /** @param forget makes the Pageserver write nothing more for a timeline */
    ImageTimelines(
            BaseImages images,
            PostgresBuilds builds,
            NodeStates nodes,
            ObjectStore objects,
            TimelineDeletion deletion,
            Function<TimelineId, CompletionStage<?>> forget,
            Executor blocking) {
        this.images = images;
        this.builds = builds;
        this.nodes = nodes;
        this.objects = objects;
        this.deletion = deletion;
        this.forget = forget;
        this.blocking = blocking;
    }

    @Override
    public CompletionStage<Base> make(TimelineId timeline) {
        return Blocking.run(blocking, () -> {
            // Otherwise the build would depend on the node that happens to create the database.
            String image = images.ensureForNewDatabases(nodes::peersHaveBuild);
            return new Base(image, images.newBase(image, timeline));
        });
    }

    @Override
    public String buildOf(Base base) {
        return ImageKeys.buildOf(base.image()).orElse(builds.standardName());
    }

    @Override
    public CompletionStage<Set<String>> builds() {
        return Blocking.run(blocking, () -> {
            builds.refresh();
            return nodes.builds();
        });
    }

    @Override
    public CompletionStage<Optional<List<RoleLogin>>> logins(TimelineId timeline) {
        return Blocking.run(blocking, () -> SealedLogins.read(objects, timeline));
    }

    @Override
    public CompletionStage<Map<TimelineId, Long>> pointBytes(TimelineId current, List<TimelineId> points) {
        return Blocking.run(blocking, () -> PointCosts.of(objects, current, points));
    }

    @Override
    public CompletionStage<Done> delete(TimelineId timeline) {
        return forget.apply(timeline)
                .thenCompose(forgotten -> Blocking.run(blocking, () -> {
                    deletion.delete(timeline);
                    return Done.getInstance();
                }));
    }
}
