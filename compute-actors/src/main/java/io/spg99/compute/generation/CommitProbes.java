package io.spg99.compute.generation;

import io.spg99.compute.generation.GenerationEvent.Probed;
import io.spg99.storage.postgres.PostgresProcess;
import java.util.Optional;

/** Runs one {@link CommitProbe} at a time for the owner of a serving generation, and tells it how far that has come. */
final class CommitProbes {

    private final GenerationContext context;
    private final GenerationServer server;

    /** The probe that is running, or the last one. */
    private Optional<CommitProbe> probe = Optional.empty();

    CommitProbes(GenerationContext context, GenerationServer server) {
        this.context = context;
        this.server = server;
    }

    /** The steps do not use the node's shared threads, which a frozen disk may all have taken. */
    void onRequest() {
        if (context.canStart(Step.PROBE_COMMITS)) {
            CommitProbe next = new CommitProbe(
                    server.address().socket().orElseThrow(),
                    context.spec().base().segmentSize());
            probe = Optional.of(next);
            context.steps().run(Step.PROBE_COMMITS, Follower.THREADS, next::run);
        } else if (context.canStart(Step.REPORT_PROBE)) {
            server.process().ifPresent(process -> report(probe.orElseThrow(), process));
        }
    }

    private void report(CommitProbe running, PostgresProcess process) {
        GenerationSpec spec = context.spec();
        context.steps()
                .run(
                        Step.REPORT_PROBE,
                        Follower.THREADS,
                        () -> context.owner()
                                .tell(new Probed(
                                        spec.generation(),
                                        running.stage(),
                                        ServerUsage.wantsCpu(process.pid()),
                                        context.node().files().waitsForBlocks(spec))));
    }

    void onEnded() {
        if (context.isServing() && probe.orElseThrow().stage() == Probed.Stage.PASSED) {
            context.owner().tell(new Probed(context.spec().generation(), Probed.Stage.PASSED, false, false));
        }
    }
}
