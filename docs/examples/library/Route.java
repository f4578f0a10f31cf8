import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.ring.Ring;
import io.jumpmq.ring.hash.HashAlgorithm;

/** The README's example of the ring as a library. */
public class Route {
    public static void main(String[] arguments) {
        Ring<String> ring = new Ring<>(HashAlgorithm.JUMP);
        ring.bind("a", 100);
        ring.bind("b", 300);
        long hash = HashAlgorithm.JUMP.hash("customer-42".getBytes(UTF_8));
        String owner = ring.state().destinationOf(hash);
        double moved = ring.bind("c", 100).movement().total();
        System.out.println("customer-42 is on " + owner + "; adding c moves " + Math.round(100 * moved) + " % of the keys");
    }
}
