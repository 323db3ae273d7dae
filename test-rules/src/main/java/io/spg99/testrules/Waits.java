package io.spg99.testrules;

import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import org.awaitility.Awaitility;

/** The two waits that most tests need. */
public final class Waits {

    private Waits() {}

    /** Fails after {@link WaitLimits#HANG}. */
    public static void await(String what, Callable<Boolean> condition) {
        Awaitility.await(what).atMost(WaitLimits.HANG).until(condition);
    }

    /** Only the limit of the whole test ends this wait. */
    public static <T> T get(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }
}
