package io.spg99.client;

import java.util.Optional;

/** The settings {@code logical_replication} and {@code replicas}, as people type them. */
final class ReaderSettings {

    static final String LOGICAL = "logical_replication";
    static final String REPLICAS = "replicas";
    static final String REPLICAS_RULE = "a whole number from 0 to 5";

    private ReaderSettings() {}

    static Optional<Long> replicas(String text) {
        return Optional.of(text.strip()).filter(digit -> digit.matches("[0-5]")).map(Long::valueOf);
    }

    /** Adds the settings that the call's options name. */
    static void addTo(Json settings, Call call) {
        call.value("--logical-replication").ifPresent(value -> settings.with(LOGICAL, value.equals("on")));
        call.value("--replicas")
                .ifPresent(text -> settings.with(
                        REPLICAS,
                        replicas(text)
                                .orElseThrow(() -> Failure.wrongCall(
                                        "--replicas %s: must be %s".formatted(text, REPLICAS_RULE)))));
    }
}
