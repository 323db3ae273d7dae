package io.spg99.snapshot;

import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import java.io.FileNotFoundException;
import java.io.IOException;

/** A place that may have a copy of an object, such as the bucket or a cache. */
@FunctionalInterface
public interface ObjectBytes {

    /** Reads a range. The result ends before the first byte that this place lacks. Blocks. */
    byte[] read(ObjectRange range) throws IOException;

    static ObjectBytes of(ObjectStore objects) {
        return range -> {
            try {
                return objects.readAtMost(range);
            } catch (FileNotFoundException e) {
                return new byte[0];
            }
        };
    }
}
