package io.spg99.lifecycle.model;

import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import io.spg99.storage.file.Digests;
import io.spg99.storage.history.Preparation;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Optional;

/** How a branch was prepared at its creation or last reset. It has only digests, because scripts can contain secrets. */
@JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
public record PreparedView(boolean schemaOnly, Optional<String> prepareSha256, Optional<String> requiredPrepareSha256) {

    public static PreparedView of(Preparation preparation) {
        return new PreparedView(
                preparation.schemaOnly(),
                preparation.script().map(PreparedView::sha256),
                preparation.demanded().map(PreparedView::sha256));
    }

    public static String sha256(String script) {
        return HexFormat.of().formatHex(Digests.sha256().digest(script.getBytes(StandardCharsets.UTF_8)));
    }
}
