package io.jumpmq.management.api.status;

import io.jumpmq.broker.queue.stats.ElasticFigures;
import io.jumpmq.broker.queue.stats.KeyChangeFigures;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The status of a queue on which a change of the key or tenant is still taking effect. */
public final class KeyChangeDocument {
    private KeyChangeDocument() {}

    /** Adds the field {@code key_change} while that is so. */
    public static void addTo(Map<String, @Nullable Object> document, ElasticFigures figures) {
        KeyChangeFigures left = figures.keyChange();
        if (left != null) {
            Map<String, Object> map = new LinkedHashMap<>();
            map.put("earlier_deliveries", left.earlierDeliveries());
            map.put("unsorted_messages", left.unsortedMessages());
            map.put("summary", summary(left));
            document.put("key_change", map);
        }
    }

    private static String summary(KeyChangeFigures left) {
        return VerdictDocument.sentences(
                "The queue's key or tenant has changed.",
                left.unsortedMessages() == 0
                        ? ""
                        : String.format(
                                Locale.ROOT,
                                "Messages to sort: %,d. New messages wait behind them.",
                                left.unsortedMessages()),
                left.earlierDeliveries() == 0
                        ? ""
                        : String.format(
                                Locale.ROOT,
                                "Earlier deliveries to settle: %,d. Their keys wait for that, at most until the consumer timeout.",
                                left.earlierDeliveries()));
    }
}
