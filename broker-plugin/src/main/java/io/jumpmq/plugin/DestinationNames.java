package io.jumpmq.plugin;

/**
 * Converts destinations to and from text for {@link Router#snapshot}, because destination objects do not survive a
 * restart.
 */
public interface DestinationNames {
    /** Returns a text that identifies this queue or exchange. */
    String write(Destination destination);

    /**
     * Returns the destination for a text that {@link #write} returned.
     *
     * @throws IllegalArgumentException if {@link #write} cannot have produced the text
     */
    Destination read(String text);
}
