package io.spg99.lifecycle.database;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.spg99.lifecycle.model.Profile;
import java.util.Optional;

/**
 * The stored state of a database's profiles and handoffs.
 *
 * @param running profile of the writer, or of the last one; empty before the first, which has the database's size
 * @param chosen profile of the next writer; empty for the database's size
 * @param choice why it was chosen
 * @param candidate highest generation that was ever a candidate; zero before the first
 * @param preparing profile of the candidate, while there is one
 * @param failure why the last handoff did not complete
 * @param standby highest generation that was ever a standby; zero before the first
 */
public record Scaling(
        ScaleState state,
        Optional<Profile> running,
        Optional<Profile> chosen,
        Optional<String> choice,
        int candidate,
        Optional<Profile> preparing,
        Optional<String> failure,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) int standby) {

    static final Scaling INITIAL = new Scaling(
            ScaleState.STEADY,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            0,
            Optional.empty(),
            Optional.empty(),
            0);

    Scaling to(ScaleState next) {
        return new Scaling(
                next,
                running,
                chosen,
                choice,
                candidate,
                next.hasCandidate() ? preparing : Optional.empty(),
                failure,
                standby);
    }

    Scaling chosen(Profile profile, String reason) {
        return new Scaling(
                state,
                running,
                Optional.of(profile),
                Optional.of(reason),
                candidate,
                preparing,
                Optional.empty(),
                standby);
    }

    Scaling preparing(int generation, Profile profile) {
        return new Scaling(state, running, chosen, choice, generation, Optional.of(profile), failure, standby);
    }

    Scaling withStandby(int generation) {
        return new Scaling(state, running, chosen, choice, candidate, preparing, failure, generation);
    }

    Scaling takingOver() {
        return new Scaling(state, running, chosen, choice, standby, preparing, failure, standby);
    }

    Scaling running(Profile profile) {
        return new Scaling(
                state, Optional.of(profile), chosen, choice, candidate, preparing, Optional.empty(), standby);
    }

    Scaling failed(String reason) {
        return new Scaling(state, running, chosen, choice, candidate, preparing, Optional.of(reason), standby);
    }

    /** The end of a writer also ends a handoff that was waiting or has failed. */
    Scaling withoutFailure() {
        return new Scaling(state, running, chosen, choice, candidate, preparing, Optional.empty(), standby);
    }
}
