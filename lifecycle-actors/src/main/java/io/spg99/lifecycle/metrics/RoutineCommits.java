package io.spg99.lifecycle.metrics;

import java.util.concurrent.CompletionStage;

/**
 * Port: tells the system database's actor whether its latest commits have stored only metrics and usage. Every node
 * with an awake database makes such a commit every few seconds, and none of them is worth a request to the bucket.
 */
@FunctionalInterface
public interface RoutineCommits {

    /**
     * @param only whether all commits since the given mark are routine; false in case of doubt
     * @param mark for the next question
     */
    record Answer(boolean only, long mark) {}

    /**
     * Completes or fails within about a second.
     *
     * @param mark from an earlier answer, or 0
     */
    CompletionStage<Answer> since(long mark);
}
