package io.spg99.client.transfer.file;

import io.spg99.base.text.Quoting;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.transfer.ExportedRoles;
import io.spg99.client.transfer.Roles;
import io.spg99.client.transfer.SourceSettings;
import io.spg99.client.transfer.SourceSettings.Setting;
import io.spg99.client.transfer.TransferTarget;
import io.spg99.client.transfer.dump.DumpStatement;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** What a dump says about the database itself. A plain dump has this only if it was made with --create. */
final class DatabaseStatements {

    private final List<Setting> settings = new ArrayList<>();
    private final List<DumpStatement> properties = new ArrayList<>();
    private String owner = "";
    private Optional<ExportedRoles> exportedRoles = Optional.empty();

    void setOwner(String role) {
        owner = role;
    }

    Optional<String> owner() {
        return Optional.of(owner).filter(name -> !name.isEmpty());
    }

    Optional<ExportedRoles> exportedRoles() {
        return exportedRoles;
    }

    /** @param statement ALTER DATABASE d SET name TO …, or ALTER ROLE r IN DATABASE d SET name TO … */
    void addSetting(DumpStatement statement) {
        boolean ofRole = statement.startsWith("ALTER ROLE");
        int index = ofRole ? 7 : 4;
        StringBuilder name = new StringBuilder(statement.value(index++));
        for (; statement.has(index, "."); index += 2) {
            name.append('.').append(statement.value(index + 1));
        }
        boolean path = name.toString().equalsIgnoreCase("search_path");
        List<String> parts = new ArrayList<>();
        for (int i = index + 1; i < statement.tokens().size(); i++) {
            parts.add(
                    statement.has(i, ",") ? ", " : path ? Quoting.identifier(statement.value(i)) : statement.value(i));
        }
        settings.add(new Setting(
                ofRole ? Optional.of(statement.value(2)) : Optional.empty(), name.toString(), String.join("", parts)));
    }

    void addProperty(DumpStatement statement) throws IOException {
        properties.add(statement);
        if (statement.startsWith("COMMENT")) {
            exportedRoles = ExportedRoles.in(statement.value(5));
        }
    }

    /** A provider's internal roles have settings that would not suit the application. */
    SourceSettings settings(Roles roles) {
        return new SourceSettings(settings.stream()
                .filter(setting -> setting.role()
                        .map(role -> roles.isKept(role) || role.equals(owner))
                        .orElse(true))
                .toList());
    }

    /** Returns the lc_monetary under which the dump was made, if the dump tells. */
    Optional<String> moneyLocale() {
        return settings.stream()
                .filter(setting -> setting.name().equals("lc_monetary")
                        && setting.role().orElse(owner).equals(owner))
                .map(Setting::value)
                .reduce((first, last) -> last);
    }

    /** Call it when the roles are mapped. */
    void applyProperties(TransferTarget target, Connection connection, Roles roles) throws SQLException {
        String database = Quoting.identifier(target.endpoint().database());
        // The owner of any other source is an administrator, whose place the tenant's user takes.
        if (exportedRoles.isPresent() && owner().filter(roles::isKept).isPresent()) {
            SmallQueries.execute(connection, "ALTER DATABASE " + database + " OWNER TO " + Quoting.identifier(owner));
        }
        for (DumpStatement property : properties) {
            if (property.startsWith("COMMENT") && exportedRoles.isPresent()) {
                String comment = ExportedRoles.without(property.value(5));
                SmallQueries.execute(connection, "COMMENT ON DATABASE " + database + " IS " + Quoting.literal(comment));
            } else if (NamedRoles.in(property).stream().allMatch(roles::isKept)) {
                // The owner has every privilege on its database, and must keep them.
                int name = StatementTreatment.databaseName(property);
                SmallQueries.execute(connection, property.replace(name, name, database));
            }
        }
    }
}
