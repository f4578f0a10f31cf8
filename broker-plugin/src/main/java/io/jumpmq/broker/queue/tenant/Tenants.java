package io.jumpmq.broker.queue.tenant;

import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.log.StateRecords;
import io.jumpmq.broker.queue.settings.TenantSettings;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An elastic queue's tenants, by name and by number. The log stores a tenant's number with each of its messages, in place
 * of the bucket, so a new leader can tell the tenants' backlogs apart without reading them. An idle tenant keeps its
 * number until many others have come.
 *
 * @param <T> the backlog's kind of tenant
 */
public final class Tenants<T extends Tenant> {
    /** Stands for every tenant without a number of its own. The numbers of the others are lower. */
    public static final int NO_NUMBER = 65_535;

    /** For each new tenant, this many of the least recently used ones are examined, and forgotten if they are idle. */
    private static final int EXAMINED = 4;

    private final Function<String, T> create;
    private final TenantRecords records;
    private final Capacities capacities;

    /** The least recently used tenant is first. */
    private final Map<String, T> byName = new LinkedHashMap<>(16, 0.75f, true);

    private final Map<Integer, T> byNumber = new HashMap<>();

    /** The numbers of the tenants, and those that stored messages have although the name is lost. */
    private final BitSet taken = new BitSet();

    private TenantSettings settings;

    public Tenants(TenantSettings settings, StateRecords states, Capacities capacities, Function<String, T> create) {
        this.capacities = capacities;
        this.settings = settings;
        this.create = create;
        this.records = new TenantRecords(states);
    }

    public void adopt(TenantSettings next) {
        settings = next;
        byName.values().forEach(tenant -> tenant.adopt(next.rulesOf(tenant.name())));
    }

    /** The tenants with messages, and some idle ones. No other method may be called during an iteration. */
    public Collection<T> all() {
        return Collections.unmodifiableCollection(byName.values());
    }

    public @Nullable T find(String name) {
        return byName.get(name);
    }

    /** Finds a tenant, or adds it without a number. */
    public T of(String name) {
        T tenant = byName.get(name);
        if (tenant == null) {
            forgetIdle();
            tenant = add(name);
        }
        return tenant;
    }

    private T add(String name) {
        T tenant = create.apply(name);
        tenant.adopt(settings.rulesOf(name));
        byName.put(name, tenant);
        return tenant;
    }

    private void forgetIdle() {
        for (int examined = 0; examined < EXAMINED && byName.size() >= capacities.rememberedTenants(); examined++) {
            T eldest = byName.values().iterator().next();
            byName.remove(eldest.name());
            if (!eldest.isIdle()) {
                byName.put(eldest.name(), eldest);
            } else if (byNumber.remove(eldest.number()) != null) {
                taken.clear(eldest.number());
                records.save(eldest.number(), byNumber::get);
            }
        }
    }

    /**
     * Gives an idle tenant a number, if one is free. The log gets the name now, so before the tenant's next message. A
     * tenant with messages gets none, because a new leader could not keep its older and newer messages in order.
     */
    public void number(T tenant) {
        if (tenant.number() == NO_NUMBER && tenant.isIdle() && taken.nextClearBit(0) < capacities.tenantNumbers()) {
            assign(tenant, taken.nextClearBit(0));
            records.save(tenant.number(), byNumber::get);
        }
    }

    private void assign(T tenant, int number) {
        tenant.setNumber(number);
        byNumber.put(number, tenant);
        taken.set(number);
    }

    // The log.

    /** Reads a state record that the log had when the queue started. */
    public void recovered(LogListener.Stored record) {
        records.recovered(record);
    }

    /** Adds the tenants of the {@linkplain #recovered recovered} records. */
    public void restore() {
        records.takeRecovered().forEach((number, name) -> assign(add(name), number));
    }

    /** The tenant whose number a stored message has; null if that is {@link #NO_NUMBER}, or its name is lost. */
    public @Nullable T ofStored(int number) {
        taken.set(number);
        return byNumber.get(number);
    }
}
