package io.spg99.snapshot.pages;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.codec.CheckedZstd;
import io.spg99.snapshot.readthrough.BlockRange;
import io.spg99.snapshot.readthrough.RelationFile;
import io.spg99.storage.object.ObjectStore;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The prewarm list: the blocks that a generation has read. It is one object,
 * {@code timelines/<id>/hot/<generation>-<number>}, written at the generation's end and for each candidate. Each line
 * is a range: file, first block, number of blocks. The ranges read during the start come first, then an empty line,
 * then all ranges. The list is only a hint, and may be out of date when it is used.
 */
public final class HotBlocks {

    /** This is enough for 100,000 ranges, which take about 3 MB. */
    private static final int MOST_BYTES = 4 << 20;

    private static final Pattern LINE = Pattern.compile("([a-zA-F0-9/_.]{1,60}) ([0-9]{1,9}) ([0-9]{1,9})");

    private final ObjectStore objects;
    private final String prefix;

    /**
     * @param atStart the blocks that a start and its first connections have read
     * @param hot the blocks that were read and are still local
     */
    public record Remembered(List<BlockRange> atStart, List<BlockRange> hot) {

        public static final Remembered NOTHING = new Remembered(List.of(), List.of());

        public Remembered {
            atStart = List.copyOf(atStart);
            hot = List.copyOf(hot);
        }

        /** Returns true if both would be stored as the same text. */
        public boolean isStoredLike(Remembered other) {
            return format(this).equals(format(other));
        }
    }

    public HotBlocks(ObjectStore objects, TimelineId timeline) {
        this.objects = objects;
        this.prefix = PageKeys.prewarmLists(timeline);
    }

    /** Reads the newest list. Blocks. */
    public Remembered newest() throws IOException {
        return read(newestKey());
    }

    /** Returns the key of the newest list, if there is one. Blocks. */
    public Optional<String> newestKey() throws IOException {
        List<String> keys = objects.list(prefix);
        return keys.isEmpty() ? Optional.empty() : Optional.of(keys.getLast());
    }

    /** Reads the list with this key, or returns an empty list. Blocks. */
    public Remembered read(Optional<String> key) throws IOException {
        return key.isPresent() ? read(key.get()) : Remembered.NOTHING;
    }

    private Remembered read(String key) throws IOException {
        try (CheckedZstd.Content in = CheckedZstd.open(objects.open(key))) {
            String text = new String(in.readNBytes(MOST_BYTES), StandardCharsets.US_ASCII);
            in.finish();
            return parse(text);
        } catch (IOException e) {
            throw new IOException("object=" + key + " " + e.getMessage(), e);
        }
    }

    /**
     * Replaces the stored list. Blocks.
     *
     * @param number the list's number within this generation
     */
    public void remember(int generation, int number, Remembered remembered) throws IOException {
        List<String> before = objects.list(prefix);
        String key = prefix + "%08X-%08X".formatted(generation, number);
        byte[] content = format(remembered).getBytes(StandardCharsets.US_ASCII);
        if (content.length <= MOST_BYTES) {
            ByteArrayOutputStream compressed = new ByteArrayOutputStream();
            try (OutputStream to = CheckedZstd.compress(compressed)) {
                to.write(content);
            }
            objects.putIfAbsent(key, compressed.toByteArray());
            for (String old : before) {
                if (old.compareTo(key) < 0) {
                    objects.delete(old);
                }
            }
        }
    }

    private static String format(Remembered remembered) {
        StringBuilder text = new StringBuilder();
        remembered.atStart().forEach(range -> append(text, range));
        text.append('\n');
        remembered.hot().forEach(range -> append(text, range));
        return text.toString();
    }

    /** Leaves out free space maps. They come from the shutdown state, and a fetched block must not get in their way. */
    private static void append(StringBuilder text, BlockRange range) {
        if (range.file().fork() != RelationFile.Fork.FREE_SPACE_MAP) {
            text.append(range.file().path())
                    .append(' ')
                    .append(range.first())
                    .append(' ')
                    .append(range.count())
                    .append('\n');
        }
    }

    private static Remembered parse(String text) {
        List<BlockRange> atStart = new ArrayList<>();
        List<BlockRange> hot = new ArrayList<>();
        List<BlockRange> into = atStart;
        for (String line : text.split("\n", -1)) {
            if (line.isEmpty()) {
                into = hot;
            }
            Matcher parts = LINE.matcher(line);
            if (parts.matches()) {
                Optional<RelationFile> file = RelationFile.parseWithSlru(parts.group(1));
                int first = Integer.parseInt(parts.group(2));
                int count = Integer.parseInt(parts.group(3));
                if (file.isPresent() && count > 0) {
                    into.add(new BlockRange(file.get(), first, count));
                }
            }
        }
        return new Remembered(atStart, hot);
    }
}
