package io.spg99.compute.image;

import io.spg99.storage.object.ObjectStore;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Base images in object storage. A database needs every bit of its image for as long as it lives, and a rebuilt image
 * would differ. So each image is stored twice, and a damaged copy is replaced by the other one.
 *
 * <pre>
 * images/&lt;key&gt;.tar.zst        the first upload wins
 * images/&lt;key&gt;.tar.zst.copy   written by the first node that reads the original
 * </pre>
 */
record StoredImages(ObjectStore objects) {

    private static final Logger LOG = LoggerFactory.getLogger(StoredImages.class);

    private static final Pattern NAME = Pattern.compile("images/(.+)\\.tar\\.zst(?:\\.copy)?");

    private enum Condition {
        SOUND,
        /** It can be unpacked, but has no checksum, as in format 1. */
        UNCHECKED,
        DAMAGED,
        MISSING
    }

    private static String name(String key) {
        return "images/" + key + ".tar.zst";
    }

    private static String copyName(String key) {
        return name(key) + ".copy";
    }

    List<String> keys() throws IOException {
        return objects.list("images/").stream()
                .map(NAME::matcher)
                .filter(Matcher::matches)
                .map(name -> name.group(1))
                .distinct()
                .toList();
    }

    boolean exists(String key) throws IOException {
        return objects.exists(name(key)) || objects.exists(copyName(key));
    }

    /**
     * @return false if the image exists already; the caller must then use the stored one
     */
    boolean publish(String key, Path archive) throws IOException {
        return objects.putIfAbsent(name(key), archive);
    }

    /**
     * Downloads an image's archive to {@code directory}, and verifies it. Blocks.
     *
     * @throws IOException if both copies are damaged; the message names the objects
     */
    Path fetch(String key, Path directory) throws IOException {
        Path archive = directory.resolve("image.tar.zst");
        Condition condition = read(name(key), archive);
        if (condition == Condition.SOUND) {
            if (!objects.exists(copyName(key))) {
                objects.putIfAbsent(copyName(key), archive);
            }
            return archive;
        }
        Path copy = directory.resolve("copy.tar.zst");
        Condition other = read(copyName(key), copy);
        if (other == Condition.SOUND) {
            if (condition != Condition.UNCHECKED) {
                replace(name(key), copy);
                LOG.warn("the base image was restored from its copy: object={}", name(key));
            }
            return copy;
        }
        if (condition == Condition.UNCHECKED) {
            Files.deleteIfExists(copy);
            ImageArchive.seal(archive, copy);
            replace(copyName(key), copy);
            return archive;
        }
        throw new IOException("there is no intact base image in object storage: object=" + name(key) + " is "
                + condition + ", object=" + copyName(key) + " is " + other);
    }

    private void replace(String name, Path archive) throws IOException {
        objects.delete(name);
        objects.putIfAbsent(name, archive);
    }

    private Condition read(String name, Path to) throws IOException {
        try (InputStream in = objects.open(name)) {
            Files.copy(in, to);
        } catch (FileNotFoundException e) {
            LOG.debug("no such image: object={}", name, e);
            return Condition.MISSING;
        }
        try {
            return ImageArchive.verify(to) ? Condition.SOUND : Condition.UNCHECKED;
        } catch (IOException e) {
            LOG.error("base image is damaged, its checksum does not match: object={} reason={}", name, e.toString());
            return Condition.DAMAGED;
        }
    }
}
