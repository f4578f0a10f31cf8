package io.jumpmq.broker.queue;

/** The keys of an {@link ElasticStory}, numbered from 0 and dealt to its tenants in turn. A key's first word is its tenant. */
record NumberedKeys(int count, int tenants) {
    int tenantOf(int key) {
        return key % tenants;
    }

    String nameOf(int key) {
        return tenantName(tenantOf(key)) + ".k" + key;
    }

    static String tenantName(int tenant) {
        return "t" + tenant;
    }

    static int numberOf(String name) {
        return Integer.parseInt(name.substring(name.indexOf('k') + 1));
    }
}
