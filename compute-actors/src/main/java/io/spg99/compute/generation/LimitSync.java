package io.spg99.compute.generation;

import io.spg99.compute.limit.WriteLimits;

/** Passes changed limits on to a generation's server. The server starts with those of the generation's spec. */
final class LimitSync {

    private final GenerationContext context;

    /** The limits that the server has, or that a running step writes. */
    private WriteLimits written;

    private WriteLimits wanted;

    LimitSync(GenerationContext context) {
        this.context = context;
        this.written = context.spec().limits();
        this.wanted = written;
    }

    void set(WriteLimits limits) {
        wanted = limits;
        sync();
    }

    /** Call this when the generation begins to serve, and when the step has ended. */
    void sync() {
        if (!wanted.equals(written) && context.canStart(GenerationStep.WRITE_LIMITS)) {
            WriteLimits limits = wanted;
            written = limits;
            context.steps()
                    .run(
                            GenerationStep.WRITE_LIMITS,
                            () -> context.node().files().writeLimits(context.spec(), limits));
        }
    }
}
