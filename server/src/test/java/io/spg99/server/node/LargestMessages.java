package io.spg99.server.node;

import static io.spg99.server.node.MessageFields.argument;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.server.node.StatedBounds.Bound;
import io.spg99.server.node.StatedBounds.Kind;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.testrules.Seed;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Type;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorRef;

/** Makes messages in which every field is at its bound. The contents are random, so they compress badly. */
final class LargestMessages {

    private static final String LETTERS = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_-";

    private final Map<String, Bound> bounds;
    private final ActorRef<?> actor;
    private final Random random = Seed.random();

    /** Selects among the alternatives within a message, of which there are at most {@link #forms}. */
    private int form;

    private int forms;

    /** The bytes of all texts that were made so far. */
    private long textBytes;

    private int generation;
    private long position = 1L << 60;

    LargestMessages(Map<String, Bound> bounds, ActorRef<?> actor) {
        this.bounds = bounds;
        this.actor = actor;
    }

    /** Returns more than one message if the class has fields with alternatives. */
    List<Object> of(Class<?> type) throws ReflectiveOperationException {
        List<Object> messages = new ArrayList<>();
        forms = 1;
        for (form = 0; form < forms; form++) {
            messages.add(value(type, ""));
        }
        return messages;
    }

    private int alternative(int count) {
        forms = Math.max(forms, count);
        return form % count;
    }

    private Object value(Type type, String field) throws ReflectiveOperationException {
        Class<?> raw = MessageFields.raw(type);
        if (raw.isEnum()) {
            return raw.getEnumConstants()[random.nextInt(raw.getEnumConstants().length)];
        }
        if (raw.isSealed()) {
            return value(raw.getPermittedSubclasses()[alternative(raw.getPermittedSubclasses().length)], field);
        }
        return switch (MessageFields.name(raw)) {
            case "boolean", "Boolean" -> random.nextBoolean();
            // A profile needs fewer of these than it has connections.
            case "int", "Integer" ->
                field.equals("ServerProfile.serverConnections") ? 1 : random.nextInt(2, Integer.MAX_VALUE);
            case "long", "Long" -> random.nextLong(Long.MAX_VALUE);
            case "double", "Double" -> random.nextDouble();
            case "OptionalInt" -> OptionalInt.of(random.nextInt());
            case "Instant" -> Instant.EPOCH.plusNanos(random.nextLong(Long.MAX_VALUE));
            case "Duration" -> Duration.ofNanos(random.nextLong(Long.MAX_VALUE));
            case "ActorRef" -> actor;
            case "Optional" -> Optional.of(value(argument(type, 0), field));
            case "String" -> text(field);
            case "[B" -> bytes(field);
            case "BigInteger" -> new BigInteger(1, bytes(field));
            case "List" -> items(field, () -> value(argument(type, 0), field + "[]"));
            case "Set" -> Set.copyOf(items(field, () -> value(argument(type, 0), field + "[]")));
            case "Map" ->
                items(
                                field,
                                () -> Map.entry(
                                        value(argument(type, 0), field + "{}"), value(argument(type, 1), field + "[]")))
                        .stream()
                        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
            case "WalHistory.Term" -> nextTerm();
            case "SafekeeperGroup" -> new SafekeeperGroup(SafekeeperGroup.MOST);
            case "SafekeeperId" -> new SafekeeperId("sk9999-999999-%08x".formatted(random.nextInt()));
            default -> construct(raw);
        };
    }

    private WalHistory.Term nextTerm() {
        generation += random.nextInt(1, 1000);
        position += random.nextLong(1L << 40);
        return new WalHistory.Term(generation, new Lsn(position));
    }

    private Object construct(Class<?> type) throws ReflectiveOperationException {
        List<Field> fields = MessageFields.of(type);
        List<Object> values = new ArrayList<>();
        for (Field field : fields) {
            values.add(value(field.getGenericType(), MessageFields.name(field)));
        }
        Constructor<?> constructor =
                type.getDeclaredConstructor(fields.stream().map(Field::getType).toArray(Class<?>[]::new));
        constructor.setAccessible(true);
        Object made = constructor.newInstance(values.toArray());
        for (Field field : fields) {
            Bound bound = bounds.get(MessageFields.name(field));
            if (bound != null && bound.kind() == Kind.CUT) {
                field.setAccessible(true);
                assertTrue(
                        sizeOf(field.get(made)) <= bound.size(),
                        () -> "the constructor does not shorten " + MessageFields.name(field));
            }
        }
        return made;
    }

    private static int sizeOf(Object value) {
        return switch (value) {
            case Optional<?> present -> sizeOf(present.orElseThrow());
            case Collection<?> items -> items.size();
            default -> value.toString().getBytes(UTF_8).length;
        };
    }

    private Bound bound(String field) {
        return Objects.requireNonNull(bounds.get(field), () -> "no bound is stated for " + field);
    }

    private int size(Bound bound) {
        return switch (bound.kind()) {
            case CUT -> bound.size() + 1;
            case EITHER -> alternative(2) == 0 ? bound.size() : 0;
            case OR -> alternative(2) == 1 ? bound.size() : 0;
            default -> bound.size();
        };
    }

    private interface Item<T> {
        T make() throws ReflectiveOperationException;
    }

    /** The last item may exceed the budget. */
    private <T> List<T> items(String field, Item<T> item) throws ReflectiveOperationException {
        Bound bound = bound(field);
        long end = textBytes + bound.budget();
        List<T> items = new ArrayList<>();
        while (items.size() < size(bound) && textBytes < end) {
            items.add(item.make());
        }
        return items;
    }

    private byte[] bytes(String field) {
        Bound bound = bound(field);
        byte[] varying = new byte[Math.min(bound.size(), bound.budget())];
        random.nextBytes(varying);
        return Arrays.copyOf(varying, bound.size());
    }

    private String text(String field) {
        Bound bound = bound(field);
        int size = size(bound);
        if (bound.kind() == Kind.WORD) {
            return String.valueOf(LETTERS.charAt(random.nextInt(16))).repeat(size);
        }
        textBytes += size;
        return switch (bound.kind()) {
            case HEX -> letters(size, 16);
            case NAME -> letters(size, LETTERS.length());
            default -> anyText(size);
        };
    }

    private String letters(int size, int different) {
        StringBuilder text = new StringBuilder();
        random.ints(size, 0, different).forEach(index -> text.append(LETTERS.charAt(index)));
        return text.toString();
    }

    /** This mix of widths uses nearly all values of a byte. */
    private String anyText(int size) {
        StringBuilder text = new StringBuilder();
        for (int left = size; left > 0; ) {
            int width = Math.min(left, Math.max(1, random.nextInt(-3, 4)));
            text.appendCodePoint(
                    switch (width) {
                        case 1 -> random.nextInt(1, 0x80);
                        case 2 -> random.nextInt(0x80, 0x800);
                        default -> random.nextInt(0x800, 0xD800);
                    });
            left -= width;
        }
        return text.toString();
    }
}
