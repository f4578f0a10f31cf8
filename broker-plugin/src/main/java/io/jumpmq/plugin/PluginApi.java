package io.jumpmq.plugin;

/**
 * The version of the plugin API, and the manifest attribute with which a jar declares the version that it was built
 * for.
 */
public final class PluginApi {
    /** Changes only when existing plugins would stop working. */
    public static final int VERSION = 1;

    /** The manifest attribute that holds the API version for which a jar was built. */
    public static final String MANIFEST_ATTRIBUTE = "JumpMQ-Plugin-Api";

    private PluginApi() {}
}
