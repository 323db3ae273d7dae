package io.spg99.tests.control;

import io.spg99.tests.support.FrozenData;
import java.io.IOException;
import java.nio.file.Path;

/**
 * A data directory that the program of format 1 made and stopped on, without its caches: tenants {@code demo} and {@code acme},
 * whose databases {@code app} and {@code shop} have a table each.
 */
final class EarlierData {

    static final String DEMO_USER = "tnt_zobv8f1nw5";
    static final String DEMO_PASSWORD = "k6BZDtoc29b3luDXe68XlNGLvUCa6qUS";
    static final String ACME_USER = "tnt_e7ljb8l74r";
    static final String ACME_PASSWORD = "wX89idPIyFkTX0syRqH8z7he9dYsQ82a";

    /** In {@code app}: {@code old (a, t)} has them from 1 on. */
    static final int ROWS = 1000;

    private EarlierData() {}

    /** @param data must not exist */
    static Path unpack(Path data) throws IOException {
        FrozenData.extract(1, data);
        return data;
    }
}
