package io.jumpmq.amqp;

import io.jumpmq.testing.WireSamples;
import io.jumpmq.value.FieldTable;
import java.lang.reflect.Constructor;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MethodBytesTest {
    @Test
    void everyMethodIsEncodedAndDecodedAsInTheLastRelease() throws Exception {
        WireSamples samples = new WireSamples();
        for (Class<?> type : Method.class.getPermittedSubclasses()) {
            Constructor<?> constructor = type.getDeclaredConstructors()[0];
            add(samples, constructor, -1);
            for (int i = 0; i < constructor.getParameterCount(); i++) {
                if (constructor.getParameterTypes()[i] == boolean.class) {
                    add(samples, constructor, i);
                }
            }
        }
        samples.assertAsReleased("amqp-methods.txt");
    }

    /**
     * Adds a sample of one method, with a different value for each argument. The boolean argument at index {@code flag}
     * is true, and the others are false.
     */
    private static void add(WireSamples samples, Constructor<?> constructor, int flag) throws Exception {
        Object[] values = new Object[constructor.getParameterCount()];
        for (int i = 0; i < values.length; i++) {
            values[i] = switch (constructor.getParameterTypes()[i].getSimpleName()) {
                case "boolean" -> i == flag;
                case "int" -> 0x8180 + i;
                case "long" -> 0x8786858483828180L + i;
                case "String" -> "é" + i;
                case "byte[]" -> new byte[] {0, -1, (byte) i};
                default -> FieldTable.of(Map.of("n", i));
            };
        }
        Method sample = (Method) constructor.newInstance(values);
        samples.add(
                sample.dottedName(),
                sample,
                (out, method) -> method.writeArguments(out.writeInt(method.id())),
                Method::read);
    }
}
