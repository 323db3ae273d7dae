package io.spg99.base.message;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * Collects the {@linkplain MessagePart parts} of values from any number of senders. Pekko keeps each sender's order. A
 * value of which one part is lost is dropped, so its sender must repeat it. Only one actor may call an instance.
 */
public final class MessageAssembler<T> {

    /** A series whose last part is lost stays until newer ones displace it. */
    static final int MOST_INCOMPLETE = 64;

    private final SequencedMap<Long, List<T>> incomplete = new LinkedHashMap<>();

    /**
     * Returns the contents of all parts if this one completes them.
     *
     * @param part null if the content is the whole value
     */
    public Optional<List<T>> add(@Nullable MessagePart part, T content) {
        if (part == null) {
            return Optional.of(List.of(content));
        }
        List<T> contents = part.index() == 0 ? new ArrayList<>() : incomplete.remove(part.series());
        if (contents == null || contents.size() != part.index()) {
            return Optional.empty();
        }
        contents.add(content);
        if (part.endsSeries()) {
            return Optional.of(contents);
        }
        incomplete.put(part.series(), contents);
        if (incomplete.size() > MOST_INCOMPLETE) {
            incomplete.pollFirstEntry();
        }
        return Optional.empty();
    }
}
