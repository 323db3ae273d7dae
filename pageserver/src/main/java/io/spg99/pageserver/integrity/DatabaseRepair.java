package io.spg99.pageserver.integrity;

import io.spg99.snapshot.DamageMarks;
import io.spg99.storage.integrity.Damage;
import io.spg99.storage.integrity.StoredTimeline;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One repair of a database: it applies the remedies in rounds, and lets the next verification judge them. Blocks. */
final class DatabaseRepair {

    /** One remedy can make the next possible, as that of a run table does for a layer. */
    private static final int MOST_ROUNDS = 8;

    private final DatabaseVerifier verifier;
    private final RepairTools tools;
    private final List<StoredTimeline> timelines;

    /** The damage of each object as it was first found, with the result of the last remedy. */
    private final Map<String, Damage> tried = new LinkedHashMap<>();

    /** What was done for each object instead of rebuilding it. */
    private final Map<String, String> renewals = new HashMap<>();

    private List<RepairableDamage> findings = List.of();

    record Result(List<Damage> left, List<Damage> repaired) {}

    DatabaseRepair(DatabaseVerifier verifier, RepairTools tools, List<StoredTimeline> timelines) {
        this.verifier = verifier;
        this.tools = tools;
        this.timelines = timelines;
    }

    Result run() throws IOException {
        verify();
        boolean progress = true;
        for (int round = 0; round < MOST_ROUNDS && progress && !findings.isEmpty(); round++) {
            progress = applyRemedies();
        }
        if (lacksBlocks()) {
            renewSnapshots();
        }
        for (RepairableDamage.Remedy improvement : verifier.improvements()) {
            attempt(improvement);
        }
        Map<String, String> moments = lacksBlocks() ? DamagedMoments.of(tools.bucket(), timelines) : Map.of();
        Set<String> left = damagedObjects();
        return new Result(
                findings.stream()
                        .map(finding -> described(finding.damage(), moments))
                        .toList(),
                tried.values().stream()
                        .filter(damage -> !left.contains(damage.object()))
                        .map(damage -> described(damage, Map.of()))
                        .toList());
    }

    /** The marks come before any remedy, so that a seal never takes a layer that was rebuilt in part for intact. */
    private void verify() throws IOException {
        findings = verifier.find();
        for (RepairableDamage finding : findings) {
            if (finding.damage().concernsBlocks()) {
                DamageMarks.put(tools.bucket(), finding.damage().object());
            }
        }
    }

    private Set<String> damagedObjects() {
        return findings.stream().map(finding -> finding.damage().object()).collect(Collectors.toSet());
    }

    private boolean lacksBlocks() {
        return findings.stream().anyMatch(finding -> finding.damage().concernsBlocks());
    }

    /** Returns false if another round would change nothing. */
    private boolean applyRemedies() throws IOException {
        Set<String> before = damagedObjects();
        int stored = tools.stored().size();
        tools.replays().forget();
        for (RepairableDamage finding : findings) {
            String key = finding.damage().object();
            tried.put(key, tried.getOrDefault(key, finding.damage()).withRemedy(attempt(finding.remedy())));
        }
        verify();
        return tools.stored().size() > stored || !damagedObjects().equals(before);
    }

    /** One object that cannot be repaired must not prevent the repair of the others. */
    private String attempt(RepairableDamage.Remedy remedy) throws InterruptedIOException {
        try {
            return remedy.apply(tools);
        } catch (InterruptedIOException e) {
            throw e;
        } catch (IOException e) {
            return "not rebuilt: " + e.getMessage();
        }
    }

    private void renewSnapshots() throws IOException {
        for (StoredTimeline timeline : timelines) {
            renewals.putAll(new SnapshotRenewal(tools, timeline).run());
        }
        if (!renewals.isEmpty()) {
            verify();
        }
    }

    private Damage described(Damage damage, Map<String, String> moments) {
        String key = damage.object();
        String outcome = Stream.of(renewals, moments)
                .filter(texts -> texts.containsKey(key))
                .map(texts -> "; " + texts.get(key))
                .collect(Collectors.joining());
        String remedy = tried.containsKey(key) ? tried.get(key).remedy() : "not tried: repair the database again";
        return damage.withRemedy(remedy + outcome);
    }
}
