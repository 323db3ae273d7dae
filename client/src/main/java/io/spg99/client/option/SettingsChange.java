package io.spg99.client.option;

import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.settings.Rule;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Predicts what some settings do to one database, so that a dry run shows it and refuses what the server
 * would. The rules for size and limits are those of the server's {@code SizeRules}. Profiles are compared by their
 * names, which sort from small to large.
 */
public final class SettingsChange {

    public static final String SMALLEST = "L1";
    private static final String LARGEST = "L5";

    /** A database that is created without settings. */
    private static final Json DEFAULTS = Json.object()
            .with("size", SMALLEST)
            .with("autoscale", false)
            .with("min_profile", SMALLEST)
            .with("min_profile_chosen", false)
            .with("max_profile", SMALLEST)
            .with("max_profile_chosen", false);

    private final Json found;

    /** The settings to send. */
    private final Map<String, Json> sent;

    private final Optional<String> wantedSize;
    private final boolean autoscale;

    private SettingsChange(Json found, Map<String, Json> wanted) {
        this.found = found;
        this.sent = new LinkedHashMap<>(wanted);
        this.autoscale =
                wanted.getOrDefault("autoscale", found.get("autoscale")).isTrue();
        sent.replace(
                "size",
                SettingValues.RESET,
                Json.of(autoscale ? limit("min_profile").orElse(SMALLEST) : SMALLEST));
        // A limit that already follows the size needs no reset.
        sent.entrySet().removeIf(entry -> entry.getValue().equals(SettingValues.RESET) && isDefault(entry.getKey()));
        this.wantedSize = Optional.ofNullable(sent.get("size")).map(Json::text);
        if (staysAutoscaled() && wantedSize.equals(Optional.of(found.text("size")))) {
            // Sending the size would undo what the autoscaler has done since.
            sent.remove("size");
        }
    }

    public static SettingsChange ofNew(Map<String, Json> wanted) {
        return new SettingsChange(DEFAULTS, wanted);
    }

    public static SettingsChange of(Json found, Map<String, Json> wanted) {
        return new SettingsChange(found, wanted);
    }

    /** Includes the settings that do not differ, because a limit that is not sent may move with the size. */
    public Json body() {
        Json body = Json.object();
        sent.forEach(body::with);
        return body;
    }

    /**
     * Describes a new database.
     *
     * @throws Failure if the settings contradict each other
     */
    public String description() {
        List<String> words = new ArrayList<>();
        result().forEach((field, value) -> {
            if (sent.containsKey(field) || (autoscale && !value.equals(found.text(field)))) {
                words.add(field + " " + SettingValues.shown(field, value));
            }
        });
        return String.join(", ", words);
    }

    /**
     * Describes what changes in an existing database; empty if nothing does.
     *
     * @throws Failure if the settings contradict each other or those that the database keeps
     */
    public String differences() {
        List<String> named = new ArrayList<>();
        List<String> implied = new ArrayList<>();
        result().forEach((field, value) -> {
            String before = before(field, value);
            if (before.equals(value)) {
                return;
            }
            SettingValues.obstacle(field, before, value).ifPresent(obstacle -> {
                throw Failure.failed(obstacle);
            });
            String difference = SettingValues.change(field, before, value);
            Optional<Rule.Guard> guard = SettingValues.guard(field, before, value);
            if (guard.isPresent()) {
                named.add(difference + " (" + guard.get().effect() + ")");
            } else if (sent.containsKey(field)) {
                named.add(difference);
            } else if (autoscale) {
                implied.add(difference);
            }
        });
        named.addAll(implied);
        return String.join(", ", named);
    }

    private String before(String field, String wanted) {
        String stored = SettingValues.textIn(found, field);
        if (field.equals("size") && sent.containsKey(field)) {
            // The stored size may be right while the database has another profile.
            boolean failed = found.text("scale_state").equals("FAILED");
            String actual = failed ? found.text("current_profile") : target();
            return actual.equals(wanted) ? stored : actual;
        }
        return isDefault(field) && sent.containsKey(field) && stored.equals(wanted) ? "default" : stored;
    }

    /** Returns the settings that are sent, followed by those that the server derives from them. */
    private Map<String, String> result() {
        Map<String, String> result = new LinkedHashMap<>();
        sent.forEach((field, value) -> result.put(field, value.text()));
        if (Collections.disjoint(sent.keySet(), List.of("size", "autoscale", "min_profile", "max_profile"))) {
            return result;
        }
        String lowest = limit("min_profile").orElse(SMALLEST);
        String highest = limit("max_profile").orElse(LARGEST);
        if (lowest.compareTo(highest) > 0) {
            throw Failure.failed(
                    "min_profile %s is larger than max_profile %s: change one of them".formatted(lowest, highest));
        }
        if (autoscale) {
            String size = sizeWithin(lowest, highest);
            result.putIfAbsent("size", size);
            result.putIfAbsent("min_profile", limit("min_profile").orElse(Collections.min(List.of(size, highest))));
            result.putIfAbsent("max_profile", highest);
        }
        return result;
    }

    private String sizeWithin(String lowest, String highest) {
        if (wantedSize.isPresent()) {
            String size = wantedSize.get();
            if (size.compareTo(highest) > 0) {
                throw outside(size, "above max_profile " + highest, "raise max_profile");
            }
            if (size.compareTo(lowest) < 0) {
                throw outside(size, "below min_profile " + lowest, "lower min_profile");
            }
            return size;
        }
        if (staysAutoscaled()) {
            return found.text("size");
        }
        if (target().compareTo(highest) > 0 && !sent.containsKey("max_profile")) {
            throw Failure.failed(
                    "autoscaling would shrink the database from %s to its max_profile %s: set max_profile or size too"
                            .formatted(target(), highest));
        }
        return Collections.max(List.of(lowest, Collections.min(List.of(target(), highest))));
    }

    private static Failure outside(String size, String where, String advice) {
        return Failure.failed("size %s is %s: %s, or turn autoscaling off".formatted(size, where, advice));
    }

    /** Returns a limit that is wanted or that a user chose earlier. */
    private Optional<String> limit(String field) {
        boolean kept = found.has(field) && !isDefault(field);
        return Optional.ofNullable(sent.get(field))
                .or(() -> kept ? Optional.of(found.get(field)) : Optional.empty())
                .filter(value -> !value.equals(SettingValues.RESET))
                .map(Json::text);
    }

    private boolean isDefault(String field) {
        return found.get(field + "_chosen").equals(Json.of(false));
    }

    private boolean staysAutoscaled() {
        return autoscale && found.isTrue("autoscale");
    }

    private String target() {
        return found.get(found.has("target_profile") ? "target_profile" : "size")
                .text();
    }
}
