package io.spg99.client.mcp;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A database that the agent has named. Both parts are safe to use in a path. */
record NamedDatabase(String tenant, String name) {

    static final ToolParameter PARAMETER = ToolParameter.text(
                    "database", "TENANT/DATABASE, as list_databases shows it.")
            .required();

    private static final Pattern FORM = Pattern.compile("([\\w$-]+)/([\\w$-]+)");

    static NamedDatabase in(JsonNode arguments) {
        return parse(arguments.path(PARAMETER.name()).asText());
    }

    static NamedDatabase parse(String text) {
        Matcher parts = FORM.matcher(text.strip());
        if (!parts.matches()) {
            throw new ToolFailure(
                    "'%s' is not a database name: write TENANT/DATABASE, as list_databases shows them".formatted(text));
        }
        return new NamedDatabase(parts.group(1), parts.group(2));
    }

    /** Returns another database of the same tenant, whose name may be given with or without the tenant. */
    NamedDatabase sibling(String text) {
        NamedDatabase other = parse(text.contains("/") ? text : tenant + "/" + text);
        if (!other.tenant.equals(tenant)) {
            throw new ToolFailure("%s must belong to the same tenant as %s".formatted(other, this));
        }
        return other;
    }

    String listPath() {
        return "/v2/tenants/" + tenant + "/dbs";
    }

    String path() {
        return listPath() + "/" + name;
    }

    @Override
    public String toString() {
        return tenant + "/" + name;
    }
}
