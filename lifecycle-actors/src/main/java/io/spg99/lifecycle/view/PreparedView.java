package io.spg99.lifecycle.view;

import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import io.spg99.base.text.Digests;
import io.spg99.storage.history.Preparation;
import java.util.Optional;

/** How a branch was prepared at its creation or last reset. It has only digests, because scripts can contain secrets. */
@JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
public record PreparedView(boolean schemaOnly, Optional<String> prepareSha256, Optional<String> requiredPrepareSha256) {

    public static PreparedView of(Preparation preparation) {
        return new PreparedView(
                preparation.schemaOnly(),
                preparation.script().map(Digests::sha256Hex),
                preparation.demanded().map(Digests::sha256Hex));
    }
}
