package io.spg99.tests.storage;

import com.github.luben.zstd.ZstdInputStream;
import io.spg99.storage.object.ObjectStore;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Looks for texts in all objects of a store, and in each zstd frame at any place in them. */
final class ObjectSearch {

    private static final String ZSTD_MAGIC = "(\u00b5/\u00fd";

    private ObjectSearch() {}

    /** Returns those of the texts that any object has. */
    static Set<String> find(ObjectStore store, List<String> texts) throws IOException {
        Set<String> found = new TreeSet<>();
        byKey(store, texts).values().forEach(found::addAll);
        return found;
    }

    /** Returns the objects that have any of the texts, each with those that it has. */
    static Map<String, Set<String>> byKey(ObjectStore store, List<String> texts) throws IOException {
        Map<String, Set<String>> found = new TreeMap<>();
        for (String key : store.list("")) {
            byte[] bytes;
            try (InputStream in = store.open(key)) {
                bytes = in.readAllBytes();
            } catch (FileNotFoundException e) {
                // A running platform has deleted it.
                continue;
            }
            Set<String> inObject = find(bytes, texts);
            if (!inObject.isEmpty()) {
                found.put(key, inObject);
            }
        }
        return found;
    }

    static Set<String> find(byte[] bytes, List<String> texts) {
        Set<String> found = new TreeSet<>();
        String content = new String(bytes, StandardCharsets.ISO_8859_1);
        texts.stream().filter(content::contains).forEach(found::add);
        for (int at = content.indexOf(ZSTD_MAGIC); at >= 0; at = content.indexOf(ZSTD_MAGIC, at + 1)) {
            String frame = decompress(bytes, at);
            texts.stream().filter(frame::contains).forEach(found::add);
        }
        return found;
    }

    private static String decompress(byte[] bytes, int from) {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        try (InputStream in = new ZstdInputStream(new ByteArrayInputStream(bytes, from, bytes.length - from))) {
            in.transferTo(content);
        } catch (IOException e) {
            // What follows the frame is no frame.
        }
        return content.toString(StandardCharsets.ISO_8859_1);
    }
}
