package io.spg99.snapshot.backup;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.zip.CRC32C;

/**
 * Chooses the objects that a pass reads again. Each object is due once in every period, at a time that follows from its
 * key. So the work is spread evenly over the passes, whatever their interval, and needs no record for each object.
 *
 * @param period zero makes every object due in every pass
 */
record ReadingShare(Duration period, Instant now) {

    /** @param since the objects that were due by this time have been read */
    boolean includes(String key, Instant since) {
        long millis = period.toMillis();
        if (millis == 0) {
            return true;
        }
        CRC32C hash = new CRC32C();
        hash.update(key.getBytes(StandardCharsets.US_ASCII));
        long offset = (long) (hash.getValue() / 0x1p32 * millis);
        return Math.floorDiv(now.toEpochMilli() - offset, millis)
                != Math.floorDiv(since.toEpochMilli() - offset, millis);
    }
}
