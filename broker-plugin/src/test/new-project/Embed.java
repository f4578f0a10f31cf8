import io.jumpmq.app.JumpMq;

/** Starts and stops a broker with its HTTP API, which needs the libraries that the artifact's pom or jar must bring. */
public class Embed {
    public static void main(String[] arguments) {
        try (JumpMq broker =
                JumpMq.builder().host("127.0.0.1").port(0).management(0).start()) {
            System.out.println("listening at " + broker.uri());
        }
    }
}
