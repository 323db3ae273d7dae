package io.spg99.compute.generation;

import io.spg99.compute.generation.GenerationEvent.Probed;
import io.spg99.compute.server.Follower;
import io.spg99.compute.server.ServerUsage;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.postgres.PostgresProcess;
import io.spg99.postgres.ProcessTree;
import java.util.List;
import java.util.Optional;

/** Runs one {@link CommitProbe} at a time for the owner of a serving generation, and tells it how far that has come. */
final class CommitProbes {

    private final GenerationContext context;
    private final GenerationServer server;

    /** The probe that is running, or the last one. */
    private Optional<CommitProbe> probe = Optional.empty();

    /** The server's processes from before that probe's login. Their work says nothing about why a login takes long. */
    private volatile List<Long> earlier = List.of();

    CommitProbes(GenerationContext context, GenerationServer server) {
        this.context = context;
        this.server = server;
    }

    /** The steps do not use the node's shared threads, which a frozen disk may all have taken. */
    void onRequest() {
        if (context.canStart(GenerationStep.PROBE_COMMITS)) {
            CommitProbe next = new CommitProbe(
                    server.address().socket().orElseThrow(),
                    context.spec().base().segmentSize());
            probe = Optional.of(next);
            server.process()
                    .ifPresent(process -> context.steps().run(GenerationStep.PROBE_COMMITS, Follower.THREADS, () -> {
                        earlier = ProcessTree.children(process.pid());
                        next.run();
                    }));
        } else if (context.canStart(GenerationStep.REPORT_PROBE)) {
            server.process().ifPresent(process -> report(probe.orElseThrow(), process));
        }
    }

    private void report(CommitProbe running, PostgresProcess process) {
        GenerationSpec spec = context.spec();
        context.steps().run(GenerationStep.REPORT_PROBE, Follower.THREADS, () -> {
            Probed.Stage stage = running.stage();
            boolean wantsCpu = ServerUsage.wantsCpu(process.pid(), stage == Probed.Stage.LOGIN ? earlier : List.of());
            context.owner()
                    .tell(new Probed(
                            spec.generation(),
                            stage,
                            wantsCpu,
                            context.node().files().waitsForBlocks(spec)));
        });
    }

    void onEnded() {
        if (context.isServing() && probe.orElseThrow().stage() == Probed.Stage.PASSED) {
            context.owner().tell(new Probed(context.spec().generation(), Probed.Stage.PASSED, false, false));
        }
    }
}
