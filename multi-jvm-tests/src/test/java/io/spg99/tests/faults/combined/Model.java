package io.spg99.tests.faults.combined;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** What one database must be like. The steps change it, and the {@link Rules} compare the platform with it. */
final class Model {

    /** @param at a time, an LSN or the name of a restore point */
    record Moment(String at, ModelContents contents) {}

    /** The changes of the main table since the slot was created, and how many of them the consumer has read. */
    static final class Slot {
        final String name;
        final List<String> changes = new ArrayList<>();
        int read;

        Slot(String name) {
            this.name = name;
        }
    }

    final String name;
    final Optional<Model> parent;

    /** The owner's password, which is the branch's own in a branch. */
    final String password;

    ModelContents contents;
    final List<Moment> history = new ArrayList<>();

    /** The moments before a required script, to which nothing may return. */
    final List<Moment> unmaskedHistory = new ArrayList<>();

    final Set<String> maskedValues = new HashSet<>();

    /** A reset runs {@link ModelContents#MASK_SCRIPT}. */
    boolean isMasked;

    /** The password of {@link RoleSteps#SHARED}, which is no part of the history. Only the first database has it. */
    Optional<String> sharedPassword = Optional.empty();

    Optional<Slot> slot = Optional.empty();
    String size = "L1";
    int group;
    int replicas;
    boolean preloads;

    /** The storage limit is below the database's size. */
    boolean isFull;

    boolean isAsleep;

    /** It is empty while the setting jobs is on. */
    Optional<Instant> jobsOffSince = Optional.empty();

    int stepsWithJob;

    Model(String name, Optional<Model> parent, String password, ModelContents contents) {
        this.name = name;
        this.parent = parent;
        this.password = password;
        this.contents = contents;
    }

    boolean runsJob() {
        return contents.hasJob && jobsOffSince.isEmpty();
    }

    /** Takes the contents of a parent, as a new branch and a reset do. */
    void copyFrom(ModelContents source) {
        contents = isMasked ? source.masked() : source.copy();
        if (isMasked) {
            maskedValues.addAll(source.privateValues());
        }
    }
}
