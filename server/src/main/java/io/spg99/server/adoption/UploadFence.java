package io.spg99.server.adoption;

import io.spg99.base.thread.IoSupplier;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.retention.Pins;
import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Lets a Pageserver promise that it will store no more data of an erased timeline. An upload of WAL, a snapshot, a seal
 * or a repair can outlast the purge, and object storage cannot refuse them. Thread-safe.
 */
public final class UploadFence extends ForwardingObjectStore {

    /** The bucket may still complete an upload that has failed here, as by an interrupt or a timeout. */
    static final Duration LATE_COMPLETION = Duration.ofSeconds(30);

    /** No work for a purged database lasts this long. */
    private static final Duration CLOSED_FOR = Duration.ofDays(1);

    /** Pins have only names, and the deletion itself writes them. */
    private static final Pattern DATA = Pattern.compile("timelines/([0-9a-f]{32})/(?!pins/)");

    private final InstantSource clock;

    /** The number of running uploads. All three maps are guarded by this. */
    private final Map<TimelineId, Integer> running = new HashMap<>();

    /** These two say until when an entry counts, and the earliest time comes first. */
    private final SequencedMap<TimelineId, Instant> failed = new LinkedHashMap<>();

    private final SequencedMap<TimelineId, Instant> closed = new LinkedHashMap<>();

    /** @param clock one that nobody can set */
    public UploadFence(ObjectStore bucket, InstantSource clock) {
        super(bucket);
        this.clock = clock;
    }

    /** Refuses later uploads. Returns false while an earlier one can still arrive in the bucket. */
    synchronized boolean close(TimelineId timeline) {
        note(closed, timeline, CLOSED_FOR);
        return !running.containsKey(timeline) && !current(failed).containsKey(timeline);
    }

    @Override
    public boolean putIfAbsent(String key, Path content) throws IOException {
        return upload(key, false, () -> super.putIfAbsent(key, content));
    }

    /** An empty object is a mark, such as that of a damaged layer which another database uses. */
    @Override
    public boolean putIfAbsent(String key, byte[] content) throws IOException {
        return content.length == 0
                ? super.putIfAbsent(key, content)
                : upload(key, false, () -> super.putIfAbsent(key, content));
    }

    @Override
    public void replace(String key, Path content) throws IOException {
        upload(key, true, () -> {
            super.replace(key, content);
            return true;
        });
    }

    private boolean upload(String key, boolean repairs, IoSupplier<Boolean> put) throws IOException {
        Matcher data = DATA.matcher(key);
        if (!data.lookingAt()) {
            return put.get();
        }
        TimelineId timeline = new TimelineId(data.group(1));
        boolean isClosed = begin(timeline);
        boolean inDoubt = false;
        try {
            // A database that uses the layers of an erased one must still be able to repair them.
            if (isClosed && (!repairs || list(Pins.pins(timeline)).isEmpty())) {
                throw new IOException("the timeline is erased: key=" + key);
            }
            inDoubt = true;
            boolean stored = put.get();
            inDoubt = false;
            return stored;
        } finally {
            end(timeline, inDoubt);
        }
    }

    /** Returns true if the timeline is closed. */
    private synchronized boolean begin(TimelineId timeline) {
        running.merge(timeline, 1, Integer::sum);
        return current(closed).containsKey(timeline);
    }

    private synchronized void end(TimelineId timeline, boolean inDoubt) {
        running.computeIfPresent(timeline, (_, count) -> count == 1 ? null : count - 1);
        if (inDoubt) {
            note(failed, timeline, LATE_COMPLETION);
        }
    }

    private void note(SequencedMap<TimelineId, Instant> times, TimelineId timeline, Duration period) {
        current(times).putLast(timeline, clock.instant().plus(period));
    }

    private SequencedMap<TimelineId, Instant> current(SequencedMap<TimelineId, Instant> times) {
        Instant now = clock.instant();
        while (!times.isEmpty() && !times.firstEntry().getValue().isAfter(now)) {
            times.pollFirstEntry();
        }
        return times;
    }
}
