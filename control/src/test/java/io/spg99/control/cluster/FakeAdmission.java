package io.spg99.control.cluster;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Signs whatever is called a request. */
public final class FakeAdmission implements NodeAdmission {

    public static final String FINGERPRINT = "0".repeat(64);

    @Override
    public Set<String> roles() {
        return Set.of("control", "gateway", "safekeeper");
    }

    @Override
    public List<String> urls() {
        return List.of("https://one:8443", "https://two:8443");
    }

    @Override
    public String fingerprint() {
        return FINGERPRINT;
    }

    @Override
    public CompletionStage<Papers> admit(Applicant applicant) {
        return applicant.requests().isEmpty()
                ? CompletableFuture.failedStage(new UnusableRequest("there is none"))
                : CompletableFuture.completedStage(
                        new Papers("ca", applicant.requests(), "timeline", Optional.empty(), 0));
    }
}
