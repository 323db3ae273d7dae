package io.spg99.control.rule;

import io.spg99.base.time.ClusterClock;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.view.RestorePointView;
import io.spg99.postgres.wal.Lsn;
import io.spg99.settings.PointSchedule;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.format.DateTimeParseException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Names the restore point that can be used instead of a moment that was refused. */
record PointAdvice(List<RestorePointView> points) {

    PointAdvice {
        points = points.stream()
                .filter(point -> point.state().equals(RestorePointView.READY))
                .toList();
    }

    /** Returns the day in a name like {@code end-of-2027-01-31}, or the day of a past time. A midnight ends its day. */
    static Optional<LocalDate> dayOf(Moment moment) {
        return moment.time()
                .filter(time -> time.isAfter(Instant.EPOCH) && time.isBefore(ClusterClock.now()))
                .map(time -> LocalDate.ofInstant(time.minusNanos(1), ZoneOffset.UTC))
                .or(() -> moment.point().flatMap(PointAdvice::dayInName));
    }

    private static Optional<LocalDate> dayInName(String name) {
        try {
            return name.startsWith(PointSchedule.END_OF)
                    ? Optional.of(LocalDate.parse(name.substring(PointSchedule.END_OF.length())))
                    : Optional.empty();
        } catch (DateTimeParseException e) {
            return Optional.empty();
        }
    }

    /** Names the point that has the moment, or else the one of its day and the nearest one. */
    Optional<String> near(Moment moment) {
        Optional<String> other = nearest(moment)
                .filter(point -> !has(point, moment) && !standingFor(moment).equals(Optional.of(point)))
                .map(PointAdvice::asNearest);
        return Stream.concat(at(moment).stream(), other.stream()).reduce((first, second) -> first + "; " + second);
    }

    /** Names only the point that has the moment, or that stands for its day. */
    Optional<String> at(Moment moment) {
        return nearest(moment)
                .filter(point -> has(point, moment))
                .map(point -> "use \"%s\", the restore point that has that moment".formatted(point.name()))
                .or(() -> standingFor(moment)
                        .map(point -> "use \"%s\", the restore point that stands for the end of %s in UTC"
                                .formatted(point.name(), dayOf(moment).orElseThrow())));
    }

    private static String asNearest(RestorePointView point) {
        return "the nearest restore point is \"%s\", at %s"
                .formatted(
                        point.name(),
                        point.at().map(Instant::toString).or(point::lsn).orElse("an unknown time"));
    }

    private Optional<RestorePointView> standingFor(Moment moment) {
        return dayOf(moment)
                .flatMap(day -> points.stream()
                        .filter(point -> point.standsFor().stream().anyMatch(periods -> periods.endWith(day)))
                        .findFirst());
    }

    private Optional<RestorePointView> nearest(Moment moment) {
        if (moment.lsn().isPresent()) {
            Lsn lsn = moment.lsn().get();
            return points.stream()
                    .filter(point -> point.lsn().isPresent())
                    .min(Comparator.comparingLong(point ->
                            Math.abs(Lsn.parse(point.lsn().orElseThrow()).value() - lsn.value())));
        }
        return moment.time()
                .or(() -> dayOf(moment)
                        .map(day -> day.atStartOfDay().toInstant(ZoneOffset.UTC).plus(Duration.ofDays(1))))
                .flatMap(time -> points.stream()
                        .filter(point -> point.at().isPresent())
                        .min(Comparator.comparing(point ->
                                Duration.between(point.at().orElseThrow(), time).abs())));
    }

    /** Tables show a point's time without its fraction of a second. */
    private static boolean has(RestorePointView point, Moment moment) {
        return moment.lsn().isPresent()
                ? moment.lsn().equals(point.lsn().map(Lsn::parse))
                : moment.time().isPresent()
                        && moment.time()
                                .map(Instant::getEpochSecond)
                                .equals(point.at().map(Instant::getEpochSecond));
    }
}
