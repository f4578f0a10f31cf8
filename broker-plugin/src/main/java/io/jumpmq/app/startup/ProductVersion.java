package io.jumpmq.app.startup;

/** The version in the jar's manifest. */
public final class ProductVersion {

    private ProductVersion() {}

    public static String get() {
        String version = ProductVersion.class.getPackage().getImplementationVersion();
        return version == null ? "development" : version;
    }
}
