package io.spg99.server.compute;

import io.spg99.base.thread.Blocking;
import io.spg99.compute.image.BaseImages;
import io.spg99.compute.image.ImageKeys;
import io.spg99.lifecycle.database.TimelineStore;
import io.spg99.lifecycle.model.Base;
import io.spg99.lifecycle.sharding.NodeStates;
import io.spg99.postgres.PostgresBuilds;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.server.system.TimelineDeletion;
import io.spg99.snapshot.origin.SealedLogins;
import io.spg99.snapshot.retention.PointCosts;
import io.spg99.storage.agent.RoleLogin;
import io.spg99.storage.object.ObjectStore;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.apache.pekko.Done;

/**
 * Creates timelines on the shared base image. The objects of a single timeline are below {@code timelines/<id>/}.
 *
 * @param forget makes the Pageserver write nothing more for a timeline
 */
record ImageTimelines(
        BaseImages images,
        PostgresBuilds installed,
        NodeStates nodes,
        ObjectStore objects,
        TimelineDeletion deletion,
        Function<TimelineId, CompletionStage<?>> forget,
        Executor blocking)
        implements TimelineStore {

    @Override
    public CompletionStage<Base> make(TimelineId timeline) {
        return Blocking.run(blocking, () -> {
            // Otherwise the build would depend on the node that happens to create the database.
            String image = images.ensureForNewDatabases(nodes::peersHaveBuild);
            return new Base(image, images.newBase(image, timeline));
        });
    }

    @Override
    public CompletionStage<Base> make(TimelineId timeline, String build) {
        return Blocking.run(blocking, () -> {
            String image = images.ensureFor(build);
            return new Base(image, images.newBase(image, timeline));
        });
    }

    @Override
    public String buildOf(Base base) {
        return ImageKeys.buildOf(base.image()).orElse(installed.standardName());
    }

    @Override
    public CompletionStage<Set<String>> builds() {
        return Blocking.run(blocking, () -> {
            installed.refresh();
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
