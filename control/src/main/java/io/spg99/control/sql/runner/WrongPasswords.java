package io.spg99.control.sql.runner;

import io.spg99.base.share.Shares;
import io.spg99.base.text.Digests;
import io.spg99.pgwire.BackendMessage.Report;
import java.util.LinkedHashMap;
import java.util.Optional;

/**
 * The passwords that the Gateway has lately refused. It delays each check after that, so a forgotten client that goes
 * on sending one would fill all places for requests or WebSockets. Each such password therefore gets only a few. Any
 * thread may call this class.
 *
 * <p>Reserving places for right passwords would not work, because a guesser would see at once which of its requests
 * gets one.
 */
final class WrongPasswords {

    private static final String WRONG_PASSWORD = "28P01";

    /** A wrong password gets a tenth of the places. */
    private static final int PARTS = 10;

    /** A password that is forgotten for newer ones is known again after its next check. */
    private static final int MOST_REMEMBERED = 1_000;

    /** The key is the digest of the login. The entry that was unused for longest comes first. */
    private final LinkedHashMap<String, Shares> refused = new LinkedHashMap<>(16, 0.75f, true);

    private final int placesOfEach;

    /** @param places the limit that clients with wrong passwords must not fill */
    WrongPasswords(int places) {
        placesOfEach = Math.ceilDiv(places, PARTS);
    }

    /** One client's use of a password, until it is closed. */
    final class Attempt implements AutoCloseable {
        private final String digest;
        private final Optional<Shares.Place> place;

        private Attempt(String digest, Optional<Shares.Place> place) {
            this.digest = digest;
            this.place = place;
        }

        /** Learns from the login whether the password is right. */
        void observe(ClientLogin.Step step) {
            if (step == ClientLogin.Bare.LOGGED_IN) {
                forget(digest);
            } else if (step instanceof ClientLogin.Refused(Report why)
                    && why.field('C').equals(WRONG_PASSWORD)) {
                remember(digest);
            }
        }

        @Override
        public void close() {
            place.ifPresent(Shares.Place::close);
        }
    }

    /** Returns empty if the password was refused at its last check, and all its places are taken. */
    synchronized Optional<Attempt> attempt(SqlLogin login) {
        String digest = digest(login);
        Shares places = refused.get(digest);
        return places == null
                ? Optional.of(new Attempt(digest, Optional.empty()))
                : places.takeOne(new Shares.Holder("", "")).map(place -> new Attempt(digest, Optional.of(place)));
    }

    private synchronized void remember(String digest) {
        refused.computeIfAbsent(digest, first -> new Shares(placesOfEach, 0));
        if (refused.size() > MOST_REMEMBERED) {
            refused.pollFirstEntry();
        }
    }

    private synchronized void forget(String digest) {
        refused.remove(digest);
    }

    /** The database counts, because a branch's password is right only there. */
    private static String digest(SqlLogin login) {
        String text = String.join("\0", login.user(), login.database(), login.password());
        return Digests.sha256Hex(text);
    }
}
