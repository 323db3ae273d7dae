package io.spg99.compute.balance;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.compute.balance.Balance.Move;
import io.spg99.compute.balance.Balance.Node;
import io.spg99.compute.balance.Balance.Report;
import io.spg99.compute.capacity.MovableWriter;
import io.spg99.compute.cpu.CpuLoad;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Single decisions, on nodes with four CPUs and room for 1,000 bytes. */
class BalanceTest {

    private static final Move MOVE = new Move("db", "source", "target");

    private static MovableWriter writer(String id, double cpus, long bytes) {
        return new MovableWriter(id, Optional.empty(), cpus, bytes);
    }

    private static Node source(double wanted, MovableWriter... writers) {
        double ofDatabases = Stream.of(writers).mapToDouble(MovableWriter::cpus).sum();
        CpuLoad cpu = new CpuLoad(4, wanted, ofDatabases, writers.length > 1 ? writers[1].cpus() : 0, true);
        return new Node("source", 1000, Set.of(), new Report(cpu, true, List.of(writers), Optional.empty()));
    }

    private static Node target(String name, double cpus, double wanted) {
        CpuLoad cpu = new CpuLoad(cpus, wanted, wanted, 0, false);
        return new Node(name, 1000, Set.of(), new Report(cpu, true, List.of(), Optional.empty()));
    }

    private static Node naming(Node node, Move move) {
        Report report = node.report();
        return new Node(
                node.name(), 1000, Set.of(), new Report(report.cpu(), true, report.candidates(), Optional.of(move)));
    }

    private static String taken(Node target, Node... others) {
        return Balance.decide(target, List.of(others)).map(Move::databaseId).orElse("none");
    }

    @Test
    void theMoveThatHelpsMostIsChosen_andAmongSimilarOnesThatWithTheLeastMemory() {
        Node source = source(4, writer("large", 1.9, 900), writer("lean", 1.7, 200), writer("light", 0.4, 50));

        assertEquals("lean", taken(target("target", 4, 0), source));
        assertEquals("light", taken(target("target", 4, 2.4), source));
        assertEquals("none", taken(target("target", 4, 3), source));
    }

    @Test
    void aTargetNeedsTheMemoryAndTheBuild() {
        MovableWriter ofBuild = new MovableWriter("other build", Optional.of("17-icu"), 2, 100);

        assertEquals("none", taken(target("target", 4, 0), source(4, writer("large", 2, 1001), ofBuild)));
        assertEquals(List.of(), Balance.candidates(List.of(ofBuild), Set.of("bundled")));
    }

    @Test
    void aDatabaseThatIsAloneMovesOnlyToALargerNode_evenIfMuchOfItsWorkIsNotThatOfItsSessions() {
        Node source = source(4, writer("alone", 2, 100));

        assertEquals("none", taken(target("target", 4, 0), source));
        assertEquals("alone", taken(target("target", 8, 0), source));
    }

    @Test
    void onlyOneTargetInvitesASource_andTheSourceWaitsForThat() {
        Node source = source(4, writer("db", 2, 100), writer("other", 2, 200));
        Node target = target("target", 4, 0);
        Node fuller = target("fuller", 4, 0.1);

        assertEquals("none", taken(fuller, source, target));
        assertEquals("none", taken(source, target, fuller));
        assertEquals(Optional.of(MOVE), Balance.decide(target, List.of(source, fuller)));
        assertEquals("none", taken(fuller, source, naming(target, MOVE)));
        assertEquals(Optional.of(MOVE), Balance.decide(source, List.of(naming(target, MOVE), fuller)));
    }

    @Test
    void aMoveEndsWhenTheOtherNodeIsGoneOrNoLongerNamesIt() {
        Node source = naming(source(4), MOVE);
        Node target = target("target", 4, 0);

        assertEquals("db", taken(source, naming(target, MOVE)));
        assertEquals("none", taken(source, target));
        assertEquals("none", taken(source));
        assertEquals("db", taken(naming(target, MOVE), source));
        assertEquals("none", taken(naming(target, MOVE), naming(source, new Move("db", "source", "third"))));
    }

    @Test
    void aNodeNamesFewCandidates_ofDifferentLoads() {
        List<MovableWriter> writers = IntStream.range(1, 5000)
                .mapToObj(number -> writer("db" + number, number / 100.0, number))
                .toList();

        assertEquals(
                List.of(32.0, 16.0, 8.0, 4.0, 2.0, 1.0, 0.5, 0.25),
                Balance.candidates(writers, Set.of()).stream()
                        .map(MovableWriter::cpus)
                        .toList());
    }
}
