package io.jumpmq.session.amqp10.message;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.request.Receipt;
import io.jumpmq.session.amqp10.types.FieldTableWriter;
import io.jumpmq.session.amqp10.types.Ids;
import io.jumpmq.session.amqp10.types.MapSection;
import io.jumpmq.session.amqp10.types.MapWriter;
import io.jumpmq.session.amqp10.types.Percent;
import io.jumpmq.session.amqp10.types.TypeCode;
import io.jumpmq.session.amqp10.types.ValueWriter;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import io.jumpmq.value.ShortString;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The part of an AMQP 1.0 message before its body. It is stored as the flags, priority and time to live from the header
 * section (1, 1 and 4 bytes), followed by the message-annotations, properties and application-properties sections as
 * they arrived.
 *
 * <p>For other protocols, the message's headers are its application properties and those annotations that begin with
 * {@code x-}. The conversion follows RabbitMQ's rules (mc_amqpl).
 */
public final class Amqp10Header extends MessageHeader {
    /** The AMQP 0-9-1 type property of a message whose payload consists of encoded AMQP 1.0 body sections. */
    static final String ENCODED_BODY = "amqp-1.0";

    private static final int DURABLE = 1;
    private static final int PRIORITY = 2;
    private static final int TIME_TO_LIVE = 4;

    /** The flag that marks a dead letter, which is never delivered with first-acquirer set. */
    private static final int DEAD = 8;

    /** The upper bits of the flags hold the body's section type, as an offset from {@link Sections#DATA}. */
    private static final int BODY_SHIFT = 4;

    /** The offset of the first section. */
    private static final int FIXED = 6;

    /** Spare buffer capacity, in bytes, for content whose size is not known in advance. */
    private static final int ROOM = 250;

    private static final int PERSISTENT = 2;

    // The names of special annotations, and of the corresponding AMQP 0-9-1 headers.
    private static final String X = "x-";
    private static final String DEATHS = "x-opt-deaths";
    private static final String DEATHS_HEADER = "x-death";
    private static final String COPIES = "x-cc";
    private static final String COPIES_HEADER = "CC";
    private static final String TYPE = "x-basic-type";

    private static final Set<String> ROUTING_HEADERS = Set.of(COPIES_HEADER, "BCC");

    Amqp10Header(byte[] encoded) {
        super(
                encoded,
                has(encoded, DURABLE),
                namesCopies(encoded) && hasAnnotation(encoded, COPIES),
                has(encoded, PRIORITY) ? Byte.toUnsignedInt(encoded[1]) : 0,
                has(encoded, TIME_TO_LIVE) ? timeToLive(encoded) : NEVER);
    }

    private static boolean has(byte[] encoded, int flag) {
        return (encoded[0] & flag) != 0;
    }

    private static long timeToLive(byte[] encoded) {
        return Unpooled.wrappedBuffer(encoded).getUnsignedInt(2);
    }

    /** A quick check before parsing: whether the bytes contain the name {@code x-cc} anywhere. */
    private static boolean namesCopies(byte[] encoded) {
        for (int i = FIXED; i <= encoded.length - COPIES.length(); i++) {
            if (encoded[i] == 'x' && encoded[i + 1] == '-' && encoded[i + 2] == 'c' && encoded[i + 3] == 'c') {
                return true;
            }
        }
        return false;
    }

    private static boolean hasAnnotation(byte[] encoded, String name) {
        Sections sections = new Sections(encoded, FIXED);
        return sections.is(Sections.MESSAGE_ANNOTATIONS) && MapSection.seek(sections.in(), name);
    }

    /**
     * The durable flag that consumers see. It is false if the publisher omitted the field, although such a message is
     * stored as persistent.
     */
    private boolean durable() {
        return persistent() && !hasAnnotation(encoded(), BrokerAnnotations.DURABLE_OMITTED);
    }

    /**
     * Starts an encoded header, to which the caller appends the sections.
     *
     * @param body the section type of the message's body
     * @param sectionBytes the expected size of the sections
     */
    static ByteBuf begin(
            boolean durable, @Nullable Long priority, @Nullable Long timeToLive, int body, int sectionBytes) {
        int flags = (durable ? DURABLE : 0)
                | (priority == null ? 0 : PRIORITY)
                | (timeToLive == null ? 0 : TIME_TO_LIVE)
                | (body - Sections.DATA) << BODY_SHIFT;
        ByteBuf out = Unpooled.buffer(FIXED + sectionBytes);
        out.writeByte(flags).writeByte(priority == null ? 0 : priority.intValue());
        return out.writeInt(timeToLive == null ? 0 : timeToLive.intValue());
    }

    /**
     * Converts the properties of a message from another protocol.
     *
     * @param type the message's type property; null if the body's section type already implies it
     * @param body the section type of the message's body
     */
    static Amqp10Header of(MessageProperties properties, @Nullable String type, int body) {
        MapSection annotations = new MapSection();
        MapSection application = new MapSection();
        FieldTable headers = properties.headers();
        List<Death> deaths = headers == null ? List.of() : Death.read(headers.get(DEATHS_HEADER));
        if (headers != null) {
            add(headers, deaths, annotations, application);
        }
        if (type != null) {
            ValueWriter.string(annotations.symbol(TYPE), type);
        }
        Integer mode = properties.deliveryMode();
        Integer priority = properties.priority();
        String expiration = properties.expiration();
        ByteBuf out = begin(
                mode != null && mode == PERSISTENT,
                priority == null ? null : priority.longValue(),
                expiration == null ? null : TimeToLive.of(expiration),
                body,
                ROOM);
        out.setByte(0, out.getByte(0) | (deaths.isEmpty() ? 0 : DEAD));
        annotations.write(Sections.MESSAGE_ANNOTATIONS, out);
        PropertiesSection.write(properties, out);
        application.write(Sections.APPLICATION_PROPERTIES, out);
        return new Amqp10Header(ByteBufUtil.getBytes(out));
    }

    /**
     * Converts AMQP 0-9-1 headers: those that begin with {@code x-} become annotations, and the others application
     * properties. It omits annotations whose names the broker reserves, and lists and maps that would become
     * application properties, which must not hold them.
     */
    private static void add(FieldTable headers, List<Death> deaths, MapSection annotations, MapSection application) {
        if (!deaths.isEmpty()) {
            Death.write(deaths, annotations.symbol(DEATHS));
        }
        MapWriter.forEach(headers, (name, value) -> {
            boolean isCollection = MapWriter.isCollection(value);
            if (name.equals(COPIES_HEADER) && isCollection) {
                MapWriter.value(value, annotations.symbol(COPIES));
            } else if (name.equals(headerOf(name))) {
                MapWriter.value(value, annotations.symbol(name));
            } else if (isCollection || name.startsWith(X)) {
                MapWriter.skip(value);
            } else {
                MapWriter.value(value, application.string(name));
            }
        });
    }

    @Override
    public MessageFormat format() {
        return Amqp10Format.INSTANCE;
    }

    /** The value of a section, or null if the section is absent. */
    private @Nullable ByteBuf section(int wanted) {
        Sections sections = new Sections(encoded(), FIXED);
        while (!sections.isEnd() && !sections.is(wanted)) {
            sections.skip();
        }
        return sections.isEnd() ? null : sections.in();
    }

    private PropertiesSection propertiesSection() {
        ByteBuf section = section(Sections.PROPERTIES);
        return section == null ? PropertiesSection.NONE : PropertiesSection.read(section);
    }

    @Override
    public @Nullable Long timestamp() {
        Long millis = propertiesSection().creationTime();
        return millis == null ? null : Math.floorDiv(millis, 1000L);
    }

    @Override
    public @Nullable String messageId() {
        return Ids.text(propertiesSection().messageId());
    }

    @Override
    public @Nullable String correlationId() {
        return Ids.text(propertiesSection().correlationId());
    }

    @Override
    public @Nullable String groupId() {
        return propertiesSection().groupId();
    }

    @Override
    public FieldTable headers() {
        return headers(name -> true);
    }

    @Override
    public @Nullable Object header(String name) {
        return headers(name::equals).get(name);
    }

    @Override
    public @Nullable Object brokerHeader(String name) {
        return annotation(name);
    }

    /** Selects the headers to convert. */
    private interface Wanted {
        boolean includes(String name);
    }

    private FieldTable headers(Wanted wanted) {
        FieldTableWriter writer = new FieldTableWriter();
        ByteBuf application = section(Sections.APPLICATION_PROPERTIES);
        if (application != null) {
            writer.add(application, name -> wanted.includes(name) && !isReserved(name) ? name : null);
        }
        ByteBuf annotations = section(Sections.MESSAGE_ANNOTATIONS);
        if (annotations != null) {
            writer.add(annotations, annotation -> {
                String name = headerOf(annotation);
                return name != null && wanted.includes(name) ? name : null;
            });
        }
        FieldTable headers = writer.table();
        if (!headers.has(DEATHS_HEADER)) {
            return headers;
        }
        List<FieldTable> deaths = Death.read(headers.get(DEATHS_HEADER)).stream()
                .map(Death::table)
                .toList();
        return headers.with(DEATHS_HEADER, deaths);
    }

    /**
     * Whether an application property must not become a header, because the broker would act on a header of that name.
     * That holds for x-death. It holds for CC and BCC if the message has the annotation x-cc, because only then does
     * routing read those headers.
     */
    private boolean isReserved(String name) {
        return name.equals(DEATHS_HEADER) || (mayHaveCopies() && ROUTING_HEADERS.contains(name));
    }

    /**
     * The header name of an annotation; null if the annotation is not exposed as a header or duplicates other
     * information.
     */
    public static @Nullable String headerOf(String annotation) {
        return switch (annotation) {
            case DEATHS -> DEATHS_HEADER;
            case COPIES -> COPIES_HEADER;
            case DEATHS_HEADER, BrokerAnnotations.EXCHANGE, BrokerAnnotations.ROUTING_KEY -> null;
            default -> annotation.startsWith(X) && !annotation.startsWith("x-basic-") ? annotation : null;
        };
    }

    /** The annotation name of a header; the inverse of {@link #headerOf}. */
    private static String annotationOf(String header) {
        return switch (header) {
            case DEATHS_HEADER -> DEATHS;
            case COPIES_HEADER -> COPIES;
            default -> header;
        };
    }

    @Override
    public MessageProperties properties() {
        PropertiesSection section = propertiesSection();
        Map<String, Object> more = new HashMap<>();
        String messageId = shortId(section.messageId(), "x-message-id", more);
        String correlationId = shortId(section.correlationId(), "x-correlation-id", more);
        FieldTable headers = more.isEmpty() ? headers() : headers().with(more);
        byte[] encoded = encoded();
        return new MessageProperties(
                fitting(section.contentType()),
                fitting(section.contentEncoding()),
                headers.isEmpty() ? null : headers,
                durable() ? PERSISTENT : 1,
                has(encoded, PRIORITY) ? priority() : null,
                correlationId,
                queueOf(section.replyTo()),
                has(encoded, TIME_TO_LIVE) ? String.valueOf(expirationMillis()) : null,
                messageId,
                timestamp(),
                type(),
                userOf(section.userId()),
                fitting(section.groupId()),
                null);
    }

    private @Nullable String type() {
        if (encoded()[0] >>> BODY_SHIFT != 0) {
            return ENCODED_BODY;
        }
        FieldTableWriter writer = new FieldTableWriter();
        ByteBuf annotations = section(Sections.MESSAGE_ANNOTATIONS);
        if (annotations != null) {
            writer.add(annotations, name -> name.equals(TYPE) ? name : null);
        }
        return fitting(writer.table().text(TYPE));
    }

    /** Converts an id to a short string. An id that is binary or too long is put into a header instead. */
    private static @Nullable String shortId(@Nullable Object id, String header, Map<String, Object> headers) {
        String text = id instanceof byte[] ? null : fitting(Ids.text(id));
        if (id != null && text == null) {
            headers.put(header, id);
        }
        return text;
    }

    /** Returns the text if it fits into a short string, otherwise null. */
    private static @Nullable String fitting(@Nullable String text) {
        return text != null && ShortString.fits(text) ? text : null;
    }

    /** Converts a reply-to address to the plain queue name that other protocols use. */
    private static @Nullable String queueOf(@Nullable String address) {
        if (address == null || !address.startsWith(PropertiesSection.QUEUES)) {
            return fitting(address);
        }
        try {
            return fitting(Percent.decode(address.substring(PropertiesSection.QUEUES.length())));
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    private static @Nullable String userOf(byte @Nullable [] userId) {
        return userId != null && ByteBufUtil.isText(Unpooled.wrappedBuffer(userId), UTF_8)
                ? fitting(new String(userId, UTF_8))
                : null;
    }

    /**
     * Returns a copy with this value as an annotation. It cannot be an application property, because those belong to
     * the bare message, which must not change.
     */
    @Override
    public MessageHeader with(String name, long value) {
        MapSection annotations = new MapSection();
        if (value == (int) value) {
            annotations.symbol(name).writeByte(TypeCode.INT).writeInt((int) value);
        } else {
            annotations.symbol(name).writeByte(TypeCode.LONG).writeLong(value);
        }
        return with(annotations, Set.of(name), encoded()[0]);
    }

    @Override
    public MessageHeader with(String name, String value) {
        MapSection annotations = new MapSection();
        ValueWriter.string(annotations.symbol(name), value);
        return with(annotations, Set.of(name), encoded()[0]);
    }

    @Override
    public MessageHeader without(String name) {
        return with(new MapSection(), Set.of(name), encoded()[0]);
    }

    @Override
    public MessageHeader ofDeadLetter(Map<String, ? extends @Nullable Object> changes, long diedMillis) {
        Set<String> replaced = new HashSet<>();
        Map<String, Object> added = new HashMap<>();
        changes.forEach((name, value) -> {
            replaced.add(annotationOf(name));
            if (value != null) {
                added.put(name, value);
            }
        });
        FieldTable headers = FieldTable.of(added);
        List<Death> former = formerDeaths();
        List<Death> deaths = new ArrayList<>();
        for (Death death : Death.read(headers.get(DEATHS_HEADER))) {
            deaths.add(deaths.isEmpty() ? death.lastAt(diedMillis) : death.lastAsIn(former));
        }
        MapSection annotations = new MapSection();
        add(headers, deaths, annotations, new MapSection());
        return with(annotations, replaced, (encoded()[0] & ~TIME_TO_LIVE) | DEAD);
    }

    /**
     * Returns a copy with annotations added or replaced.
     *
     * @param map the new annotations as an encoded map
     * @param names the keys of that map
     */
    public Amqp10Header with(ByteBuf map, Set<String> names) {
        MapSection annotations = new MapSection();
        annotations.copy(map, Set.of());
        return with(annotations, names, encoded()[0]);
    }

    /**
     * Returns a copy with these flags and further annotations.
     *
     * @param annotations the annotations to add, in place of those named in {@code replaced}
     */
    private Amqp10Header with(MapSection annotations, Set<String> replaced, int flags) {
        Sections sections = new Sections(encoded(), FIXED);
        if (sections.is(Sections.MESSAGE_ANNOTATIONS)) {
            annotations.copy(sections.in(), replaced);
            sections.next();
        }
        ByteBuf out = Unpooled.buffer(encoded().length + ROOM).writeByte(flags).writeBytes(encoded(), 1, FIXED - 1);
        annotations.write(Sections.MESSAGE_ANNOTATIONS, out);
        out.writeBytes(encoded(), sections.start(), encoded().length - sections.start());
        return new Amqp10Header(ByteBufUtil.getBytes(out));
    }

    private List<Death> formerDeaths() {
        return Death.read(annotation(DEATHS));
    }

    private @Nullable Object annotation(String name) {
        FieldTableWriter writer = new FieldTableWriter();
        ByteBuf annotations = section(Sections.MESSAGE_ANNOTATIONS);
        if (annotations != null) {
            writer.add(annotations, key -> key.equals(name) ? key : null);
        }
        return writer.table().get(name);
    }

    private int failuresBeforeDeath() {
        return has(encoded(), DEAD) && header(BrokerAnnotations.FAILURES_BEFORE_DEATH) instanceof Long failures
                ? (int) Math.max(0, Math.min(failures, Integer.MAX_VALUE))
                : 0;
    }

    private boolean hasCopiedReceipt() {
        return hasAnnotation(encoded(), Receipt.HEADER) && Receipt.parse(annotation(Receipt.HEADER)) != null;
    }

    /**
     * Writes the sections that precede the body in a delivery.
     *
     * @param deliveryCount the failed deliveries from this queue; if 0, a dead letter reports those from before it was
     *     dead-lettered
     * @param more the broker's own annotations
     * @param hasReceipt whether they include a receipt
     */
    void write(boolean firstAcquirer, int deliveryCount, MapSection more, boolean hasReceipt, ByteBuf out) {
        ValueWriter.section(out, Sections.HEADER);
        int list = ValueWriter.begin(out, TypeCode.LIST32);
        ValueWriter.truth(out, durable());
        if (has(encoded(), PRIORITY)) {
            out.writeByte(TypeCode.UBYTE).writeByte(priority());
        } else {
            out.writeByte(TypeCode.NULL);
        }
        if (has(encoded(), TIME_TO_LIVE)) {
            ValueWriter.uint(out, expirationMillis());
        } else {
            out.writeByte(TypeCode.NULL);
        }
        ValueWriter.truth(out, firstAcquirer && !has(encoded(), DEAD));
        ValueWriter.uint(out, deliveryCount == 0 ? failuresBeforeDeath() : deliveryCount);
        ValueWriter.end(out, list, 5);
        Sections sections = new Sections(encoded(), FIXED);
        if (sections.is(Sections.MESSAGE_ANNOTATIONS)) {
            more.copy(
                    sections.in(),
                    hasReceipt || hasCopiedReceipt() ? BrokerAnnotations.NAMES_AND_RECEIPT : BrokerAnnotations.NAMES);
            sections.next();
        }
        more.write(Sections.MESSAGE_ANNOTATIONS, out);
        out.writeBytes(encoded(), sections.start(), encoded().length - sections.start());
    }
}
