package io.spg99.postgres;

import io.spg99.base.text.Digests;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.util.zip.CRC32C;

/**
 * PostgreSQL's control file, {@code global/pg_control}, in its layout on 64-bit little-endian machines
 * (catalog/pg_control.h): a struct with a CRC-32C behind it, padded to 8 kB.
 */
public final class PgControl {

    /** MOCK_AUTH_NONCE_LEN. */
    public static final int NONCE_LENGTH = 32;

    private static final int FILE_SIZE = 8192;
    private static final int SYSTEM_IDENTIFIER = 0;
    private static final int VERSION = 8;
    private static final int CATALOG = 12;
    private static final int STATE = 16;
    private static final int TIME = 24;
    private static final int CHECKPOINT = 32;
    private static final int REDO = 40;
    private static final int TIMELINE = 48;
    private static final int PREVIOUS_TIMELINE = 52;
    private static final int NEXT_XID = 64;
    private static final int OLDEST_XID = 84;
    private static final int CHECKPOINT_TIME = 104;
    private static final int CHECKPOINT_LENGTH = 88;
    private static final int MIN_RECOVERY_POINT = 136;
    private static final int MIN_RECOVERY_TIMELINE = 144;

    /**
     * The offset of the fields from wal_level to track_commit_timestamp, which a hot standby compares with its own
     * settings.
     */
    private static final int LIMITS = 172;

    private static final int LIMITS_LENGTH = 32;
    private static final int MAX_WAL_SENDERS = 188;
    private static final int BLOCK_SIZE = 216;
    private static final int BLOCKS_PER_FILE = 220;
    private static final int WAL_BLOCK_SIZE = 224;
    private static final int SEGMENT_SIZE = 228;

    private static final int CHECKPOINT_RECORD = 120;
    private static final int RECORD_HEADER = 24;
    private static final int RECORD_CRC = 20;

    /** XLR_BLOCK_ID_DATA_SHORT. */
    private static final byte SHORT_DATA = (byte) 255;

    /** DB_SHUTDOWNED. */
    private static final int SHUT_DOWN = 1;

    /** DB_SHUTDOWNED_IN_RECOVERY. */
    private static final int SHUT_DOWN_IN_RECOVERY = 2;

    private final ByteBuffer bytes;

    private final PostgresMajor major;

    private PgControl(PostgresMajor major, ByteBuffer bytes) {
        this.major = major;
        this.bytes = bytes;
    }

    /** @throws IOException if it is missing, damaged, or of another version */
    public static PgControl read(Path pgdata) throws IOException {
        Path file = file(pgdata);
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file)).order(ByteOrder.LITTLE_ENDIAN);
        if (bytes.capacity() != FILE_SIZE) {
            throw new IOException("pg_control has the wrong size: file=" + file + " expected=" + FILE_SIZE + " actual="
                    + bytes.capacity());
        }
        int version = bytes.getInt(VERSION);
        int catalog = bytes.getInt(CATALOG);
        PostgresMajor major = PostgresMajor.ALL.stream()
                .filter(known -> known.controlVersion() == version && known.catalogVersion() == catalog)
                .findFirst()
                .orElseThrow(() -> new IOException("pg_control of another PostgreSQL version: file=" + file
                        + " expected=" + PostgresMajor.alternatives() + " actual=" + version + "/" + catalog));
        PgControl control = new PgControl(major, bytes);
        if (bytes.getInt(control.crcOffset()) != control.crc(bytes)) {
            throw new IOException("pg_control is damaged (checksum): file=" + file);
        }
        return control;
    }

    public PostgresMajor major() {
        return major;
    }

    public long systemIdentifier() {
        return bytes.getLong(SYSTEM_IDENTIFIER);
    }

    /** Where the last checkpoint record begins. */
    public Lsn checkpoint() {
        return new Lsn(bytes.getLong(CHECKPOINT));
    }

    /**
     * Returns where the WAL ends after a clean shutdown, which is after the last checkpoint record. That record has 114
     * bytes and is padded to a multiple of 8. If it crosses a page boundary, the next page's header counts too.
     */
    public Lsn shutdownEnd() {
        Lsn begin = checkpoint();
        int inPage = (int) (begin.value() & (WalFiles.PAGE - 1));
        if (inPage + CHECKPOINT_RECORD <= WalFiles.PAGE) {
            return begin.plus(CHECKPOINT_RECORD);
        }
        Lsn nextPage = begin.plus(WalFiles.PAGE - inPage);
        int header = nextPage.offset(segmentSize()) == 0 ? WalFiles.LONG_HEADER : WalFiles.SHORT_HEADER;
        return begin.plus(CHECKPOINT_RECORD + header);
    }

    /** Where redo from that checkpoint begins. */
    public Lsn redo() {
        return new Lsn(bytes.getLong(REDO));
    }

    /** TLI of the last checkpoint. */
    public int timeline() {
        return bytes.getInt(TIMELINE);
    }

    /** The next transaction ID at the last checkpoint, with its epoch. */
    public long nextXid() {
        return bytes.getLong(NEXT_XID);
    }

    /** The oldest transaction ID that any row could have at the last checkpoint. */
    public int oldestXid() {
        return bytes.getInt(OLDEST_XID);
    }

    /** The writer's setting. A hot standby needs at least as many. */
    public int maxWalSenders() {
        return bytes.getInt(MAX_WAL_SENDERS);
    }

    /** Whether PostgreSQL was compiled for blocks of 8 kB and relation files of 1 GB, as snapshots assume. */
    public boolean hasDefaultBlockSizes() {
        return bytes.getInt(BLOCK_SIZE) == 8192
                && bytes.getInt(BLOCKS_PER_FILE) == 131_072
                && bytes.getInt(WAL_BLOCK_SIZE) == WalFiles.PAGE;
    }

    /** WAL segment size in bytes. */
    public int segmentSize() {
        return bytes.getInt(SEGMENT_SIZE);
    }

    /** True if the cluster was shut down cleanly. */
    public boolean isShutDown() {
        return bytes.getInt(STATE) == SHUT_DOWN;
    }

    /** True if a server in recovery was shut down cleanly. */
    public boolean isShutDownInRecovery() {
        return bytes.getInt(STATE) == SHUT_DOWN_IN_RECOVERY;
    }

    /**
     * Returns the control file of the same cluster as if it were new: its shutdown checkpoint is the first record of
     * the segment at {@code start}, on TLI 1. {@link #firstWal} makes that record.
     *
     * @param start  after every LSN in the cluster's pages
     * @param limits gives the settings that a hot standby must at least have
     */
    public PgControl beginningAt(Lsn start, PgControl limits) {
        if (!isShutDown() || start.offset(segmentSize()) != 0 || start.isBefore(shutdownEnd())) {
            throw new IllegalArgumentException("new WAL begins at a segment after a clean shutdown: start=" + start
                    + " shutdownEnd=" + shutdownEnd() + " shutDown=" + isShutDown());
        }
        long checkpoint = start.value() + WalFiles.LONG_HEADER;
        return new PgControl(
                major,
                copyTo(new byte[FILE_SIZE])
                        .putLong(CHECKPOINT, checkpoint)
                        .putLong(REDO, checkpoint)
                        .putInt(TIMELINE, 1)
                        .putInt(PREVIOUS_TIMELINE, 1)
                        .put(LIMITS, limits.bytes, LIMITS, LIMITS_LENGTH));
    }

    /**
     * Returns the WAL from the segment's start to the end of the checkpoint record. Call it only on a result of
     * {@link #beginningAt}.
     */
    public byte[] firstWal(long systemIdentifier) {
        int length = RECORD_HEADER + 2 + CHECKPOINT_LENGTH;
        // The transaction, the previous record, the resource manager and the kind of record are all 0.
        ByteBuffer record = ByteBuffer.allocate(CHECKPOINT_RECORD)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putInt(0, length)
                .put(RECORD_HEADER, SHORT_DATA)
                .put(RECORD_HEADER + 1, (byte) CHECKPOINT_LENGTH)
                .put(RECORD_HEADER + 2, bytes, REDO, CHECKPOINT_LENGTH);
        CRC32C crc = new CRC32C();
        crc.update(record.slice(RECORD_HEADER, length - RECORD_HEADER));
        crc.update(record.slice(0, RECORD_CRC));
        record.putInt(RECORD_CRC, (int) crc.getValue());
        Lsn start = checkpoint().segmentStart(segmentSize());
        return ByteBuffer.allocate(WalFiles.LONG_HEADER + CHECKPOINT_RECORD)
                .put(new WalFiles.SegmentHeader(major.walMagic(), timeline(), start, systemIdentifier, segmentSize())
                        .bytes())
                .put(record)
                .array();
    }

    private ByteBuffer copyTo(byte[] content) {
        return ByteBuffer.wrap(content).order(ByteOrder.LITTLE_ENDIAN).put(0, bytes, 0, FILE_SIZE);
    }

    /**
     * Writes this content to {@code pgdata} under another identity.
     *
     * @param nonce what the server derives SCRAM challenges for unknown users from; 32 random bytes, secret
     */
    public void writeAs(Path pgdata, long systemIdentifier, byte[] nonce) throws IOException {
        Files.write(file(pgdata), contentAs(systemIdentifier, nonce), StandardOpenOption.WRITE);
    }

    /**
     * Writes this content without what differs between two replays of the same WAL. The time of the last change becomes
     * that of the checkpoint, and the nonce is derived from the base image's, which is secret too.
     */
    public void writeReproducibly(Path pgdata, PgControl image) throws IOException {
        MessageDigest nonce = Digests.sha256();
        nonce.update(image.bytes.slice(image.major.nonceOffset(), NONCE_LENGTH));
        nonce.update(bytes.slice(SYSTEM_IDENTIFIER, Long.BYTES));
        new PgControl(major, copyTo(new byte[FILE_SIZE]).putLong(TIME, bytes.getLong(CHECKPOINT_TIME)))
                .writeAs(pgdata, systemIdentifier(), nonce.digest());
    }

    /**
     * Writes this content for a standby that must reach a later TLI before it is consistent. PostgreSQL then searches
     * for the latest TLI from that one on, instead of trying each number after the checkpoint's.
     */
    public void writeWithMinimum(Path pgdata, WalHistory.Term term) throws IOException {
        byte[] content = new byte[FILE_SIZE];
        ByteBuffer changed = copyTo(content);
        if (bytes.getInt(MIN_RECOVERY_TIMELINE) < term.generation()) {
            changed.putLong(MIN_RECOVERY_POINT, term.begin().value() + 1)
                    .putInt(MIN_RECOVERY_TIMELINE, term.generation());
        }
        changed.putInt(crcOffset(), crc(changed));
        Files.write(file(pgdata), content, StandardOpenOption.WRITE);
    }

    /** Returns the bytes that {@link #writeAs} writes. */
    public byte[] contentAs(long systemIdentifier, byte[] nonce) {
        if (nonce.length != NONCE_LENGTH) {
            throw new IllegalArgumentException(
                    "nonce of a wrong length: expected=" + NONCE_LENGTH + " actual=" + nonce.length);
        }
        byte[] content = new byte[FILE_SIZE];
        ByteBuffer changed = copyTo(content);
        changed.putLong(SYSTEM_IDENTIFIER, systemIdentifier);
        changed.put(major.nonceOffset(), nonce);
        changed.putInt(crcOffset(), crc(changed));
        return content;
    }

    public static Path file(Path pgdata) {
        return pgdata.resolve("global").resolve("pg_control");
    }

    /** The checksum follows the nonce, aligned like any integer. */
    private int crcOffset() {
        return Math.ceilDiv(major.nonceOffset() + NONCE_LENGTH, Integer.BYTES) * Integer.BYTES;
    }

    private int crc(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.slice(0, crcOffset()));
        return (int) crc.getValue();
    }
}
