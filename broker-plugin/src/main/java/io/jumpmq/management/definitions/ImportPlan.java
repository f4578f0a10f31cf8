package io.jumpmq.management.definitions;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.node.Node;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What an import has decided about the elements that it has read so far. Nothing changes until it is carried out. */
final class ImportPlan {
    private final Node node;
    private final int nodes;
    private final @Nullable String into;
    private final @Nullable StartupFiles startup;
    private final boolean isJumpMqExport;
    private final boolean isRabbitMqExport;
    private final boolean isRabbitMq4Export;
    private final ImportReport report = new ImportReport();

    /** The added elements, in the file's order. */
    private final List<ImportElement> added = new ArrayList<>();

    /** The last added element that defines each object. */
    private final Map<Object, ImportElement> byIdentity = new LinkedHashMap<>();

    private final List<Runnable> checks = new ArrayList<>();

    /** The queues and exchanges that the file declares. */
    private final Set<ObjectName> declared = new HashSet<>();

    /** The skipped queues and exchanges. Their bindings are skipped too. */
    private final Set<ObjectName> skipped = new HashSet<>();

    /** The queues and exchanges that are kept although they differ from the file. */
    private final Set<ObjectName> kept = new HashSet<>();

    /**
     * Begins a plan.
     *
     * @param into the virtual host that receives all elements, whichever one they name; null to import into the whole
     *     broker
     * @param startup null unless the document is a file of {@code load_definitions}
     */
    ImportPlan(Node node, Fields document, @Nullable String into, @Nullable StartupFiles startup) {
        this.node = node;
        this.nodes = node.cluster().members().size();
        this.into = into;
        this.startup = startup;
        this.isJumpMqExport = DefinitionExport.PRODUCT.equals(
                document.node().path("product_name").textValue());
        this.isRabbitMqExport = !isJumpMqExport && (document.has("rabbit_version") || document.has("rabbitmq_version"));
        this.isRabbitMq4Export = isRabbitMqExport
                && document.node().path("rabbit_version").asText().startsWith("4.");
    }

    Node node() {
        return node;
    }

    Catalog catalog() {
        return node.broker().catalog();
    }

    /** The number of the cluster's nodes. */
    int nodes() {
        return nodes;
    }

    @Nullable String into() {
        return into;
    }

    boolean isStartup() {
        return startup != null;
    }

    /** The files of {@code load_definitions}; empty for a user's import. */
    Optional<StartupFiles> startup() {
        return Optional.ofNullable(startup);
    }

    /** Collects what those files say; empty for a user's import. */
    Optional<FileComparison> comparison() {
        return startup().map(StartupFiles::comparison);
    }

    /** False if a start skips its unchanged files, and reads them only to report what is not in effect. */
    boolean applies() {
        return startup == null || startup.applies();
    }

    boolean isRabbitMqExport() {
        return isRabbitMqExport;
    }

    boolean isRabbitMq4Export() {
        return isRabbitMq4Export;
    }

    boolean isJumpMqExport() {
        return isJumpMqExport;
    }

    ImportReport report() {
        return report;
    }

    /** Adds an element, and returns the earlier one that defines the same object, or null. */
    @Nullable ImportElement add(ImportElement element, Object identity) {
        added.add(element);
        return byIdentity.put(identity, element);
    }

    /** Adds a check that needs the catalog as the import leaves it. */
    void afterwards(Runnable check) {
        checks.add(check);
    }

    void declare(ObjectName object) {
        declared.add(object);
        startup().ifPresent(files -> files.declare(object));
    }

    void skip(ObjectName object) {
        skipped.add(object);
    }

    void keep(ObjectName object) {
        kept.add(object);
    }

    boolean isSkipped(ObjectName object) {
        return skipped.contains(object);
    }

    boolean isKept(ObjectName object) {
        return kept.contains(object);
    }

    /** Whether the file declares an object, or the broker already has it. */
    boolean willExist(ObjectName object) {
        VirtualHost vhost = catalog().vhost(object.vhost());
        boolean exists = object.kind() == DestinationKind.QUEUE
                ? vhost != null && vhost.queue(object.name()) != null
                : existingExchange(object) != null;
        return exists || declared.contains(object);
    }

    @Nullable ExchangeRecord existingExchange(ObjectName exchange) {
        VirtualHost vhost = catalog().vhost(exchange.vhost());
        return vhost == null ? null : vhost.exchange(exchange.name());
    }

    /**
     * Runs the elements' commands if it {@link #applies}, and completes the report.
     *
     * @throws HttpError if a command is refused; the error names its element, and nothing has changed
     */
    void carryOut(String author) throws RingChangedException {
        if (applies()) {
            new ImportCommands(catalog(), added).carryOut(node.broker().commands(), author);
        }
        byIdentity.values().stream()
                .filter(element -> !element.isSkipped())
                .forEach(element -> report.imported(element.section(), element.item()));
        checks.forEach(Runnable::run);
    }
}
