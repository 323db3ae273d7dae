package io.spg99.pageserver.cache;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.pages.PageKeys;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.StoredObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The part of an object that the cache fetches, stores and evicts as a unit. Only an object's last one is shorter. */
record CacheChunk(String key, long number) {

    /** Over one connection to S3, the transfer of this much takes about as long as the request's round trip. */
    static final int SIZE = 2 << 20;

    private static final Pattern FILE_NAME = Pattern.compile("([a-z]+)\\+(.+)\\+([0-9]{1,12})");

    /** Returns the chunks that a range touches, in order. */
    static List<CacheChunk> of(ObjectRange range) {
        return between(range.key(), range.offset(), range.end());
    }

    static List<CacheChunk> of(StoredObject object) {
        return between(object.key(), 0, object.bytes());
    }

    private static List<CacheChunk> between(String key, long start, long end) {
        List<CacheChunk> chunks = new ArrayList<>(1);
        for (long number = start / SIZE; start < end && number <= (end - 1) / SIZE; number++) {
            chunks.add(new CacheChunk(key, number));
        }
        return chunks;
    }

    /** The reverse of {@link #file}. Returns empty for any other name. */
    static Optional<CacheChunk> ofFile(String directory, String name) {
        Matcher parts = FILE_NAME.matcher(name);
        return parts.matches()
                ? Optional.of(new CacheChunk(
                                "timelines/" + directory + "/" + parts.group(1) + "/" + parts.group(2),
                                Long.parseLong(parts.group(3))))
                        .filter(chunk -> PageKeys.isServed(chunk.key))
                : Optional.empty();
    }

    /** Returns {@code <timeline>/<kind>+<name>+<number>}. */
    String file() {
        String[] words = key.split("/", -1);
        return words[1] + "/" + words[2] + "+" + words[3] + "+" + number;
    }

    TimelineId timeline() {
        return PageKeys.timelineOf(key);
    }

    /** The chunk's offset in its object. */
    long start() {
        return number * SIZE;
    }
}
