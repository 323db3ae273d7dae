package io.spg99.control.operation;

import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.Permission;
import io.spg99.catalog.database.AllowedAddressRows;
import io.spg99.catalog.schema.StoredFormat;
import io.spg99.catalog.schema.UpgradeGate;
import io.spg99.catalog.secret.Secrets;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.control.rule.CallerRights;
import io.spg99.control.rule.Refused;
import io.spg99.control.rule.SizeRules;
import io.spg99.gateway.login.AddressRanges;
import io.spg99.gateway.login.PoolMode;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.IdleTimeout;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.Retention;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.lifecycle.setting.OutgoingConnections;
import io.spg99.lifecycle.setting.Protection;
import io.spg99.lifecycle.setting.StoredSettings;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.Labels;
import io.spg99.settings.LibraryNames;
import io.spg99.settings.Rule.Guard;
import io.spg99.settings.Rule.Trait;
import io.spg99.settings.ValueType;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Checks the settings that a request names against their declarations, and derives the others. */
record SettingRules(
        Function<DatabaseSetting, String> initialValue,
        OfferedVersions versions,
        AllowedAddressRows addresses,
        UpgradeGate gate,
        Optional<ApiKey> apiKey) {

    /** The settings of a new database. */
    record Initial(Profile size, Tunables tunables, List<String> addresses) {

        /** Describes an empty database with these settings and new IDs. */
        DatabaseSpec spec(Secrets secrets, Tenant tenant, String name) {
            return new DatabaseSpec(
                    secrets.id(),
                    name,
                    tenant.id(),
                    tenant.name(),
                    tenant.pgUser(),
                    size,
                    secrets.id(),
                    tunables,
                    Optional.empty(),
                    Optional.empty());
        }
    }

    CompletionStage<Initial> forNew(Map<DatabaseSetting, String> named) {
        return initial(named, initialValue);
    }

    /** For a database that gets the data of another one, whose jobs may still run there. */
    CompletionStage<Initial> forCopy(Map<DatabaseSetting, String> named) {
        return initial(named, this::valueOfCopy);
    }

    private String valueOfCopy(DatabaseSetting setting) {
        return setting == DatabaseSetting.JOBS ? "false" : initialValue.apply(setting);
    }

    CompletionStage<Initial> forBranch(Map<DatabaseSetting, String> named, DatabaseView parent) {
        named.forEach((setting, value) -> requireParentsValue(setting, parent, value));
        RoleSharing.requireOffInBranch(named);
        return addresses
                .of(parent.id())
                .thenCompose(addresses -> initial(
                        named,
                        setting -> setting.is(Trait.INHERITED)
                                ? StoredSettings.value(setting, parent, addresses)
                                : valueOfBranch(setting)));
    }

    /** Most branches are previews, so only a branch that asks for the operator's schedule gets it. */
    private String valueOfBranch(DatabaseSetting setting) {
        return switch (setting) {
            case POINT_SCHEDULE -> setting.defaultValue();
            case OUTGOING_CONNECTIONS -> "false";
            default -> valueOfCopy(setting);
        };
    }

    private CompletionStage<Initial> initial(
            Map<DatabaseSetting, String> requested, Function<DatabaseSetting, String> unnamed) {
        Map<DatabaseSetting, String> named = withAllLabels(requested, unnamed.apply(DatabaseSetting.LABELS));
        named.forEach((setting, value) -> {
            requireMayRaise(setting, unnamed.apply(setting), value);
            requireAllowedLibraries(setting, unnamed.apply(setting), value);
            setting.guardAtCreation(value).ifPresent(guard -> require(guard, setting.field()));
        });
        Map<DatabaseSetting, String> all = new EnumMap<>(DatabaseSetting.class);
        all.putAll(named);
        DatabaseSetting.ALL.forEach(setting -> all.computeIfAbsent(setting, unnamed));
        Tunables blank = new Tunables(IdleTimeout.DEFAULT, false, Profile.L1, Profile.L1, PoolMode.TRANSACTION);
        if (!Boolean.parseBoolean(unnamed.apply(DatabaseSetting.OUTGOING_CONNECTIONS))) {
            // A request that turns outgoing connections on must then be stored too.
            blank = OutgoingConnections.with(blank, false);
        }
        SizeRules.Result sized = new SizeRules(Profile.L1, Profile.L1, with(blank, all)).after(all);
        List<String> addresses =
                ValueType.Addresses.ranges(all.computeIfAbsent(DatabaseSetting.ALLOWED_ADDRESSES, unnamed));
        Initial initial = new Initial(sized.size().orElseThrow(), sized.tunables(), addresses);
        return requireFormats(named, unnamed).thenApply(done -> initial);
    }

    CompletionStage<SizeRules.Result> forChange(
            Map<DatabaseSetting, String> requested, DatabaseView view, List<String> addresses) {
        Map<DatabaseSetting, String> named = withAllLabels(requested, DatabaseSetting.LABELS.valueIn(view.more()));
        Tunables tunables = withoutPassedExpiry(view, with(StoredSettings.tunables(view), named));
        SizeRules.Result sized = new SizeRules(view.size(), view.targetProfile(), tunables).after(named);
        named.forEach((setting, value) -> {
            String before = StoredSettings.value(setting, view, addresses);
            setting.obstacle(before, value).ifPresent(obstacle -> {
                throw Refused.badField(setting.field(), obstacle);
            });
            requireMayRaise(setting, before, value);
            setting.guard(before, value).ifPresent(guard -> require(guard, "this change of " + setting.field()));
            requireMayWiden(setting, before, value);
            requireAllowedLibraries(setting, before, value);
        });
        requireNoStrandedSlots(view, named);
        return requireFormats(named, setting -> StoredSettings.value(setting, view, addresses))
                .thenApply(done -> sized);
    }

    /** Returns true if the database has these values already. A size that the autoscaler has left counts as its size. */
    boolean changeNothing(Map<DatabaseSetting, String> requested, DatabaseView view, List<String> addresses) {
        Map<DatabaseSetting, String> named = withAllLabels(requested, DatabaseSetting.LABELS.valueIn(view.more()));
        Tunables before = StoredSettings.tunables(view);
        SizeRules.Result after = new SizeRules(view.size(), view.targetProfile(), with(before, named)).after(named);
        String ranges = ValueType.Addresses.format(addresses);
        return after.tunables().equals(before)
                && after.size().orElse(view.size()) == view.size()
                && named.getOrDefault(DatabaseSetting.ALLOWED_ADDRESSES, ranges).equals(ranges);
    }

    /** A request may name only the labels that change. */
    private static Map<DatabaseSetting, String> withAllLabels(Map<DatabaseSetting, String> requested, String before) {
        Map<DatabaseSetting, String> named = new EnumMap<>(DatabaseSetting.class);
        named.putAll(requested);
        try {
            named.computeIfPresent(DatabaseSetting.LABELS, (_, value) -> Labels.Type.after(before, value));
        } catch (Labels.Invalid e) {
            throw Refused.badField(DatabaseSetting.LABELS.field(), e.reason());
        }
        return named;
    }

    /** A subscription that cannot connect leaves its slot to fill the source's disk, and cannot drop that slot. */
    private static void requireNoStrandedSlots(DatabaseView view, Map<DatabaseSetting, String> named) {
        List<String> subscriptions = view.readers().subscriptions();
        if ("false".equals(named.get(DatabaseSetting.OUTGOING_CONNECTIONS))
                && OutgoingConnections.areAllowed(view)
                && !subscriptions.isEmpty()) {
            throw Refused.conflict("the subscription %s needs outgoing_connections: run DROP SUBSCRIPTION first"
                    .formatted(subscriptions.getFirst()));
        }
    }

    void requireMayWiden(DatabaseSetting setting, String before, String after) {
        boolean narrows =
                setting.type() instanceof ValueType.Addresses && ranges(before).allowsAllOf(ranges(after));
        if (!narrows) {
            setting.accessGuard(before, after).ifPresent(guard -> require(guard, "this change of " + setting.field()));
        }
    }

    /** Only added names are checked, so a library that the operator has withdrawn blocks no other change. */
    private void requireAllowedLibraries(DatabaseSetting setting, String before, String after) {
        if (setting.type() instanceof LibraryNames) {
            LibraryNames.names(after).stream()
                    .filter(name -> !LibraryNames.names(before).contains(name))
                    .flatMap(name -> LibraryNames.obstacle(name, versions.libraries()).stream())
                    .findFirst()
                    .ifPresent(obstacle -> {
                        throw Refused.badField(setting.field(), obstacle);
                    });
        }
    }

    private static AddressRanges ranges(String value) {
        return AddressRanges.parse(ValueType.Addresses.ranges(value));
    }

    /**
     * Drops an expiry that has passed. Otherwise the request that ends a database's protection would also delete the
     * database.
     */
    private static Tunables withoutPassedExpiry(DatabaseView before, Tunables after) {
        boolean passed = after.retention()
                .expiresAt()
                .filter(ClusterClock.now()::isAfter)
                .isPresent();
        return passed && Protection.isOn(before.more()) && !Protection.isOn(after.more())
                ? after.with(new Retention(after.retention().history(), Optional.empty()))
                : after;
    }

    private static Tunables with(Tunables before, Map<DatabaseSetting, String> values) {
        Tunables after = before;
        for (Map.Entry<DatabaseSetting, String> entry : values.entrySet()) {
            after = StoredSettings.with(after, entry.getKey(), entry.getValue());
        }
        return after;
    }

    /** Only a key is checked, because a session names no guarded setting itself. */
    private void require(Guard guard, String subject) {
        apiKey.ifPresent(key -> CallerRights.require(
                key, Permission.parse(guard.permission()).orElseThrow(), subject + " " + guard.effect()));
    }

    private static void requireParentsValue(DatabaseSetting setting, DatabaseView parent, String value) {
        String inherited = StoredSettings.value(setting, parent, List.of());
        if (setting.is(Trait.FIXED) && !inherited.equals(value)) {
            throw Refused.badField(
                    setting.field(),
                    "a branch has the %s of its parent, which is %s: leave out field \"%s\""
                            .formatted(setting.field(), inherited, setting.field()));
        }
    }

    private void requireMayRaise(DatabaseSetting setting, String before, String after) {
        Optional<ApiKey> limited = apiKey.filter(key -> key.tenantId().isPresent());
        if (setting.is(Trait.TENANTS_ONLY_LOWER)
                && limited.isPresent()
                && setting.type().isLower(before, after)) {
            throw Refused.forbidden(
                            "this API key can only lower field \"%s\", which is %s: raising it needs a key with scope account"
                                    .formatted(setting.field(), before),
                            Map.of("scope", limited.get().scope().word()))
                    .mentioning(setting.field());
        }
    }

    /**
     * Fails while a node is a member that would neither enforce nor keep one of the values.
     *
     * @param unnamed gives the value that a setting would have without the request; naming that value needs no format
     */
    private CompletionStage<Void> requireFormats(
            Map<DatabaseSetting, String> named, Function<DatabaseSetting, String> unnamed) {
        CompletionStage<Void> checked = CompletableFuture.completedStage(null);
        for (DatabaseSetting setting : named.keySet()) {
            Optional<Integer> format = setting.oldestFormat();
            String value = named.get(setting);
            if (format.isPresent()
                    && !setting.defaultValue().equals(value)
                    && !unnamed.apply(setting).equals(value)) {
                checked =
                        checked.thenCompose(done -> gate.require(setting.field(), StoredFormat.numbered(format.get())));
            }
        }
        return checked;
    }
}
