package io.jumpmq.config;

import io.jumpmq.release.ReleasedList;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.store.StoreSettings;
import java.lang.reflect.RecordComponent;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Released settings keep their keys, their defaults and the kinds of values that they accept: see {@link ReleasedList}.
 */
class ReleasedSettingsTest {
    private static final List<String> SAMPLE_VALUES = List.of("5000", "0.5", "64MB", "true", "infinity");

    @Test
    void releasedSettingsKeepTheirDefaultsAndValueKinds() throws Exception {
        ReleasedList settings = new ReleasedList("settings.txt");
        for (Option<?> option : Options.ALL) {
            settings.add(option.key(), describeDefault(option));
            SAMPLE_VALUES.stream()
                    .filter(value -> accepts(option, value))
                    .forEach(value -> settings.add(option.key(), "accepts " + value));
        }
        for (Record embedded : List.<Record>of(ConnectionSettings.DEFAULT, StoreSettings.DEFAULT)) {
            for (RecordComponent component : embedded.getClass().getRecordComponents()) {
                settings.add(
                        embedded.getClass().getSimpleName() + ".DEFAULT",
                        component.getName() + " = " + component.getAccessor().invoke(embedded));
            }
        }
        settings.verify();
    }

    private static <T> String describeDefault(Option<T> option) {
        T initial = option.initial();
        return initial == null ? "no default" : "default '" + option.kind().print(initial) + "'";
    }

    private static boolean accepts(Option<?> option, String value) {
        try {
            option.parse(value);
            return true;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }
}
