package io.jumpmq.amqp;

import io.netty.buffer.ByteBuf;
import java.lang.reflect.Constructor;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.List;

/** Reads and writes one method: it pairs the record's components, in order, with the method's wire types. */
final class MethodCodec {
    private final int id;
    private final List<ArgumentType> layout;
    private final RecordComponent[] components;
    private final Constructor<? extends Method> constructor;

    MethodCodec(Class<? extends Method> type, List<ArgumentType> layout) {
        this.layout = layout;
        this.components = type.getRecordComponents();
        try {
            this.id = type.getField("ID").getInt(null);
            this.constructor = type.getConstructor(
                    Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new));
        } catch (ReflectiveOperationException e) {
            throw unwrapped(e);
        }
    }

    int id() {
        return id;
    }

    Method read(ByteBuf in) {
        Object[] values = new Object[components.length];
        int next = 0;
        for (ArgumentType type : layout) {
            Object value = type.read(in);
            if (type == ArgumentType.BITS) {
                for (int mask = 1; isBoolean(next); mask <<= 1) {
                    values[next++] = ((Integer) value & mask) != 0;
                }
            } else if (!type.isReserved()) {
                values[next++] = value;
            }
        }
        try {
            return constructor.newInstance(values);
        } catch (ReflectiveOperationException e) {
            throw unwrapped(e);
        }
    }

    void write(ByteBuf out, Method method) {
        int next = 0;
        for (ArgumentType type : layout) {
            if (type == ArgumentType.BITS) {
                int bits = 0;
                for (int mask = 1; isBoolean(next); mask <<= 1) {
                    bits |= (Boolean) value(method, next++) ? mask : 0;
                }
                type.write(out, bits);
            } else if (type.isReserved()) {
                out.writeZero(type.reservedBytes);
            } else {
                type.write(out, value(method, next++));
            }
        }
    }

    private boolean isBoolean(int index) {
        return index < components.length && components[index].getType() == boolean.class;
    }

    private Object value(Method method, int index) {
        try {
            return components[index].getAccessor().invoke(method);
        } catch (ReflectiveOperationException e) {
            throw unwrapped(e);
        }
    }

    /** Method records throw no exceptions, so the cause is a JVM error, such as a full heap, or a wrong declaration. */
    private static Error unwrapped(ReflectiveOperationException e) {
        return e.getCause() instanceof Error error ? error : new LinkageError("cannot access a method record", e);
    }
}
