package io.spg99.control.openapi;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.control.setting.AddressesField;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.settings.ByteLimit;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.Labels;
import io.spg99.settings.LibraryNames;
import io.spg99.settings.Rule;
import io.spg99.settings.ValueType;
import java.util.List;

/** Adds the declared settings to the schemas of {@code openapi.json}. */
final class SettingSchemas {

    private SettingSchemas() {}

    static void addTo(JsonNode document) {
        for (String name : List.of("Database", "CreateDatabase", "ChangeDatabase", "AdoptTimeline")) {
            ObjectNode properties = document.withObject("/components/schemas/" + name + "/properties");
            boolean request = !name.equals("Database");
            for (DatabaseSetting setting : DatabaseSetting.ALL) {
                ObjectNode schema = schema(setting.type(), request);
                boolean nullable = setting.type().json(setting.defaultValue()).isEmpty();
                String description = setting.description() + (request ? rules(setting) : "");
                properties.set(setting.field(), (nullable ? orNull(schema) : schema).put("description", description));
            }
        }
    }

    private static ObjectNode schema(ValueType type, boolean request) {
        ObjectNode schema = ApiJson.MAPPER.createObjectNode();
        if (type.equals(ValueType.Choice.PROFILE)) {
            return schema.put("$ref", "#/components/schemas/Profile");
        }
        schema.put("type", "string");
        return switch (type) {
            case ValueType.Flag flag -> schema.put("type", "boolean");
            case ValueType.Choice choice -> schema.set("enum", ApiJson.MAPPER.valueToTree(choice.words()));
            case ValueType.Count count ->
                schema.put("type", "integer").put("minimum", 0).put("maximum", count.most());
            case ValueType.Addresses addresses -> {
                schema.putObject("items").put("type", "string");
                yield schema.put("type", "array").put("maxItems", AddressesField.MAX_RANGES);
            }
            case LibraryNames names -> {
                schema.putObject("items").put("type", "string");
                yield schema.put("type", "array");
            }
            case Labels.Type labels -> {
                ObjectNode value = schema.putObject("additionalProperties").put("type", "string");
                yield request
                        ? schema.put("type", "object").set("additionalProperties", orNull(value))
                        : schema.put("type", "object").put("maxProperties", Labels.MOST);
            }
            case ByteLimit limit ->
                request ? schema : schema.put("type", "integer").put("format", "int64");
            case ValueType.Expiry expiry -> request ? schema : schema.put("format", "date-time");
            default -> schema;
        };
    }

    private static ObjectNode orNull(ObjectNode schema) {
        return schema.set("type", schema.arrayNode().add(schema.get("type")).add("null"));
    }

    /** The default is only in this text, because a generated client sends a schema's default with every change. */
    private static String rules(DatabaseSetting setting) {
        StringBuilder text = new StringBuilder();
        if (setting.type() instanceof Labels.Type) {
            text.append(" An object changes only the labels that it names, and null as a value removes one.")
                    .append(" A string such as \"plan=pro,ring=canary\" replaces all. Names and values match ")
                    .append(Labels.WORD + ", and a database has at most " + Labels.MOST + " labels.");
        } else if (!(setting.type() instanceof ValueType.Flag)) {
            text.append(" It can be ").append(setting.type().rule()).append('.');
        }
        String value = setting.defaultValue();
        text.append(" The string \"default\" resets it")
                .append(value.equals(DatabaseSetting.DERIVED) ? "." : ", normally to " + value + ".");
        setting.type().nullValue().ifPresent(none -> text.append(" null means " + none + "."));
        setting.rules().forEach(rule -> text.append(sentence(rule)));
        return text.toString();
    }

    private static String sentence(Rule rule) {
        return switch (rule) {
            case Rule.Trait.INHERITED -> " A branch inherits it.";
            case Rule.Trait.FOR_BRANCH_KEYS -> " A branch key may set it.";
            case Rule.Trait.TENANTS_ONLY_LOWER -> " A key of one tenant can only lower it.";
            case Rule.Trait.FIXED -> " A request that would change it is refused, also for a new branch.";
            case Rule.Trait.GUARDED_WHEN_ON -> " Creating a database with true counts as a change.";
            case Rule.Guard guard -> " A change that %s needs %s.".formatted(guard.effect(), guard.permission());
            case Rule.WidensAccess widens -> sentence(widens.guard());
            case Rule.OldestFormat format -> " It is refused while a node is too old for it.";
        };
    }
}
