package io.spg99.testing.rules;

import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import org.awaitility.Awaitility;

/** The two waits that most tests need. */
public final class Waits {

    private Waits() {}

    /** Fails after {@link Limits#HANG}. */
    public static void await(String what, Callable<Boolean> condition) {
        Awaitility.await(what).atMost(Limits.HANG).until(condition);
    }

    /** Only the limit of the whole test ends this wait. */
    public static <T> T get(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }
}
