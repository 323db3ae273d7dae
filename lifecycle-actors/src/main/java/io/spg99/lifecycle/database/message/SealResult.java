package io.spg99.lifecycle.database.message;

import io.spg99.lifecycle.model.BroughtBack;
import io.spg99.storage.history.Sealed;
import java.util.List;
import java.util.Optional;

/** How a seal has ended. */
public sealed interface SealResult {

    /** @param broughtBack empty if the new timeline differs only in its data */
    record Made(Sealed sealed, Optional<BroughtBack> broughtBack, List<String> missingLogins, boolean hasJobs)
            implements SealResult {}

    /** No repetition can succeed. The reason is for the user. */
    record Refused(String reason) implements SealResult {}
}
