package io.spg99.storage.history;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Optional;

/**
 * What happens to a branch before anybody can connect to it, in the order of the fields. The journal stores this
 * record, so do not rename its fields.
 *
 * @param demanded the script that the parent requires
 * @param script the script of the branch's creator
 */
@JsonInclude(JsonInclude.Include.NON_ABSENT)
public record Preparation(Optional<String> demanded, boolean schemaOnly, Optional<String> script) {

    /** Takes the parts that this one lacks from {@code earlier}. A reset can therefore never remove a part. */
    public Preparation orElse(Preparation earlier) {
        return new Preparation(
                demanded.or(earlier::demanded), schemaOnly || earlier.schemaOnly, script.or(earlier::script));
    }

    /** Leaves the scripts out, because they can contain salts and passwords. */
    @Override
    public String toString() {
        return "Preparation[demanded=%s, schemaOnly=%s, script=%s]"
                .formatted(demanded.isPresent(), schemaOnly, script.isPresent());
    }
}
