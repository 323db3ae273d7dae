package io.spg99.compute.image;

import io.spg99.postgres.PostgresMajor;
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
    private static final Pattern RECIPE = Pattern.compile("-C\\.UTF-8-(\\d+)");

    private static final int FIRST_RECIPE_WITH_DURABLE_UNLOGGED_TABLES = 8;

    private ImageKeys() {}

    /** Whether a timeline on this image can have tables that are unlogged although nobody has turned the parameter off. */
    public static boolean predatesDurableUnloggedTables(String image) {
        Matcher recipe = RECIPE.matcher(image);
        return !recipe.find() || Integer.parseInt(recipe.group(1)) < FIRST_RECIPE_WITH_DURABLE_UNLOGGED_TABLES;
    }

    /** Returns the name of the build, or empty for the standard one. */
    public static Optional<String> buildOf(String image) {
        Matcher build = BUILD.matcher(image);
        return build.matches() ? Optional.of(build.group(1)) : Optional.empty();
    }

    /** A key begins with the version of the PostgreSQL that made the image, and no timeline on it has another major. */
    public static PostgresMajor majorOf(String image) {
        return PostgresMajor.ofVersion(image.replace("pg", "")).orElse(PostgresMajor.BUNDLED);
    }

    static String createdBy(String key, String build) {
        return key + CREATED + build;
    }

    static String movedTo(String image, String build) {
        return (isCopy(image) ? image.substring(0, image.indexOf(MOVED)) : image) + MOVED + build;
    }

    /** Returns {@code target} with the recipe of {@code source}, so that an upgraded timeline still tells its age. */
    static String upgradedTo(String source, String target, String build) {
        Matcher recipe = RECIPE.matcher(source);
        return !predatesDurableUnloggedTables(source) || !recipe.find()
                ? target
                : movedTo(RECIPE.matcher(target).replaceFirst(recipe.group()), build);
    }

    static boolean isCopy(String image) {
        return image.contains(MOVED);
    }
}
