package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.elastic.balancing.ArrivalTimes;
import io.jumpmq.broker.queue.elastic.diagnosis.ConsumerReview;
import io.jumpmq.broker.queue.elastic.diagnosis.TenantSurvey;
import io.jumpmq.broker.queue.elastic.keys.KeySpread;
import io.jumpmq.broker.queue.elastic.keys.MessageKeys;
import io.jumpmq.broker.queue.elastic.keys.TrafficMeter;
import io.jumpmq.broker.queue.elastic.lines.Buckets;
import io.jumpmq.broker.queue.elastic.lines.TenantBacklog;
import io.jumpmq.broker.queue.elastic.members.ElasticMembers;
import io.jumpmq.broker.queue.elastic.paging.BucketLoads;
import io.jumpmq.broker.queue.elastic.paging.BucketPaging;
import io.jumpmq.broker.queue.elastic.paging.EntrySource;
import io.jumpmq.broker.queue.tenant.Tenants;
import org.jspecify.annotations.Nullable;

/**
 * The parts of one elastic queue.
 *
 * @param tenants null unless the queue has tenants, and so is the survey
 */
record ElasticParts(
        Buckets buckets,
        ElasticMembers members,
        @Nullable Tenants<TenantBacklog> tenants,
        MessageKeys messageKeys,
        EntrySource entries,
        BucketPaging paging,
        BucketLoads loads,
        ArrivalTimes arrivals,
        KeySpread spread,
        TrafficMeter traffic,
        DeliveryRule rule,
        LagControl lag,
        ConsumerReview review,
        @Nullable TenantSurvey survey,
        EarlierMessages earlier,
        InheritedBacklog inherited) {}
