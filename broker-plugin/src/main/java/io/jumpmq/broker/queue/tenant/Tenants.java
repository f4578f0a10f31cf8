package io.jumpmq.broker.queue.tenant;

import io.jumpmq.broker.queue.log.StateRecords;
import io.jumpmq.broker.queue.log.StoredTimes;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.settings.TenantSettings;
import io.jumpmq.broker.queue.stats.TenantFigures.Hold;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An elastic queue's tenants, by name and by number. The log stores a tenant's number with each of its messages, in place
 * of the bucket, so a new leader can tell the tenants' backlogs apart without reading them. An idle tenant keeps its
 * number until many others have come, or memory is short.
 *
 * @param <T> the backlog's kind of tenant
 */
public final class Tenants<T extends Tenant> {
    /** Stands for every tenant without a number of its own. The numbers of the others are lower. */
    public static final int NO_NUMBER = 65_535;

    /** A new tenant replaces at most this many idle ones. The search for those ends at as many in a row that must stay. */
    private static final int EXAMINED = 4;

    /** The measured memory of a tenant with a short name, without its messages and their lines. */
    private static final int TENANT_BYTES = 550;

    private final Function<String, T> create;
    private final TenantRecords records;
    private final StoredTimes times;
    private final int numbers;
    private final int remembered;

    /** The least recently used tenant is first. */
    private final Map<String, T> byName = new LinkedHashMap<>(16, 0.75f, true);

    private final Map<Integer, T> byNumber = new HashMap<>();

    /** The numbers of the tenants, and those that stored messages have although the name is lost. */
    private final BitSet taken = new BitSet();

    private TenantSettings settings;
    private long footprint;

    /**
     * Creates a table without tenants.
     *
     * @param numbers how many tenants the log's index can tell apart
     * @param remembered beyond this many tenants, each new one replaces idle ones
     */
    public Tenants(
            TenantSettings settings, StateRecords states, int numbers, int remembered, Function<String, T> create) {
        this.numbers = numbers;
        this.remembered = remembered;
        this.settings = settings;
        this.create = create;
        this.times = states.times();
        this.records = new TenantRecords(states);
    }

    public void adopt(TenantSettings next) {
        settings = next;
        byName.values().forEach(tenant -> tenant.adopt(rulesOf(tenant.name())));
    }

    /** The catalog has the end of a pause by the system clock, and a tenant needs it by the queue's. */
    private TenantRules rulesOf(String tenant) {
        TenantRules rules = settings.rulesOf(tenant);
        long untilMillis = times.fromCatalog(rules.pausedUntilMillis());
        return untilMillis == rules.pausedUntilMillis()
                ? rules
                : new TenantRules(rules.weight(), rules.limits(), rules.maxLength(), untilMillis);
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
            forgetDownTo(Math.max(remembered, byName.size() + 1 - EXAMINED) - 1, Tenant::mayBeForgotten);
            tenant = add(name);
        }
        return tenant;
    }

    private T add(String name) {
        T tenant = create.apply(name);
        tenant.adopt(rulesOf(name));
        byName.put(name, tenant);
        footprint += bytesOf(tenant);
        return tenant;
    }

    private static long bytesOf(Tenant tenant) {
        return (long) TENANT_BYTES + tenant.name().length();
    }

    /** Any thread may call it, and the value may be slightly stale. */
    public long footprint() {
        return footprint;
    }

    /**
     * Forgets idle tenants if all tenants take more than this much memory. One that must still wait for its rate stays, unless
     * the limit is 0, because its next message would not wait.
     */
    public void forgetIdle(long keepBytes, long nowMillis) {
        if (keepBytes == 0) {
            forget(byName.values().stream().filter(Tenant::mayBeForgotten).toList());
        } else if (footprint > keepBytes) {
            int most = (int) (byName.size() * (keepBytes / 2.0) / footprint);
            forgetDownTo(most, tenant -> tenant.mayBeForgotten() && tenant.restraint(nowMillis) != Hold.RATE);
        }
    }

    /** Forgets the least recently used tenants that pass a test, until {@code most} are left. */
    private void forgetDownTo(int most, Predicate<Tenant> mayGo) {
        List<T> leaving = new ArrayList<>(0);
        for (int stayed = 0; stayed < EXAMINED && byName.size() > most; ) {
            T eldest = byName.values().iterator().next();
            byName.remove(eldest.name());
            if (mayGo.test(eldest)) {
                leaving.add(eldest);
                stayed = 0;
            } else {
                byName.put(eldest.name(), eldest);
                stayed++;
            }
        }
        forget(leaving);
    }

    private void forget(List<T> leaving) {
        BitSet freed = new BitSet(0);
        for (T tenant : leaving) {
            byName.remove(tenant.name());
            footprint -= bytesOf(tenant);
            if (byNumber.remove(tenant.number()) != null) {
                taken.clear(tenant.number());
                freed.set(TenantRecords.firstOfPage(tenant.number()));
            }
        }
        freed.stream().forEach(number -> records.save(number, byNumber::get));
    }

    /**
     * Gives an idle tenant a number, if one is free. The log gets the name now, so before the tenant's next message. A
     * tenant with messages gets none, because a new leader could not keep its older and newer messages in order.
     */
    public void number(T tenant) {
        if (tenant.number() == NO_NUMBER && tenant.isIdle() && taken.nextClearBit(0) < numbers) {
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
