package io.jumpmq.broker.queue.elastic.balancing;

import io.jumpmq.broker.queue.elastic.balancing.Interruptions.Phase;
import io.jumpmq.broker.queue.elastic.lines.Bucket;
import io.jumpmq.broker.queue.elastic.lines.Buckets;
import io.jumpmq.broker.queue.elastic.members.ElasticMember;
import io.jumpmq.broker.queue.elastic.members.ElasticMembers;
import io.jumpmq.broker.queue.elastic.turns.Overtaking;
import io.jumpmq.broker.queue.settings.Balance;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Ends the waits of members that keep missing their turns under a limit; see {@link Overtaking}. Their backlog is not lag, so
 * the {@link LagBalancer} leaves it alone. Here, the waiting buckets go to the member that gets the turns.
 *
 * @param moves the new owners' ids, by bucket
 * @param waiting a member whose wait no move ends, because the balance forbids moves or it holds the buckets; or null
 * @param bucket one of its buckets that wait; otherwise -1
 */
public record OvertakenMembers(
        Map<Integer, String> moves, @Nullable ElasticMember waiting, int bucket) {

    /** To be called once in each of the {@link LagMeter}'s rounds. */
    public static OvertakenMembers find(Buckets buckets, ElasticMembers members, Phase phase, long nowMillis) {
        Map<Integer, String> moves = new HashMap<>();
        ElasticMember waiting = null;
        int waitingBucket = -1;
        for (Overtaking overtaking :
                Overtaking.sample(buckets.turns(), buckets.restraints(), members.present(), phase == Phase.LIMIT)) {
            ElasticMember member = (ElasticMember) overtaking.member();
            ElasticMember receiver = (ElasticMember) overtaking.receiver();
            boolean mayMove = members.roster().balance() == Balance.AUTO
                    && receiver.active() != null
                    && !receiver.failures().isSuspect();
            member.noteBehind(nowMillis);
            for (int id : overtaking.lineIds()) {
                Bucket bucket = buckets.table().line(id).bucket();
                if (mayMove && bucket.unsettled() == 0) {
                    moves.put(bucket.number(), receiver.id());
                } else if (waiting == null) {
                    waiting = member;
                    waitingBucket = bucket.number();
                }
            }
        }
        return new OvertakenMembers(moves, waiting, waitingBucket);
    }
}
