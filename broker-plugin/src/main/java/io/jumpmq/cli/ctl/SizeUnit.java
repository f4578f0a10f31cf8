package io.jumpmq.cli.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Locale;

/** The units in which RabbitMQ's tools print memory and disk space. */
enum SizeUnit {
    BYTES("bytes", 1),
    KILOBYTES("kb", 1e3),
    MEGABYTES("mb", 1e6),
    GIGABYTES("gb", 1e9),
    TERABYTES("tb", 1e12);

    private final String symbol;
    private final double size;

    SizeUnit(String symbol, double size) {
        this.symbol = symbol;
        this.size = size;
    }

    /** The unit that {@code --unit} asks for. The option's own default is a unit of time, for another verb. */
    static SizeUnit of(CtlCommand ctl) {
        if (!ctl.isGiven("--unit")) {
            return GIGABYTES;
        }
        for (SizeUnit unit : values()) {
            if (unit.symbol.equalsIgnoreCase(ctl.unit) || unit.name().equalsIgnoreCase(ctl.unit)) {
                return unit;
            }
        }
        throw CtlException.usage("unit '" + ctl.unit + "' is not supported: it must be one of bytes, kb, mb, gb, tb");
    }

    String format(JsonNode bytes) {
        return this == BYTES
                ? bytes.asLong() + " " + symbol
                : String.format(Locale.ROOT, "%.4f %s", bytes.asLong() / size, symbol);
    }
}
