package io.spg99.control.wiring;

import io.spg99.control.http.ApiSettings;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/** Values for tests, with the usual defaults for what a test does not care about. */
public final class HttpFixtures {

    private HttpFixtures() {}

    public static ApiSettings apiSettings(
            String host, int port, boolean lifecycleActions, Duration idleTimeout, Duration requestTimeout) {
        return new ApiSettings(
                host,
                port,
                lifecycleActions,
                idleTimeout,
                requestTimeout,
                Optional.empty(),
                Optional.empty(),
                false,
                Map.of(),
                Optional.empty());
    }
}
