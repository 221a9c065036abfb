import com.google.protobuf.ByteString;
import gateway.v1.Document;
import gateway.v1.DocumentServiceGrpc;
import gateway.v1.Feed;
import gateway.v1.Outcome;
import gateway.v1.SubmitDocumentsRequest;
import gateway.v1.WatchFeedRequest;
import io.grpc.Grpc;
import io.grpc.TlsChannelCredentials;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Pay HOST:PORT FILE UETR: sends a pacs.008, and prints its outcome and its report from the feed. Reads ca.crt,
 * bank.crt and bank.key from the working directory.
 */
public class Pay {
  public static void main(String[] args) throws Exception {
    var credentials = TlsChannelCredentials.newBuilder()
        .trustManager(new File("ca.crt"))
        .keyManager(new File("bank.crt"), new File("bank.key"))
        .build();
    var channel = Grpc.newChannelBuilder(args[0], credentials).maxInboundMessageSize(Integer.MAX_VALUE).build();
    var client = DocumentServiceGrpc.newBlockingV2Stub(channel);

    var xml = ByteString.copyFrom(Files.readAllBytes(Path.of(args[1])));
    var submission = client.submitDocuments();
    submission.write(SubmitDocumentsRequest.newBuilder().addDocuments(Document.newBuilder().setId("1").setXml(xml)).build());
    submission.halfClose();
    var result = submission.read().getResults(0);
    var answer = result.getXml().toStringUtf8();
    System.out.println(result.getOutcome());
    // ACCEPTED and REJECTED come from a block. After BUSY or UNAVAILABLE, send the same file again.
    if (result.getOutcome() != Outcome.OUTCOME_ACCEPTED) {
      System.out.println(result.getDetail() + answer);
      System.exit(1);
    }
    // The feed may also have the rejection of an earlier attempt with this UETR.
    var attempt = answer.substring(answer.indexOf("<OrgnlMsgId>"), answer.indexOf("/OrgnlMsgId>"));

    var reports = client.watchFeed(WatchFeedRequest.newBuilder().setFeed(Feed.FEED_REPORTS).build());
    while (reports.hasNext()) {
      for (var entry : reports.read().getEntriesList()) {
        if (!entry.getUetrsList().contains(args[2]) || !entry.getXml().toStringUtf8().contains(attempt)) continue;
        System.out.println(entry.getXml().toStringUtf8());
        channel.shutdownNow();
        return;
      }
    }
  }
}
