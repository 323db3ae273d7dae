package io.spg99.benchmarks.measure;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the pauses of another JVM's garbage collector from its log. */
public final class CollectorLog {

    /** ZGC logs its pauses with the tag "phases", and the other collectors without it. */
    private static final Pattern PAUSE = Pattern.compile("Pause .* ([0-9]+[.,][0-9]+)ms$");

    private final Path file;
    private int linesRead;

    public CollectorLog(Path file) {
        this.file = file;
    }

    /** Returns the option that makes a JVM write this log. */
    public String option() {
        return "-Xlog:gc,gc+phases:file=" + file + "::filecount=0";
    }

    /** Returns the milliseconds of the pauses since the previous call. */
    public double[] takePauses() throws IOException {
        List<String> lines = Files.readAllLines(file);
        List<String> added = lines.subList(linesRead, lines.size());
        linesRead = lines.size();
        return added.stream()
                .map(PAUSE::matcher)
                .filter(Matcher::find)
                .mapToDouble(pause -> Double.parseDouble(pause.group(1).replace(',', '.')))
                .toArray();
    }
}
