package io.spg99.server.cli;

import ch.qos.logback.classic.pattern.ClassicConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import io.spg99.postgres.LogNames;
import java.util.Map;
import java.util.Optional;

/** Writes {@code tenant/name} and a space before a log message that is about a database. See logback.xml. */
public final class DatabaseNameConverter extends ClassicConverter {

    @Override
    public String convert(ILoggingEvent event) {
        Map<String, String> context = event.getMDCPropertyMap();
        String database = context.get("database");
        if (database != null) {
            return prefix(LogNames.of(database));
        }
        // The lines of a Pageserver's PostgreSQL servers have their timeline only in the context.
        String timeline = context.get("timeline");
        if (timeline != null) {
            return prefix(LogNames.of(timeline)) + "timeline=" + timeline + " ";
        }
        return prefix(Optional.ofNullable(event.getFormattedMessage()).flatMap(LogNames::in));
    }

    private static String prefix(Optional<String> name) {
        return name.map(known -> known + " ").orElse("");
    }
}
