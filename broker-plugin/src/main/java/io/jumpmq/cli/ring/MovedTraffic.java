package io.jumpmq.cli.ring;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.management.api.rings.RingWarnings;
import io.jumpmq.management.api.rings.document.Forecast;
import io.jumpmq.management.api.rings.document.Warning;
import io.jumpmq.management.http.JsonRecords;
import io.jumpmq.ring.RingChange;
import io.jumpmq.text.Amounts;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The share of messages that a ring change would move, as text and as fields for JSON. */
final class MovedTraffic {
    /** No traffic information, as for a comparison of two rings. */
    static final MovedTraffic UNKNOWN = withoutTraffic(List.of());

    private static final int MAX_KEYS = 10;

    private final Forecast forecast;

    /** What a command's JSON shows of the forecast. */
    private final Record shown;

    private final @Nullable ScalingReport scaling;

    private record OfFile(List<Warning> warnings) {}

    private MovedTraffic(Forecast forecast, Record shown, @Nullable ScalingReport scaling) {
        this.forecast = forecast;
        this.shown = shown;
        this.scaling = scaling;
    }

    /** Reads the preview of an elastic queue's change, which has some of a ring's fields. */
    static MovedTraffic of(JsonNode preview) {
        return of(JsonRecords.read(preview, Forecast.class));
    }

    /** The forecast for a change of a live ring. */
    static MovedTraffic of(Forecast forecast) {
        return new MovedTraffic(forecast, forecast, null);
    }

    /**
     * The forecast for a change of a ring file. A file has no traffic, so it contains only the warnings that can be
     * derived from the ring's buckets.
     */
    static MovedTraffic ofFile(RingChange<String> change) {
        return withoutTraffic(new RingWarnings<>(change, RingFile::shown).ofBuckets());
    }

    private static MovedTraffic withoutTraffic(List<Warning> warnings) {
        return new MovedTraffic(
                new Forecast(null, List.of(), List.of(), 0, 0, null, List.of(), warnings), new OfFile(warnings), null);
    }

    MovedTraffic with(ScalingReport report) {
        return new MovedTraffic(forecast, shown, report);
    }

    /** Describes what {@code --minimal} has made of the weights; empty without that option. */
    String scaling() {
        return scaling == null ? "" : scaling.text();
    }

    /** A line for each warning about a ring change. */
    String warnings() {
        return forecast.warnings().isEmpty() ? "" : "\n" + warningLines(forecast.warnings());
    }

    static String warningLines(List<Warning> warnings) {
        return warnings.stream()
                .map(warning -> "WARNING: " + RingReport.printable(warning.message()) + ".\n")
                .collect(Collectors.joining());
    }

    /** The share of the messages whose keys move; empty if there has been no traffic. */
    OptionalDouble share() {
        Double share = forecast.movedMessageShare();
        return share == null ? OptionalDouble.empty() : OptionalDouble.of(share);
    }

    /** Whether the change may move a key that an operator has paused in its current queue. */
    boolean movesPausedKeys() {
        return !forecast.movedPausedKeys().isEmpty() || forecast.movedPausedKeysOmitted() > 0;
    }

    long strandedMessages() {
        return forecast.strandedMessages();
    }

    /**
     * A line with the shares of keys and of messages, a line for each hot key that moves, and an ordered
     * ring's expected wait.
     */
    String text(double keyShare) {
        return Amounts.percent(keyShare) + " of all keys move" + textAfter(", with");
    }

    /**
     * Returns the end of a line that the caller has begun: the conjunction and the share of messages that move, if that
     * is known. Further lines name the hot keys that move, the nodes that have not answered, and an ordered
     * ring's expected wait.
     */
    String textAfter(String conjunction) {
        StringBuilder text = new StringBuilder();
        share().ifPresent(share -> text.append(conjunction + " about " + Amounts.percent(share) + " of the messages"));
        text.append('\n');
        List<Forecast.HotKey> keys = forecast.movedHotKeys();
        keys.stream().limit(MAX_KEYS).map(MovedTraffic::line).forEach(text::append);
        if (keys.size() > MAX_KEYS) {
            text.append("and " + (keys.size() - MAX_KEYS) + " more (--format json lists all)\n");
        }
        for (String node : forecast.unansweredNodes()) {
            text.append("node " + name(node) + " has not answered: its messages are not counted\n");
        }
        Forecast.Wait wait = forecast.longestWait();
        return text + (wait == null ? "" : RingReport.printable(wait.description()) + "\n");
    }

    private static String line(Forecast.HotKey key) {
        return "hot key " + name(key.key()) + " ("
                + Amounts.percent(key.share()) + " of the messages) moves from "
                + name(key.from()) + " to " + name(key.to()) + "\n";
    }

    static String name(@Nullable String name) {
        return name == null ? RingReport.NO_DESTINATION : RingReport.printable(name);
    }

    void addTo(Map<String, Object> json) {
        json.putAll(JsonRecords.write(shown));
        if (scaling != null) {
            json.put("minimal", JsonRecords.write(scaling));
        }
    }
}
