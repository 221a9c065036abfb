import com.prowidesoftware.swift.model.mx.AbstractMX;
import com.prowidesoftware.swift.model.mx.JaxbContextCacheImpl;
import com.prowidesoftware.swift.model.mx.JaxbContextLoader;
import java.nio.charset.StandardCharsets;

/** Reads documents into Prowide's types and writes them again. NUL separates them in both directions. */
public class RewriteDocuments {
  public static void main(String[] args) throws Exception {
    JaxbContextLoader.INSTANCE.setCacheImpl(new JaxbContextCacheImpl());
    for (var document : new String(System.in.readAllBytes(), StandardCharsets.UTF_8).split("\0")) {
      var message = AbstractMX.parse(document);
      System.out.print((message == null ? "" : message.document()) + "\0");
    }
  }
}
