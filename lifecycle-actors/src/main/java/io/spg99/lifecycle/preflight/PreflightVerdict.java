package io.spg99.lifecycle.preflight;

import io.spg99.lifecycle.model.Loss;
import java.util.List;
import java.util.Optional;

/** @param losses what the action loses if it is done */
public record PreflightVerdict(Optional<Obstacle> obstacle, List<Loss> losses) {

    public PreflightVerdict {
        losses = List.copyOf(losses);
    }
}
