import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.ring.DestinationCodec;
import io.jumpmq.ring.Ring;
import io.jumpmq.ring.RingPlan;
import io.jumpmq.ring.RingSnapshot;
import io.jumpmq.ring.RingState;
import io.jumpmq.ring.hash.HashAlgorithm;
import java.util.List;
import java.util.Map;

public class Shards {
    public static void main(String[] arguments) {
        // One thread changes a ring. A weight is a number of buckets.
        Ring<String> ring = new Ring<>(HashAlgorithm.JUMP);
        for (String shard : List.of("a", "b", "c", "d")) {
            ring.bind(shard, 100);
        }

        // Any thread routes on a state, which is immutable.
        RingState<String> state = ring.state();
        long hash = state.algorithm().hash("customer-42".getBytes(UTF_8));
        System.out.println("customer-42 is on " + state.destinationOf(hash));

        // Preview a change, and then apply it in one step. The weight 0 removes a shard.
        Map<String, Integer> wanted = Map.of("b", 0, "e", 100);
        for (var flow : RingPlan.of(state, wanted).change().movement().flows()) {
            System.out.println(Math.round(100 * flow.share()) + " % of the keys move from " + flow.from() + " to " + flow.to());
        }
        ring.setWeights(wanted);

        // A ring depends on its history, so store and share its snapshot, and not its weights.
        byte[] snapshot = RingSnapshot.encode(ring.state(), DestinationCodec.TEXT);
        Ring<String> copy = new Ring<>(RingSnapshot.decode(snapshot, DestinationCodec.TEXT));
        System.out.println("The copy has " + copy.state().weights());
    }
}
