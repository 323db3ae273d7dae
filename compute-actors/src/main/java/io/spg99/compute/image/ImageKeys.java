package io.spg99.compute.image;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The key of a timeline's base image also records the PostgreSQL build that the timeline runs on. The journal, the
 * manifests and the origin all have that key, so branches, restores and a recovery keep the build.
 *
 * <pre>
 * KEY             the node's standard build
 * KEY-of-BUILD    an image that this added build has created
 * IMAGE-on-BUILD  a copy of IMAGE, which has one of the other forms, for timelines that have moved to this build
 * </pre>
 */
public final class ImageKeys {

    private static final String CREATED = "-of-";
    private static final String MOVED = "-on-";
    private static final Pattern BUILD = Pattern.compile(".*-(?:of|on)-(.+)");

    private ImageKeys() {}

    /** Returns the name of the build, or empty for the standard one. */
    public static Optional<String> buildOf(String image) {
        Matcher build = BUILD.matcher(image);
        return build.matches() ? Optional.of(build.group(1)) : Optional.empty();
    }

    static String createdBy(String key, String build) {
        return key + CREATED + build;
    }

    static String movedTo(String image, String build) {
        return (isCopy(image) ? image.substring(0, image.indexOf(MOVED)) : image) + MOVED + build;
    }

    static boolean isCopy(String image) {
        return image.contains(MOVED);
    }
}
