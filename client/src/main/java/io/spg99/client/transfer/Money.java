package io.spg99.client.transfer;

import static io.spg99.client.transfer.ImportFinding.Severity.BLOCKER;
import static io.spg99.client.transfer.ImportFinding.Severity.WARNING;

import io.spg99.client.postgres.Endpoint;
import java.util.Collection;
import java.util.List;

/**
 * How a source writes values of the type money. Such a value is a number of cents, or of whole units where the locale
 * has none. Its text means another value under another lc_monetary, so a dump is made and loaded under the locale C.
 *
 * @param isWrittenAsInC whether the source's text is that of C, as it is under en_US
 * @param hasCents whether it has two decimal places, as C has
 */
public record Money(String locale, boolean isWrittenAsInC, boolean hasCents) {

    public static final Money IN_C = new Money("C", true, true);

    private static final String ADVICE =
            "Install the locale on the platform's machines, or change these columns to numeric at the source.";

    /** Returns the endpoint through which a dump is made or loaded. A pooler may refuse options that are not needed. */
    public Endpoint forDump(Endpoint endpoint) {
        return isWrittenAsInC
                ? endpoint
                : endpoint.with(
                        "options", (endpoint.parameters().getOrDefault("options", "") + " -c lc_monetary=C").strip());
    }

    /** @param followed a subscription gets the source's own text, whatever its connection string says */
    public List<ImportFinding> findings(Collection<String> columns, TargetFacts target, boolean followed) {
        if (isWrittenAsInC || target.hasLocale(locale)) {
            return List.of();
        }
        String lacks = target.isKnown() ? "The platform lacks the locale " : "Unless the platform has the locale ";
        if (hasCents && !followed) {
            String message = lacks + locale + (target.isKnown() ? ", so" : ", the import stops, because")
                    + " these money columns keep their values, but are written and read like $1,234.50";
            return target.isKnown()
                    ? ImportFinding.about(columns, Difference.FORMATS, "setting", message, ADVICE)
                    : ImportFinding.about(columns, WARNING, "setting", message, ADVICE);
        }
        return ImportFinding.about(
                columns,
                target.isKnown() ? BLOCKER : WARNING,
                "setting",
                lacks + locale + (target.isKnown() ? ", so" : ", the import stops, because")
                        + " these money columns would get other values",
                ADVICE);
    }
}
