// Verify.java SECRET ID TIMESTAMP SIGNATURE < BODY
import com.standardwebhooks.Webhook;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

class Verify {
  public static void main(String[] args) throws Exception {
    var headers = Map.of(
        "webhook-id", List.of(args[1]),
        "webhook-timestamp", List.of(args[2]),
        "webhook-signature", List.of(args[3]));
    new Webhook(args[0]).verify(new String(System.in.readAllBytes(), StandardCharsets.UTF_8), headers);
  }
}
