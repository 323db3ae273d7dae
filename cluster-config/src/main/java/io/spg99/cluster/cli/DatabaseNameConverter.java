package io.spg99.cluster.cli;

import ch.qos.logback.classic.pattern.ClassicConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import io.spg99.storage.postgres.LogNames;
import java.util.Optional;

/** Writes {@code tenant/name} and a space before a log message that is about a database. See logback.xml. */
public final class DatabaseNameConverter extends ClassicConverter {

    @Override
    public String convert(ILoggingEvent event) {
        return Optional.ofNullable(event.getMDCPropertyMap().get("database"))
                .flatMap(LogNames::of)
                .or(() -> Optional.ofNullable(event.getFormattedMessage()).flatMap(LogNames::in))
                .map(name -> name + " ")
                .orElse("");
    }
}
