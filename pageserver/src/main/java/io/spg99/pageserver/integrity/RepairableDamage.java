package io.spg99.pageserver.integrity;

import io.spg99.storage.integrity.Damage;
import java.io.IOException;

/** Damage that a check has found, together with the way to repair it. */
record RepairableDamage(Damage damage, Remedy remedy) {

    @FunctionalInterface
    interface Remedy {
        /**
         * Tries the repair. The next check decides whether it has succeeded.
         *
         * @return what was done, or why nothing can be done, for the user
         */
        String apply(RepairTools tools) throws IOException;
    }
}
