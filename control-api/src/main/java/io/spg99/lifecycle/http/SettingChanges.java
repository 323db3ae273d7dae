package io.spg99.lifecycle.http;

import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.model.DatabaseView;
import io.spg99.lifecycle.model.Operation.Change;
import io.spg99.lifecycle.model.StoredSettings;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.ValueType;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** The settings that a request has changed. They reach {@link OperationLog} as an attribute of the response. */
record SettingChanges(List<Change> changes) {

    private static final AttributeKey<SettingChanges> KEY = AttributeKey.create("changes", SettingChanges.class);

    static HttpResponse attach(HttpResponse response, DatabaseView before, DatabaseReply reply) {
        return reply instanceof DatabaseReply.Accepted accepted
                ? response.addAttribute(KEY, between(before, accepted.view()))
                : response;
    }

    /** Adds the change of the allowed addresses, which a database's view does not have. */
    static HttpResponse attachAddresses(HttpResponse response, List<String> before, List<String> after) {
        if (before.equals(after)) {
            return response;
        }
        Change change =
                new Change(AddressesField.NAME, ValueType.Addresses.format(before), ValueType.Addresses.format(after));
        return response.addAttribute(
                KEY,
                new SettingChanges(
                        Stream.concat(of(response).stream(), Stream.of(change)).toList()));
    }

    static List<Change> of(HttpResponse response) {
        return response.getAttribute(KEY).map(SettingChanges::changes).orElse(List.of());
    }

    private static SettingChanges between(DatabaseView before, DatabaseView after) {
        List<Change> changes = new ArrayList<>();
        for (DatabaseSetting setting : DatabaseSetting.ALL) {
            changes.add(new Change(
                    setting.field(),
                    StoredSettings.value(setting, before, List.of()),
                    StoredSettings.value(setting, after, List.of())));
        }
        changes.add(new Change(
                BuildField.NAME,
                before.history().postgresBuild().orElse(""),
                after.history().postgresBuild().orElse("")));
        changes.removeIf(change -> change.from().equals(change.to()));
        return new SettingChanges(List.copyOf(changes));
    }
}
