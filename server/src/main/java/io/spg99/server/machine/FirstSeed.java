package io.spg99.server.machine;

import io.spg99.base.input.UserError;
import io.spg99.server.member.MemberProbe;

/** Keeps a first seed with an empty data directory from creating a second platform beside an existing one. */
final class FirstSeed {

    private FirstSeed() {}

    /**
     * No other seed can start before it has joined, so one that listens belongs to a platform. Blocks.
     *
     * @throws UserError if another seed listens
     */
    static void requireNoPlatform(NodeFile file) {
        file.otherSeeds().stream().filter(MemberProbe::is).findFirst().ifPresent(seed -> {
            throw new UserError(("this node has no keys, and would create a new platform although the seed %s already"
                            + " runs: create a token there with 'spg99 token create', and give it to 'spg99 join' here")
                    .formatted(seed));
        });
    }
}
