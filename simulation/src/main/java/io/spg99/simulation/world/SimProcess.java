package io.spg99.simulation.world;

/** One run of a program on a machine, from its start until it is killed. */
final class SimProcess {

    private final String name;
    private final String machine;

    /** A writer's generation; 0 for any other process. */
    private final int generation;

    private boolean alive = true;

    SimProcess(String name, String machine) {
        this(name, machine, 0);
    }

    SimProcess(String name, String machine, int generation) {
        this.generation = generation;
        this.name = name;
        this.machine = machine;
    }

    String machine() {
        return machine;
    }

    int generation() {
        return generation;
    }

    boolean isAlive() {
        return alive;
    }

    void die() {
        alive = false;
    }

    @Override
    public String toString() {
        return name;
    }
}
