package io.spg99.snapshot.readthrough;

import io.spg99.base.file.DurableFiles;
import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.IntStream;

/**
 * Records which blocks of which files are on the local disk. The agent and all processes of one PostgreSQL server map
 * this file into memory, and change it by compare-and-swap. docs/internals/storage.md describes it. The library
 * declares the same format in spg99_readthrough/presence_map.h.
 *
 * <pre>
 * header   magic 8 bytes "SPG99RT4", length u64, files u32, limit in ms u32, hits u64, room u32, added u32, pages u32, taken u32,
 *          offsets of slots, index and pages u64 each, read-ahead window u32, far u32, written u64
 * entry    database u32, relation u32, fork and segment u32, blocks u32, place u32, evictions u32,
 *          offset of its states u32, touched u32
 * …        sorted by the first three; then room for more, in the order in which processes add them
 * states   per listed file, from a multiple of 4 on: 4 bits per block, the lowest bits first, to a multiple of 8 blocks
 * slots    per entry 16 u32: which page has the states of its blocks from that number times 8192 on
 * index    of added entries, by a hash of their keys
 * pages    of states, taken by processes for blocks that they write and that have none yet
 * </pre>
 *
 * Little endian. The listed entries are written before anybody else maps the file, and most of the rest is a hole then.
 * The library allocates each part before it uses it, because an access to a hole can get SIGBUS on a full disk.
 * Bit n of <em>touched</em> is set before the first change of a state of the 8192 blocks from n times 8192 on. The agent
 * reads no other states, so its scans cost what was touched, whatever the size of the database.
 */
final class PresenceMap {

    /**
     * The bits and values of a block's state. A state without {@link #READABLE} is {@link #MISSING}, {@link #IN_IMAGE}
     * or one of three claims.
     */
    static final int MISSING = 0;

    static final int FILLING = 1;
    static final int WRITING = 2;
    static final int CHECKING = 3;
    static final int IN_IMAGE = 4;
    static final int USED = 1;
    static final int CUT = 2;
    static final int DIRTY = 4;
    static final int READABLE = 8;

    /** The state of a block that was changed locally and has not been used since the last pass of eviction. */
    static final int DIRTY_UNUSED = READABLE | DIRTY;

    /** The values of a file's place, which says whether the file exists in the data directory. */
    static final int ABSENT = 0;

    static final int CREATING = 1;
    static final int HERE = 2;
    static final int GONE = 3;

    private static final long MAGIC = ByteBuffer.wrap("SPG99RT4".getBytes(StandardCharsets.US_ASCII))
            .order(ByteOrder.LITTLE_ENDIAN)
            .getLong();

    /**
     * The capacity for added files, and for pages of states. It is enough for a terabyte, and takes 66 MB of holes.
     * Blocks beyond it are never evicted.
     */
    private static final int ROOM = 16384;

    private static final int PAGES = 16384;

    /** PostgreSQL's RELSEG_SIZE: no file of a relation has more blocks. */
    static final int SEGMENT_BLOCKS = 131072;

    private static final int HEADER = 88;
    private static final int LENGTH_OFFSET = 8;
    private static final int FILES_OFFSET = 16;
    private static final int LIMIT_OFFSET = 20;
    private static final int HITS_OFFSET = 24;
    private static final int ROOM_OFFSET = 32;
    private static final int ADDED_OFFSET = 36;
    private static final int PAGES_OFFSET = 40;
    private static final int TAKEN_OFFSET = 44;
    private static final int SLOTS_OFFSET = 48;
    private static final int INDEX_OFFSET = 56;
    private static final int PAGES_BEGIN_OFFSET = 64;
    private static final int WINDOW_OFFSET = 72;
    private static final int FAR_OFFSET = 76;
    private static final int WRITTEN_OFFSET = 80;

    private static final int ENTRY = 32;
    private static final int BLOCKS_OFFSET = 12;
    private static final int PLACE_OFFSET = 16;
    private static final int EVICTIONS_OFFSET = 20;
    private static final int STATES_OFFSET = 24;
    private static final int TOUCHED_OFFSET = 28;

    private static final int STATE_BITS = 4;
    private static final int PER_WORD = Integer.SIZE / STATE_BITS;

    private static final int PAGE_BYTES = 4096;
    private static final int PAGE_BLOCKS = PAGE_BYTES * 2;
    private static final int PAGES_OF_FILE = SEGMENT_BLOCKS / PAGE_BLOCKS;

    /** States are written at the creation up to this length, which covers 4 GB. That is faster than a fault per page. */
    private static final int WRITTEN_STATES = 256 << 10;

    /** SLRUs get only this part of a list of used blocks, because they precede the tenant's catalogs. */
    private static final int SLRU_SHARE = 16;

    /** The lowest bit of each state in a word. */
    private static final int EACH_STATE = 0x1111_1111;

    /** The state of a block that has no room for one, because it was never written or no page was left. */
    private static final int NO_STATE = READABLE | CUT;

    /** Sixteen blocks that have {@link #NO_STATE}. */
    private static final long ALL_WITHOUT_STATE = 0xAAAA_AAAA_AAAA_AAAAL;

    private static final VarHandle WORD = MethodHandles.byteBufferViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle LONG = MethodHandles.byteBufferViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private final MappedByteBuffer bytes;
    private final int listed;
    private final int room;
    private final int slots;
    private final int pages;

    private PresenceMap(MappedByteBuffer bytes) {
        this.bytes = bytes;
        this.listed = bytes.getInt(FILES_OFFSET);
        this.room = bytes.getInt(ROOM_OFFSET);
        this.slots = Math.toIntExact(bytes.getLong(SLOTS_OFFSET));
        this.pages = Math.toIntExact(bytes.getLong(PAGES_BEGIN_OFFSET));
    }

    /**
     * Writes the map of a directory that has none of these files.
     *
     * @param sizes in blocks
     * @param limit how long a read waits
     */
    static PresenceMap create(Path path, SortedMap<RelationFile, Integer> sizes, Duration limit) throws IOException {
        int firstState = HEADER + ENTRY * (sizes.size() + ROOM);
        long slots = firstState;
        for (int blocks : sizes.values()) {
            slots += statesLength(blocks);
        }
        slots = pageEnd(slots);
        long index = slots + (long) PAGES_OF_FILE * Integer.BYTES * (sizes.size() + ROOM);
        long pages = pageEnd(index + 2L * ROOM * Integer.BYTES);
        long length = pages + (long) PAGES * PAGE_BYTES;
        if (length > Integer.MAX_VALUE) {
            throw new IOException("presence map would be too large: files=" + sizes.size() + " bytes=" + length);
        }
        try (FileChannel channel = FileChannel.open(
                path,
                Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.READ, StandardOpenOption.WRITE),
                DurableFiles.PRIVATE_FILE)) {
            ByteBuffer head = littleEndian(HEADER + ENTRY * sizes.size());
            head.putLong(0, MAGIC);
            head.putLong(LENGTH_OFFSET, length);
            head.putInt(FILES_OFFSET, sizes.size());
            head.putInt(LIMIT_OFFSET, Math.toIntExact(limit.toMillis()));
            head.putInt(ROOM_OFFSET, ROOM);
            head.putInt(PAGES_OFFSET, PAGES);
            head.putLong(SLOTS_OFFSET, slots);
            head.putLong(INDEX_OFFSET, index);
            head.putLong(PAGES_BEGIN_OFFSET, pages);
            int entry = HEADER;
            int states = firstState;
            for (Map.Entry<RelationFile, Integer> size : sizes.entrySet()) {
                RelationFile file = size.getKey();
                head.putInt(entry, file.database());
                head.putInt(entry + 4, file.relation());
                head.putInt(entry + 8, file.forkSegment());
                head.putInt(entry + BLOCKS_OFFSET, size.getValue());
                head.putInt(entry + STATES_OFFSET, states);
                entry += ENTRY;
                states += statesLength(size.getValue());
            }
            // This does not write through the mapping, because the first access to a page in a hole would cause
            // read-ahead.
            write(channel, head, 0);
            write(channel, littleEndian(Math.min(states - firstState, WRITTEN_STATES)), firstState);
            MappedByteBuffer bytes = channel.map(FileChannel.MapMode.READ_WRITE, 0, length);
            bytes.order(ByteOrder.LITTLE_ENDIAN);
            return new PresenceMap(bytes);
        }
    }

    private static ByteBuffer littleEndian(int length) {
        return ByteBuffer.allocate(length).order(ByteOrder.LITTLE_ENDIAN);
    }

    private static void write(FileChannel channel, ByteBuffer bytes, long offset) throws IOException {
        while (bytes.hasRemaining()) {
            channel.write(bytes, offset + bytes.position());
        }
    }

    private static long pageEnd(long offset) {
        return (offset + PAGE_BYTES - 1) & -PAGE_BYTES;
    }

    /** @throws IOException if that is no presence map of this version */
    static PresenceMap open(Path path) throws IOException {
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            long size = channel.size();
            if (size >= HEADER && size <= Integer.MAX_VALUE) {
                MappedByteBuffer bytes = channel.map(FileChannel.MapMode.READ_WRITE, 0, size);
                bytes.order(ByteOrder.LITTLE_ENDIAN);
                if (bytes.getLong(0) == MAGIC && bytes.getLong(LENGTH_OFFSET) == size) {
                    return new PresenceMap(bytes);
                }
            }
            throw new IOException("not a presence map of this version: path=" + path + " bytes=" + size);
        }
    }

    private static int statesLength(int blocks) {
        return packed(blocks) / PER_WORD * Integer.BYTES;
    }

    /** Returns the number of blocks whose states are in the entry's own words, which is a whole number of words. */
    private static int packed(int blocks) {
        return (blocks + PER_WORD - 1) / PER_WORD * PER_WORD;
    }

    /** Returns the number of files that the map was created with. They have the first indexes. */
    int listed() {
        return listed;
    }

    /** Returns the number of listed and added files. Some added ones may have no place yet. */
    int files() {
        return listed + Math.min(room, (int) WORD.getVolatile(bytes, ADDED_OFFSET));
    }

    /**
     * Returns whether the entries or the pages are used up. Further files and blocks then get no state, and are never
     * evicted.
     */
    boolean isFull() {
        return (int) WORD.getVolatile(bytes, ADDED_OFFSET) >= room
                || (int) WORD.getVolatile(bytes, TAKEN_OFFSET) >= bytes.getInt(PAGES_OFFSET);
    }

    /** Returns whether half of the entries or of the pages are used. Only a new map gets them back. */
    boolean isHalfFull() {
        return (int) WORD.getVolatile(bytes, ADDED_OFFSET) >= room / 2
                || (int) WORD.getVolatile(bytes, TAKEN_OFFSET) >= bytes.getInt(PAGES_OFFSET) / 2;
    }

    RelationFile file(int index) {
        int entry = entry(index);
        int forkSegment = bytes.getInt(entry + 8);
        return new RelationFile(
                bytes.getInt(entry),
                bytes.getInt(entry + 4),
                RelationFile.Fork.of(forkSegment >>> 24),
                forkSegment & 0xFF_FFFF);
    }

    /**
     * Whether the file is a segment of an {@link Slru}. Its local blocks are never evicted and do not count towards the
     * cache's limit, because PostgreSQL may read them again in a critical section.
     */
    boolean isSlru(int index) {
        return Slru.hasOid(bytes.getInt(entry(index)));
    }

    /** Blocks that a listed file had when the map was made; 0 for others. */
    int blocks(int index) {
        return bytes.getInt(entry(index) + BLOCKS_OFFSET);
    }

    /** Returns the block number from which all blocks are local and have no state. It is at least {@link #blocks}. */
    int extent(int index) {
        int listedBlocks = packed(blocks(index));
        for (int slot = PAGES_OF_FILE - 1; slot >= 0; slot--) {
            int page = isTouched(index, slot * PAGE_BLOCKS) ? page(index, slot) : 0;
            int inPage = page == 0 ? 0 : extentInPage(page);
            if (inPage > 0) {
                return Math.max(listedBlocks, slot * PAGE_BLOCKS + inPage);
            }
        }
        return listedBlocks;
    }

    /**
     * Every new file takes a whole page, and most use only its first states. Reading the others one by one would take
     * seconds in a database with thousands of new tables.
     */
    private int extentInPage(int page) {
        int start = pages + (page - 1) * PAGE_BYTES;
        int length = PAGE_BYTES;
        while (length > 0 && bytes.getLong(start + length - Long.BYTES) == ALL_WITHOUT_STATE) {
            length -= Long.BYTES;
        }
        return length * Byte.SIZE / STATE_BITS;
    }

    /** Index of a listed file; negative if it is not listed. */
    int indexOf(RelationFile file) {
        int low = 0;
        int high = listed - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            int order = file(middle).compareTo(file);
            if (order == 0) {
                return middle;
            }
            if (order < 0) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return -1;
    }

    /** Returns the index of a file that must be listed. */
    int require(RelationFile file) {
        int index = indexOf(file);
        if (index < 0) {
            throw new IllegalArgumentException("file is not in the presence map: file=" + file);
        }
        return index;
    }

    int place(int index) {
        return (int) WORD.getVolatile(bytes, entry(index) + PLACE_OFFSET);
    }

    boolean changePlace(int index, int from, int to) {
        return WORD.compareAndSet(bytes, entry(index) + PLACE_OFFSET, from, to);
    }

    /**
     * Publishes a file whose place the caller has changed to {@link #CREATING}. The rest of its last word of states is
     * beyond the snapshot, and is never fetched.
     */
    void markCreated(int index) {
        for (int block = blocks(index); block < packed(blocks(index)); block++) {
            change(index, block, MISSING, NO_STATE);
        }
        changePlace(index, CREATING, HERE);
    }

    /** Tells PostgreSQL's processes how many blocks a scan may ask for ahead, and whether the source is far. */
    void setReadAhead(int window, boolean far) {
        WORD.setVolatile(bytes, WINDOW_OFFSET, window);
        WORD.setVolatile(bytes, FAR_OFFSET, far ? 1 : 0);
    }

    /** Call it after blocks were claimed, and before they are punched out. */
    void countEviction(int index) {
        WORD.getAndAdd(bytes, entry(index) + EVICTIONS_OFFSET, 1);
    }

    int state(int index, int block) {
        return (states(index, block) >>> shift(block)) & 15;
    }

    /** Returns the word that has the block's state. */
    private int states(int index, int block) {
        if (!isTouched(index, block)) {
            return block < packed(blocks(index)) ? MISSING : (int) ALL_WITHOUT_STATE;
        }
        int word = word(index, block);
        return word < 0 ? (int) ALL_WITHOUT_STATE : (int) WORD.getVolatile(bytes, word);
    }

    private boolean isTouched(int index, int block) {
        return ((int) WORD.getVolatile(bytes, entry(index) + TOUCHED_OFFSET) & (1 << (block / PAGE_BLOCKS))) != 0;
    }

    /** Does for a listed block what must precede the first change of a state in its page. */
    private void touch(int index, int block) {
        int first = block - block % PAGE_BLOCKS;
        int start = word(index, first);
        int length = statesLength(Math.min(PAGE_BLOCKS, blocks(index) - first));
        if (start + length > entry(listed + room) + WRITTEN_STATES) {
            // This reads only these pages of the hole. A fault would read ahead, and Java has no MADV_RANDOM.
            bytes.slice(start, length).load();
        }
        WORD.getAndBitwiseOr(bytes, entry(index) + TOUCHED_OFFSET, 1 << (block / PAGE_BLOCKS));
    }

    /**
     * Returns the first block from {@code from} on that is touched and not missing, or {@code end} if there is none
     * before that. Every scan moves by this method.
     */
    int nextKnown(int index, int from, int end) {
        int block = from;
        while (block < end) {
            if (!isTouched(index, block)) {
                block += PAGE_BLOCKS - block % PAGE_BLOCKS;
                continue;
            }
            int rest = states(index, block) >>> shift(block);
            if (rest != 0) {
                return Math.min(end, block + Integer.numberOfTrailingZeros(rest) / STATE_BITS);
            }
            block += PER_WORD - block % PER_WORD;
        }
        return end;
    }

    /** The blocks of a file that take disk space, those of them that are newer than the source, and those that were used. */
    record Local(int resident, int dirty, int used) {}

    Local local(int index) {
        int resident = 0;
        int dirty = 0;
        int used = 0;
        int extent = extent(index);
        for (int block = nextKnown(index, 0, extent);
                block < extent;
                block = nextKnown(index, block + PER_WORD - block % PER_WORD, extent)) {
            int states = states(index, block);
            int here = flags(states, READABLE) & ~flags(states, CUT);
            resident += Integer.bitCount(here);
            dirty += Integer.bitCount(here & flags(states, DIRTY));
            used += Integer.bitCount(here & flags(states, USED));
        }
        return new Local(resident, dirty, used);
    }

    /** Moves one flag of each state in a word to that state's lowest bit, and clears the other bits. */
    private static int flags(int states, int flag) {
        return (states >>> Integer.numberOfTrailingZeros(flag)) & EACH_STATE;
    }

    /** @return false if the state is not {@code from} */
    boolean change(int index, int block, int from, int to) {
        if (!isTouched(index, block)) {
            if (from != MISSING || block >= packed(blocks(index))) {
                return false;
            }
            touch(index, block);
        }
        int word = word(index, block);
        int shift = shift(block);
        while (word >= 0) {
            int old = (int) WORD.getVolatile(bytes, word);
            if (((old >>> shift) & 15) != from) {
                return false;
            }
            if (WORD.compareAndSet(bytes, word, old, (old & ~(15 << shift)) | (to << shift))) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns the number of blocks that reads have found local. It lags by up to a few hundred for each running
     * process.
     */
    long hits() {
        return (long) LONG.getVolatile(bytes, HITS_OFFSET);
    }

    /** Returns how many blocks have become local by a write, of which the agent hears nothing else. */
    long written() {
        return (long) LONG.getVolatile(bytes, WRITTEN_OFFSET);
    }

    /** Records that a file is in the data directory, and gives those of the blocks that are missing a new state. */
    void markPresent(int index, int first, int count, int state) {
        if (changePlace(index, ABSENT, CREATING)) {
            markCreated(index);
        }
        for (int block = first; block < first + count; block++) {
            change(index, block, MISSING, state);
        }
    }

    /** Releases the blocks that an earlier agent had claimed when it ended. */
    void releaseAgentClaims() {
        for (int file = 0; file < files(); file++) {
            int extent = extent(file);
            for (int block = nextKnown(file, 0, extent); block < extent; block = nextKnown(file, block + 1, extent)) {
                change(file, block, FILLING, MISSING);
                change(file, block, CHECKING, DIRTY_UNUSED);
            }
        }
    }

    /**
     * Resets the counters and the marks of use for another server. Nothing else may use the map.
     *
     * @return false if a block is claimed, because the holder of that claim may still change the map
     */
    boolean forgetUse() {
        LONG.setVolatile(bytes, HITS_OFFSET, 0L);
        LONG.setVolatile(bytes, WRITTEN_OFFSET, 0L);
        for (int file = 0; file < files(); file++) {
            int extent = extent(file);
            for (int block = nextKnown(file, 0, extent);
                    block < extent;
                    block = nextKnown(file, block + PER_WORD - block % PER_WORD, extent)) {
                int states = states(file, block);
                int local = flags(states, READABLE);
                if (((flags(states, FILLING) | flags(states, WRITING)) & ~local) != 0) {
                    return false;
                }
                if ((states & local) != 0) {
                    WORD.setVolatile(bytes, word(file, block), states & ~local);
                }
            }
        }
        return true;
    }

    /**
     * Takes the name from an added entry, so that the next file of that name is tracked again. No relation has the number
     * zero. Nothing else may use the map.
     */
    void retire(int index) {
        WORD.setVolatile(bytes, entry(index) + PLACE_OFFSET, GONE);
        WORD.setVolatile(bytes, entry(index) + TOUCHED_OFFSET, 0);
        WORD.setVolatile(bytes, entry(index) + 4, 0);
    }

    /** Returns the listed files that are not in the data directory yet. */
    List<RelationFile> absent() {
        List<RelationFile> absent = new ArrayList<>();
        for (int file = 0; file < listed; file++) {
            int place = place(file);
            if (place == ABSENT || place == CREATING) {
                absent.add(file(file));
            }
        }
        return absent;
    }

    /** Returns the listed blocks that may differ from the source, or empty if the file is not listed or not here. */
    Optional<BitSet> changed(RelationFile file) {
        int index = indexOf(file);
        if (index < 0 || place(index) != HERE) {
            return Optional.empty();
        }
        BitSet changed = new BitSet();
        for (int block = nextChanged(index, 0); block < blocks(index); block = nextChanged(index, block + 1)) {
            changed.set(block);
        }
        return Optional.of(changed);
    }

    private static boolean isChanged(int state) {
        return state == CHECKING || ((state & READABLE) != 0 && (state & (DIRTY | CUT)) != 0);
    }

    /** Whether a listed block of the file may differ from the source. */
    boolean hasChangedBlocks(int file) {
        return nextChanged(file, 0) < blocks(file);
    }

    /** Returns the number of listed blocks if none from {@code from} on is changed. */
    private int nextChanged(int file, int from) {
        int end = blocks(file);
        int block = nextKnown(file, from, end);
        while (block < end && !isChanged(state(file, block))) {
            block = nextKnown(file, block + 1, end);
        }
        return block;
    }

    /** Whether a block from {@code first} on is missing or may be evicted, so that the source must have it. */
    boolean needsSourceFrom(int file, int first) {
        if (place(file) != HERE) {
            return first < blocks(file); // its last word of states is not padded yet
        }
        int extent = extent(file);
        for (int block = first; block < extent; block++) {
            if (!isChanged(state(file, block))) {
                return true;
            }
        }
        return false;
    }

    /** Returns at most {@code most} local blocks that have been read or written, in the order of the files. */
    List<BlockRange> used(int most) {
        int[] wanted = new int[files()];
        int leftOfSlrus = most / SLRU_SHARE;
        for (int file = 0; file < wanted.length; file++) {
            wanted[file] = place(file) == HERE ? local(file).used() : 0;
            if (isSlru(file)) {
                wanted[file] = Math.min(wanted[file], leftOfSlrus);
                leftOfSlrus -= wanted[file];
            }
        }
        int[] allowed = equalShares(wanted, most);
        List<BlockRange> ranges = new ArrayList<>();
        for (int file = 0; file < allowed.length; file++) {
            if (allowed[file] > 0) {
                addUsed(file, allowed[file], ranges);
            }
        }
        return ranges;
    }

    /** Small files get all that they want, because catalogs and indexes are read more often than large tables. */
    private static int[] equalShares(int[] wanted, int most) {
        List<Integer> modestFirst = IntStream.range(0, wanted.length)
                .filter(file -> wanted[file] > 0)
                .boxed()
                .sorted(Comparator.comparingInt(file -> wanted[file]))
                .toList();
        int[] shares = new int[wanted.length];
        int left = most;
        for (int i = 0; i < modestFirst.size(); i++) {
            int file = modestFirst.get(i);
            shares[file] = Math.min(wanted[file], Math.ceilDiv(left, modestFirst.size() - i));
            left -= shares[file];
        }
        return shares;
    }

    private void addUsed(int file, int most, List<BlockRange> ranges) {
        int left = most;
        int blocks = extent(file);
        int first = nextKnown(file, 0, blocks);
        while (first < blocks && left > 0) {
            int end = first;
            while (end < blocks && end - first < left && isUsed(state(file, end))) {
                end++;
            }
            if (end > first) {
                ranges.add(new BlockRange(file(file), first, end - first));
                left -= end - first;
            }
            first = nextKnown(file, end + 1, blocks);
        }
    }

    private static boolean isUsed(int state) {
        int used = READABLE | USED;
        return (state & used) == used && (state & CUT) == 0;
    }

    private static int entry(int index) {
        return HEADER + ENTRY * index;
    }

    /** Negative if the block has no state. */
    private int word(int index, int block) {
        if (block < packed(blocks(index))) {
            return bytes.getInt(entry(index) + STATES_OFFSET) + block / PER_WORD * Integer.BYTES;
        }
        int page = page(index, block / PAGE_BLOCKS);
        return page == 0 ? -1 : pages + (page - 1) * PAGE_BYTES + block % PAGE_BLOCKS / PER_WORD * Integer.BYTES;
    }

    /** Number of the page, from 1 on; 0 if there is none. */
    private int page(int index, int slot) {
        return (int) WORD.getVolatile(bytes, slots + (index * PAGES_OF_FILE + slot) * Integer.BYTES);
    }

    private static int shift(int block) {
        return block % PER_WORD * STATE_BITS;
    }
}
