package io.jumpmq.bench.report;

import java.util.Locale;

/** A chart's drawing surface, with colours for a light and a dark theme. */
final class Svg {
    /** The chart's CSS. It sets its own background, because a page's theme can differ from the system's. */
    private static final String STYLE = """
            <style>
            svg { --paper: #fff; --ink: #1f2328; --grid: #d0d7de; --ahead: #54aeff; --behind: #fb8f44; --reference: #8c959f }
            @media (prefers-color-scheme: dark) {
              svg { --paper: #0d1117; --ink: #e6edf3; --grid: #3d444d; --ahead: #1f6feb; --behind: #bd561d; --reference: #768390 }
            }
            text { font: 12px sans-serif; fill: var(--ink) }
            .paper { fill: var(--paper) } .ahead { fill: var(--ahead) } .behind { fill: var(--behind) }
            .reference { fill: var(--reference) } .title { font-size: 17px; font-weight: bold } .label { font-size: 14px }
            .grid { stroke: var(--grid) } .range { stroke: var(--ink) }
            </style>
            """;

    private final StringBuilder svg = new StringBuilder();

    Svg(int width, int height) {
        svg.append("<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 " + width + " " + height + "\">\n");
        svg.append(STYLE);
        box("paper", 0, 0, width, height);
    }

    void box(String style, double x, double y, double width, double height) {
        svg.append(String.format(
                Locale.ROOT,
                "<rect class=\"%s\" x=\"%.0f\" y=\"%.0f\" width=\"%.0f\" height=\"%.0f\"/>\n",
                style,
                x,
                y,
                width,
                height));
    }

    void line(String style, double x1, double y1, double x2, double y2) {
        svg.append(String.format(
                Locale.ROOT,
                "<line class=\"%s\" x1=\"%.0f\" y1=\"%.0f\" x2=\"%.0f\" y2=\"%.0f\"/>\n",
                style,
                x1,
                y1,
                x2,
                y2));
    }

    void text(double x, double y, String anchor, String text) {
        element("", x, y, anchor, text);
    }

    /** Adds text that starts at this point, in one of the larger styles. */
    void heading(String style, double x, double y, String text) {
        element(" class=\"" + style + "\"", x, y, "start", text);
    }

    private void element(String attributes, double x, double y, String anchor, String text) {
        String escaped = text.replace("&", "&amp;").replace("<", "&lt;");
        svg.append(String.format(
                Locale.ROOT,
                "<text%s x=\"%.0f\" y=\"%.0f\" text-anchor=\"%s\">%s</text>\n",
                attributes,
                x,
                y,
                anchor,
                escaped));
    }

    String document() {
        return svg + "</svg>\n";
    }
}
