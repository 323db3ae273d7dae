package io.spg99.control.rule;

import static io.spg99.settings.DatabaseSetting.AUTOSCALE;
import static io.spg99.settings.DatabaseSetting.MAX_PROFILE;
import static io.spg99.settings.DatabaseSetting.MIN_PROFILE;
import static io.spg99.settings.DatabaseSetting.SIZE;

import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.settings.DatabaseSetting;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides how a request changes a database's size and the autoscaler's limits.
 *
 * <p>A limit that a user has chosen stays until a user changes it. The other limits follow the size: the autoscaler
 * never goes below the size, and may go up to the largest profile.
 *
 * @param size the profile that a user last asked for
 * @param target the profile that the database has or is getting; the autoscaler may have chosen it
 */
public record SizeRules(Profile size, Profile target, Tunables tunables) {

    /** @param size the size to bring the database to; empty if it stays as it is */
    public record Result(Optional<Profile> size, Tunables tunables) {}

    /** @throws Refused if size and limits contradict each other */
    public Result after(Map<DatabaseSetting, String> request) {
        if (Stream.of(SIZE, AUTOSCALE, MIN_PROFILE, MAX_PROFILE).noneMatch(request::containsKey)) {
            return new Result(Optional.empty(), tunables);
        }
        boolean autoscale =
                request.containsKey(AUTOSCALE) ? Boolean.parseBoolean(request.get(AUTOSCALE)) : tunables.autoscale();
        Optional<Profile> min = chosen(request.get(MIN_PROFILE), tunables.minProfile(), tunables.minProfileChosen());
        Optional<Profile> max = chosen(request.get(MAX_PROFILE), tunables.maxProfile(), tunables.maxProfileChosen());
        Profile lowest = min.orElse(Profile.L1);
        Profile highest = max.orElse(Profile.L5);
        if (lowest.compareTo(highest) > 0) {
            throw Refused.badField(
                            request.containsKey(MIN_PROFILE) ? "min_profile" : "max_profile",
                            "min_profile %s is larger than max_profile %s: change one of them"
                                    .formatted(lowest, highest))
                    .mentioning("min_profile", "max_profile");
        }
        Profile defaultSize = autoscale ? lowest : Profile.L1;
        Optional<Profile> asked = Optional.ofNullable(request.get(SIZE))
                .map(text -> Profile.parse(text).orElse(defaultSize));
        Profile next =
                autoscale ? sizeWithin(lowest, highest, asked, request.containsKey(MAX_PROFILE)) : asked.orElse(target);
        return new Result(
                isSettled(next, autoscale) ? asked : Optional.of(next),
                new Tunables(
                        tunables.idleTimeout(),
                        autoscale,
                        min.orElse(smaller(next, highest)),
                        max.orElse(autoscale ? highest : larger(next, lowest)),
                        tunables.poolMode(),
                        min.isPresent(),
                        max.isPresent(),
                        tunables.retention(),
                        tunables.readers(),
                        tunables.limits(),
                        tunables.more()));
    }

    /** Whether the database has size {@code next} already, or the autoscaler goes on choosing its profile. */
    private boolean isSettled(Profile next, boolean autoscale) {
        return next == size && (next == target || (autoscale && tunables.autoscale()));
    }

    /** Returns the size of a database that has autoscaling after the request. */
    private Profile sizeWithin(Profile lowest, Profile highest, Optional<Profile> asked, boolean namesMax) {
        if (asked.isPresent()) {
            Profile wanted = asked.get();
            // The autoscaler would undo such a size within seconds.
            if (wanted.compareTo(highest) > 0) {
                throw outside(wanted, "above max_profile " + highest, "raise max_profile");
            }
            if (wanted.compareTo(lowest) < 0) {
                throw outside(wanted, "below min_profile " + lowest, "lower min_profile");
            }
            return wanted;
        }
        if (tunables.autoscale()) {
            return size;
        }
        if (target.compareTo(highest) > 0 && !namesMax) {
            throw Refused.badField(
                            "max_profile",
                            "autoscaling would shrink the database from %s to its max_profile %s: set max_profile or size too"
                                    .formatted(target, highest))
                    .mentioning("max_profile", "size");
        }
        return larger(lowest, smaller(target, highest));
    }

    private static Refused outside(Profile wanted, String where, String advice) {
        return Refused.badField("size", "size %s is %s: %s, or turn autoscaling off".formatted(wanted, where, advice))
                .mentioning("min_profile", "max_profile");
    }

    /** Returns empty if the limit follows the size, as it does again after a request has reset it. */
    private static Optional<Profile> chosen(@Nullable String requested, Profile limit, boolean isChosen) {
        if (requested != null) {
            return Profile.parse(requested);
        }
        return isChosen ? Optional.of(limit) : Optional.empty();
    }

    private static Profile smaller(Profile one, Profile other) {
        return one.compareTo(other) <= 0 ? one : other;
    }

    private static Profile larger(Profile one, Profile other) {
        return one.compareTo(other) >= 0 ? one : other;
    }
}
