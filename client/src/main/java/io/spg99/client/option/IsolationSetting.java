package io.spg99.client.option;

import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.io.Json;
import io.spg99.settings.DatabaseSetting;

/** The setting {@code outgoing_connections}, which removes the passwords for other servers when it goes off. */
public final class IsolationSetting {

    private static final String FIELD = DatabaseSetting.OUTGOING_CONNECTIONS.field();

    private IsolationSetting() {}

    /**
     * Asks before a change turns the setting off. A script is not asked, because it has named the change explicitly.
     */
    public static void askBefore(Call call, DatabaseName name, Json settings) {
        if (settings.get(FIELD).equals(Json.of(false))
                && call.caller().terminal().isPresent()
                && call.api().get(name.path()).isTrue(FIELD)) {
            call.confirm(("Turn the outgoing connections of %s off? This removes the passwords of its user mappings"
                            + " and foreign servers, and turning the setting on does not bring them back.")
                    .formatted(name));
        }
    }
}
