package io.spg99.pageserver.integrity;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.retention.Pins;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;

/** Loses and damages objects. It prefers layers and run tables, and those that it has harmed in another bucket. */
final class RandomDamage {

    private final Random random;
    private final boolean encrypted;
    private final Set<String> harmed = new HashSet<>();

    /** @param encrypted objects are also exchanged and reordered, which only encryption always detects */
    RandomDamage(Random random, boolean encrypted) {
        this.encrypted = encrypted;
        this.random = random;
    }

    /** Returns what it has done. */
    String harm(Path bucket, TimelineId timeline) throws IOException {
        ObjectStore objects = LocalObjectStore.forReading(bucket);
        List<String> all = new ArrayList<>(objects.list("timelines/" + timeline + "/"));
        all.addAll(objects.list(Pins.links(timeline)));
        // Timers of the computes write these, so a seed would not repeat a choice among them.
        all.removeIf(key -> key.contains("/held/") || key.contains("/hot/"));
        List<String> layers = below(all, "/layers/");
        List<String> again = layers.stream().filter(harmed::contains).toList();
        Set<String> chosen = new TreeSet<>();
        switch (random.nextInt(9)) {
            case 0, 1 -> chosen.addAll(some(all, 1 + random.nextInt(3)));
            case 2 -> {
                for (String manifest : some(below(all, "/snapshots/"), 1)) {
                    chosen.add(manifest);
                    chosen.addAll(some(
                            below(all, "/snapshot-copies" + manifest.substring(manifest.lastIndexOf('/'))),
                            random.nextInt(3)));
                }
            }
            case 3, 4 ->
                chosen.addAll(layers.subList(Math.max(0, layers.size() - 1 - random.nextInt(8)), layers.size()));
            case 5 -> chosen.addAll(some(layers, 2));
            case 6 -> chosen.addAll(some(below(all, random.nextBoolean() ? "/lineage/" : ".history"), 2));
            default -> chosen.addAll(some(again.isEmpty() ? layers : again, 2));
        }
        harmed.addAll(chosen);
        List<String> done = new ArrayList<>();
        for (String key : chosen) {
            Path file = bucket.resolve(key);
            done.add((encrypted && random.nextInt(3) == 0
                            ? forge(file, bucket.resolve(some(all, 1).getFirst()))
                            : harm(file))
                    + " " + key.replace("timelines/" + timeline, ""));
        }
        // Without the summaries, a repair cannot repeat the steps that made the layers.
        if (random.nextInt(3) == 0) {
            for (String key : below(all, "/summaries/")) {
                Files.deleteIfExists(bucket.resolve(key));
            }
            done.add("lost the summaries");
        }
        return String.join(", ", done);
    }

    private static List<String> below(List<String> keys, String directory) {
        return keys.stream().filter(key -> key.contains(directory)).toList();
    }

    private List<String> some(List<String> keys, int count) {
        return random.doubles(count)
                .boxed()
                .flatMap(share ->
                        keys.stream().skip((long) (share * keys.size())).limit(1))
                .toList();
    }

    private String forge(Path file, Path other) throws IOException {
        if (random.nextBoolean() && Forgery.REORDERED.isPossible(file)) {
            Forgery.REORDERED.apply(file, other);
            return "reordered";
        }
        if (Files.exists(other) && !other.equals(file)) {
            Forgery.SWAPPED.apply(file, other);
            return "swapped";
        }
        Forgery.CUT.apply(file, other);
        return "cut at a segment";
    }

    private String harm(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        int how = random.nextInt(5);
        int offset = (int) (random.nextDouble() * bytes.length);
        if (how < 2 || bytes.length == 0) {
            Files.delete(file);
            return "lost";
        }
        bytes[offset] ^= 0x10;
        // One damaged byte before a lost index is the hardest to notice.
        Files.write(file, how == 2 ? Arrays.copyOf(bytes, (offset + bytes.length) / 2) : bytes);
        return how == 2 ? "truncated" : "flipped";
    }
}
