package io.spg99.snapshot.retention;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The marker of one attempt of a seal: the empty object {@code attempts/<child>-<due>-<number>}, with hexadecimal
 * numbers. The attempt puts it before it stores anything else.
 *
 * <p>An attempt that dies or loses can leave layers and a pin, even long after another one has ended the seal. No
 * Database actor collects a restore point, or a timeline that sleeps, so a sweep finds them by this marker.
 *
 * @param dueMillis since 1970; from then on, one collection deletes all that the attempt has left
 * @param number is random, so that an attempt removes only its own marker
 */
record SealAttempt(TimelineId child, long dueMillis, long number) {

    private static final String PREFIX = "attempts/";
    private static final Pattern KEY = Pattern.compile(PREFIX + "([0-9a-f]{32})-([0-9A-F]{12})-([0-9A-F]{16})");

    /** Lists the markers that a sweep at this time has to handle. Blocks. */
    static List<SealAttempt> due(ObjectStore objects, Instant now) throws IOException {
        return objects.list(PREFIX).stream()
                .map(KEY::matcher)
                .filter(Matcher::matches)
                .map(key -> new SealAttempt(
                        new TimelineId(key.group(1)),
                        Long.parseLong(key.group(2), 16),
                        Long.parseUnsignedLong(key.group(3), 16)))
                .filter(attempt -> attempt.dueMillis() < now.toEpochMilli())
                .toList();
    }

    String key() {
        return PREFIX + "%s-%012X-%016X".formatted(child, dueMillis, number);
    }
}
