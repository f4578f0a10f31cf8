package io.jumpmq.broker.catalog;

import io.jumpmq.broker.catalog.Retirement.DeferredBind;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.plugin.Destination;
import io.jumpmq.ring.RingChange;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Decides what the changes of any command do to {@linkplain Retirement retirements}. It changes no state.
 *
 * <ul>
 *   <li>Binding or deleting the queue, or deleting its ring, ends a retirement.
 *   <li>Emptying the ring ends the retirements that defer a bind, because their backlogs have nowhere to go.
 *   <li>The deferred binds of a retirement take effect when it ends.
 *   <li>No exchange joins the ring during a retirement, because messages can move only to queues.
 * </ul>
 */
public final class RetirementEffects {
    private final Catalog catalog;
    private final List<Change> changes;
    private final Set<Change> endings = new LinkedHashSet<>();

    /** The endings that are caused by an empty ring. */
    private final Set<Change> returns = new LinkedHashSet<>();

    private RetirementEffects(Catalog catalog, List<Change> changes) {
        this.catalog = catalog;
        this.changes = changes;
    }

    /**
     * Returns a command's changes, preceded by the end of each retirement that they interrupt, and followed by the
     * deferred binds that take effect.
     *
     * @throws AmqpException PRECONDITION_FAILED if they bind an exchange to a ring during a retirement
     */
    public static List<Change> complete(Catalog catalog, List<Change> changes) {
        RetirementEffects effects = new RetirementEffects(catalog, changes);
        changes.forEach(effects::endInterrupted);
        if (catalog.cluster().has(CatalogFeature.LASTING_RETIREMENTS)) {
            effects.changedRings().forEach((ring, draft) -> effects.checkTargets(ring, draft.change()));
        }
        return effects.all();
    }

    private void endInterrupted(Change change) {
        if (change instanceof Change.QueueDeleted deleted) {
            endOfQueue(catalog.requireVhost(deleted.vhost()), deleted.name());
        } else if (change instanceof Change.BindingAdded added && added.kind() == DestinationKind.QUEUE) {
            endOfQueue(catalog.requireVhost(added.vhost()), added.destination());
        } else if (change instanceof Change.OfRing ofRing && !(change instanceof Change.BindingRemoved)) {
            endOfMembers(catalog.requireVhost(ofRing.vhost()), ofRing);
        } else if (change instanceof Change.ExchangeDeleted deleted) {
            VirtualHost vhost = catalog.requireVhost(deleted.vhost());
            vhost.retirements().allOf(deleted.name()).forEach(one -> endings.add(RetirementRules.end(vhost, one)));
        }
    }

    private void endOfQueue(VirtualHost vhost, String name) {
        QueueRecord queue = vhost.queue(name);
        Retirement last = queue == null ? null : vhost.retirements().lastOf(queue);
        if (last != null) {
            RetirementRules.interrupt(vhost, last).forEach(endings::add);
        }
    }

    /**
     * Ends the retirement of each queue that this change puts on a ring, or leaves on it. Setting weights or restoring
     * a ring can bind a retiring queue, and this need not be the ring from which it is retiring.
     */
    private void endOfMembers(VirtualHost vhost, Change.OfRing change) {
        if ((!vhost.retirements().isEmpty() || vhost.retirements().hasFinished())
                && vhost.requireExchange(change.exchange()).hasRing()) {
            RingDraft draft = new RingDraft(vhost, change.exchange());
            draft.apply(change);
            draft.change().after().weights().keySet().stream()
                    .map(RingMember::destination)
                    .filter(Destination::isQueue)
                    .map(Destination::name)
                    .sorted()
                    .forEach(name -> endOfQueue(vhost, name));
        }
    }

    /** The rings that the command changes while a retirement continues on them. */
    private Map<ExchangeRecord, RingDraft> changedRings() {
        Map<ExchangeRecord, RingDraft> drafts = new LinkedHashMap<>();
        for (Change change : changes) {
            if (change instanceof Change.OfRing ofRing) {
                VirtualHost vhost = catalog.requireVhost(ofRing.vhost());
                if (!continuing(vhost, ofRing.exchange()).isEmpty()) {
                    drafts.computeIfAbsent(
                                    vhost.requireExchange(ofRing.exchange()), ring -> new RingDraft(vhost, ring.name()))
                            .apply(ofRing);
                }
            }
        }
        return drafts;
    }

    private List<Retirement> continuing(VirtualHost vhost, String exchange) {
        return vhost.retirements().of(exchange).stream()
                .filter(one -> !endings.contains(RetirementRules.end(vhost, one)))
                .toList();
    }

    /** Handles a change of the destinations to which a ring's retiring queues move their messages. */
    private void checkTargets(ExchangeRecord ring, RingChange<RingMember> change) {
        VirtualHost vhost = catalog.requireVhost(ring.vhost());
        List<Retirement> running = continuing(vhost, ring.name());
        change.weights().forEach((member, weight) -> {
            if (weight.before() == 0 && !member.destination().isQueue()) {
                throw new AmqpException(
                        ReplyCode.PRECONDITION_FAILED,
                        "cannot bind exchange '" + member.destination().name() + "' to " + ring + ": queue '"
                                + running.get(0).queue() + "' is retiring, and its messages can move only to queues;"
                                + " wait for the end of the retirement, or cancel it");
            }
        });
        for (Retirement one : running) {
            if (change.after().bucketCount() == 0 && !one.binds().isEmpty()) {
                RetirementRules.interrupt(vhost, one).forEach(endings::add);
                returns.add(RetirementRules.end(vhost, one));
            }
        }
    }

    private List<Change> all() {
        List<Change> all = new ArrayList<>(endings);
        all.addAll(changes);
        for (Change change : List.copyOf(all)) {
            if (change instanceof Change.RetirementEnded ended) {
                VirtualHost vhost = catalog.requireVhost(ended.vhost());
                Retirement running =
                        RetirementRules.runningOn(vhost, ended.exchange(), DestinationKind.QUEUE, ended.queue());
                if (running != null
                        && (returns.contains(ended)
                                || changes.stream().noneMatch(other -> supersedesBinds(other, running)))) {
                    running.binds()
                            .forEach(bind -> bindingOf(vhost, running, bind, returns.contains(ended))
                                    .ifPresent(all::add));
                }
            }
        }
        return all;
    }

    /**
     * Whether a change cancels a retirement's deferred binds: it deletes the queue or the ring, or itself changes the
     * ring's destinations or weights.
     */
    private static boolean supersedesBinds(Change change, Retirement running) {
        return (change instanceof Change.QueueDeleted queue && queue.name().equals(running.queue()))
                || (change instanceof Change.ExchangeDeleted exchange
                        && exchange.name().equals(running.exchange()))
                || (change instanceof Change.OfRing ofRing && ofRing.exchange().equals(running.exchange()));
    }

    /** Validates the bind again, because the ring may have grown to its limit since it was accepted. */
    private static Optional<Change.BindingAdded> bindingOf(
            VirtualHost vhost, Retirement running, DeferredBind bind, boolean isRingEmptied) {
        Optional<Change.BindingAdded> binding = vhost.ringWeights()
                .pinned(new Change.BindingAdded(
                        vhost.name(),
                        running.exchange(),
                        DestinationKind.QUEUE,
                        running.queue(),
                        bind.key(),
                        bind.arguments()));
        if (binding.isPresent() && !isRingEmptied) {
            Command.Weight weight = new Command.Weight(
                    DestinationKind.QUEUE,
                    running.queue(),
                    Integer.parseInt(binding.get().key()));
            Rings.requireRoom(Rings.require(vhost, running.exchange()).state(), Rings.wanted(vhost, List.of(weight)));
        }
        return binding;
    }
}
