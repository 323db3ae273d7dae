package io.spg99.tests.faults.soak;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** The samples of a run of wakes. It compares each measure's last third with its middle third. */
final class GrowthTable {

    /** The Safekeepers' files, lineages and the journal rise and fall again within this many wakes. */
    private static final int LONGEST_CYCLE = 500;

    enum Course {
        /** Work in progress only adds to a sample, so the lowest ones are compared. */
        STEADY,
        /** The highest samples are compared, if each third has a whole cycle. */
        CYCLIC,
        /** It grows up to a limit that no run reaches, so it is only printed. */
        LIMITED
    }

    private record Row(Course course, long noise, NavigableMap<Integer, Long> byWakes) {}

    private final Map<String, Row> rows = new TreeMap<>();
    private final List<Integer> columns = new ArrayList<>();

    void beginSample(int wakes) {
        columns.add(wakes);
    }

    /** @param noise the growth that still counts as level */
    void add(String measure, long value, Course course, long noise) {
        rows.computeIfAbsent(measure, name -> new Row(course, noise, new TreeMap<>()))
                .byWakes()
                .put(columns.getLast(), value);
    }

    private boolean isChecked(Row row) {
        return switch (row.course()) {
            case STEADY -> true;
            case CYCLIC -> columns.getLast() / 3 >= LONGEST_CYCLE;
            case LIMITED -> false;
        };
    }

    /** Describes the measures that are not level. One without a sample in a third counts as zero there. */
    List<String> growing() {
        List<String> growing = new ArrayList<>();
        rows.forEach((name, row) -> {
            long middle = level(row, 2);
            long last = level(row, 3);
            if (isChecked(row) && last > middle + row.noise()) {
                growing.add("%s grew from %d to %d".formatted(name, middle, last));
            }
        });
        return growing;
    }

    private long level(Row row, int third) {
        int wakes = columns.getLast();
        return row.byWakes().subMap(wakes * (third - 1) / 3, false, wakes * third / 3, true).values().stream()
                .reduce(row.course() == Course.CYCLIC ? Math::max : Math::min)
                .orElse(0L);
    }

    String format() {
        StringBuilder text = new StringBuilder("%-76s".formatted("wakes (* is not checked in a run of this length)"));
        columns.forEach(wakes -> text.append("%7d".formatted(wakes)));
        rows.forEach((name, row) -> {
            text.append("\n%-76s".formatted(name + (isChecked(row) ? "" : " *")));
            columns.forEach(wakes -> text.append("%7d".formatted(row.byWakes().getOrDefault(wakes, 0L))));
        });
        return text.toString();
    }
}
