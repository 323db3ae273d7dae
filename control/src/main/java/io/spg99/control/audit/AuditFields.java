package io.spg99.control.audit;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.catalog.access.SqlAccess;
import io.spg99.catalog.record.AuditEntry.Field;
import io.spg99.control.rule.BranchSource;
import io.spg99.settings.DatabaseSetting;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Decides which values of a request reach the audit log. A value is left out unless the request was accepted and its
 * field is a setting of a database or is listed here, so any other new field is safe by default.
 */
final class AuditFields {

    /** The fields and query parameters whose accepted values are never secret. */
    private static final Set<String> SHOWN = Set.copyOf(DatabaseSetting.fieldsAnd("""
            allow_connections as at cascade check command count database expires_at expires_in force from.at from.database
            gateway_host grant group host id if_exists initial_scale is_template key_lifetime new_name owner
            permissions plan postgres_build postgres_version profile provider purge roles safekeeper_group schema scope
            status step table""".split("\\s+")));

    /** An entry has its own fields for these values. */
    private static final Set<String> ELSEWHERE = Set.of("name", "tenant");

    private static final Pattern INNER_NAME = Pattern.compile("[a-z_]{1,30}");

    /** An API key or a URL's password that someone has pasted into a name. */
    private static final Pattern SECRET = Pattern.compile("spg99_[\\w-]{43}|(?<=://)\\S*(?=@)");

    /** PostgreSQL cannot store some of these characters, and a terminal would interpret others. */
    private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\p{Cs}]");

    private static final int LONGEST = 500;

    private AuditFields() {}

    /** @param given an object whose names are all declared by the route */
    static List<Field> of(JsonNode given, boolean accepted) {
        List<Field> fields = new ArrayList<>();
        given.properties().forEach(field -> {
            String name = field.getKey();
            if (accepted && name.equals(BranchSource.NAME) && field.getValue().isObject()) {
                field.getValue().properties().stream()
                        .filter(inner -> INNER_NAME.matcher(inner.getKey()).matches())
                        .forEach(inner -> fields.add(accepted(name + "." + inner.getKey(), inner.getValue())));
            } else if (!ELSEWHERE.contains(name)) {
                fields.add(accepted ? accepted(name, field.getValue()) : new Field(name, Optional.empty()));
            }
        });
        return fields;
    }

    private static Field accepted(String name, JsonNode value) {
        if ((name.equals("claims") || name.equals(DatabaseSetting.LABELS.field())) && value.isObject()) {
            return new Field(name, Optional.of(clean(value.toString())));
        }
        if (value.isObject() || !(value.isBoolean() || SHOWN.contains(name) || isSqlAccess(name, value))) {
            return new Field(name, Optional.empty());
        }
        String text = value.isArray()
                ? value.valueStream().map(JsonNode::asText).collect(Collectors.joining(", "))
                : value.asText();
        return new Field(name, Optional.of(clean(text)));
    }

    /** A required script is also in a field named {@code sql}, and can contain secrets. */
    private static boolean isSqlAccess(String name, JsonNode value) {
        return name.equals("sql") && SqlAccess.parse(value.asText()).isPresent();
    }

    /** Makes a user's text fit for an entry. */
    static String clean(String text) {
        // The text is cut only after the masking, which would miss a secret that is cut off. But a very long text is
        // shortened first, because it is slow to search.
        String masked = SECRET.matcher(text.substring(0, Math.min(text.length(), 4 * LONGEST)))
                .replaceAll("***");
        String cut = masked.length() > LONGEST ? masked.substring(0, LONGEST) + "…" : masked;
        return UNPRINTABLE.matcher(cut).replaceAll("?");
    }
}
