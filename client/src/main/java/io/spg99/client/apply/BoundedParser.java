package io.spg99.client.apply;

import static io.spg99.client.apply.YamlFile.wrong;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.events.AliasEvent;
import org.yaml.snakeyaml.events.CollectionEndEvent;
import org.yaml.snakeyaml.events.CollectionStartEvent;
import org.yaml.snakeyaml.events.Event;
import org.yaml.snakeyaml.events.ScalarEvent;
import org.yaml.snakeyaml.parser.ParserImpl;
import org.yaml.snakeyaml.reader.StreamReader;

/**
 * Counts a YAML file as if each alias were written out, and stops at the limit before anything is expanded. So its
 * result has no cycle, and whoever walks through it needs bounded time and memory.
 */
final class BoundedParser extends ParserImpl {

    /** The nodes of this many keys and values take about half of the client's heap. */
    private static final int MOST_NODES = 1_000_000;

    /** A longer text counts as several nodes, because each of its aliases is parsed again. */
    private static final int CHARACTERS_PER_NODE = 64;

    /** The library's time for one word or comment grows with the square of its length. */
    private static final int LONGEST_WORD = 65_536;

    /** The size of an anchor whose collection has not ended. */
    private static final int UNFINISHED = -1;

    private record Started(@Nullable String anchor, int nodesBefore) {}

    private final Map<String, Integer> anchorSizes = new HashMap<>();
    private final Deque<Started> collections = new ArrayDeque<>();
    private int nodes;

    BoundedParser(String text, LoaderOptions options) {
        super(new BoundedReader(text), options);
    }

    @Override
    public Event getEvent() {
        Event event = super.getEvent();
        switch (event) {
            case AliasEvent alias -> nodes += sizeOf(alias);
            case ScalarEvent scalar -> {
                int size = 1 + scalar.getValue().length() / CHARACTERS_PER_NODE;
                define(scalar.getAnchor(), size);
                nodes += size;
            }
            case CollectionStartEvent start -> {
                define(start.getAnchor(), UNFINISHED);
                collections.push(new Started(start.getAnchor(), nodes++));
            }
            case CollectionEndEvent _ -> {
                Started ended = collections.pop();
                if (ended.anchor() != null) {
                    // An anchor of the same name within the collection has replaced this one.
                    anchorSizes.replace(ended.anchor(), UNFINISHED, nodes - ended.nodesBefore());
                }
            }
            default -> {}
        }
        if (nodes > MOST_NODES) {
            throw wrong(
                    event.getStartMark().getLine() + 1,
                    String.format(
                            Locale.ROOT,
                            "with its aliases written out, the file has more than %,d keys and values: split it",
                            MOST_NODES));
        }
        return event;
    }

    private void define(@Nullable String anchor, int size) {
        if (anchor != null) {
            anchorSizes.put(anchor, size);
        }
    }

    /** The library reports an alias without an anchor. */
    private int sizeOf(AliasEvent alias) {
        int size = anchorSizes.getOrDefault(alias.getAnchor(), 0);
        if (size == UNFINISHED) {
            throw wrong(
                    alias.getStartMark().getLine() + 1,
                    "the alias *%s is within its own anchor, so it would never end".formatted(alias.getAnchor()));
        }
        return size;
    }

    private static final class BoundedReader extends StreamReader {

        BoundedReader(String text) {
            super(text);
        }

        @Override
        public int peek(int ahead) {
            if (ahead > LONGEST_WORD) {
                throw wrong(getLine() + 1, "a word or a comment is longer than %d KiB".formatted(LONGEST_WORD >> 10));
            }
            return super.peek(ahead);
        }
    }
}
