package io.spg99.cluster.node;

import io.spg99.cluster.system.TimelineDeletion;
import io.spg99.compute.image.BaseImages;
import io.spg99.lifecycle.database.TimelineStore;
import io.spg99.lifecycle.model.Base;
import io.spg99.storage.agent.RoleLogin;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.snapshot.SealedLogins;
import io.spg99.storage.thread.Blocking;
import io.spg99.storage.wal.TimelineId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.apache.pekko.Done;

/** Begins timelines on the shared base image; what belongs to one timeline alone is below {@code timelines/<id>/}. */
final class ImageTimelines implements TimelineStore {

    private final BaseImages images;
    private final ObjectStore objects;
    private final TimelineDeletion deletion;
    private final Function<TimelineId, CompletionStage<?>> forget;
    private final Executor blocking;

    /** @param forget makes the Pageserver write nothing more for a timeline */
    ImageTimelines(
            BaseImages images,
            ObjectStore objects,
            TimelineDeletion deletion,
            Function<TimelineId, CompletionStage<?>> forget,
            Executor blocking) {
        this.images = images;
        this.objects = objects;
        this.deletion = deletion;
        this.forget = forget;
        this.blocking = blocking;
    }

    @Override
    public CompletionStage<Base> make(TimelineId timeline) {
        return Blocking.run(blocking, () -> new Base(images.ensure(), images.newBase(timeline)));
    }

    @Override
    public CompletionStage<Optional<List<RoleLogin>>> logins(TimelineId timeline) {
        return Blocking.run(blocking, () -> SealedLogins.read(objects, timeline));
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
