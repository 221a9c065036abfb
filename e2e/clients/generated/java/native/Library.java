import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.FileInputStream;
import java.net.http.HttpClient;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import javax.net.ssl.*;
import org.openapitools.client.ApiClient;

/** openapi-generator's library `native`: the JDK's HTTP client, and Jackson. */
class Library {
  private static final ObjectMapper MAPPER = new ApiClient().getObjectMapper();

  static ApiClient connect(Driver.Connection connection) throws Exception {
    var builder = HttpClient.newBuilder();
    if (connection.tls() != null) builder.sslContext(sslContext(connection.tls()));
    var http = builder.build();
    // Otherwise each API object would open connections of its own.
    var client = new ApiClient() {
      @Override
      public HttpClient getHttpClient() {
        return http;
      }
    };
    client.updateBaseUri(connection.url());
    return client.setRequestInterceptor(request -> request.header("x-institution", connection.bic()));
  }

  private static SSLContext sslContext(String folder) throws Exception {
    var authorities = KeyStore.getInstance("JKS");
    authorities.load(null);
    try (var authority = new FileInputStream(folder + "/ca.crt")) {
      authorities.setCertificateEntry("gateway", CertificateFactory.getInstance("X.509").generateCertificate(authority));
    }
    var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(authorities);
    var context = SSLContext.getInstance("TLS");
    context.init(bank.Pem.keyManagers(folder), trust.getTrustManagers(), null);
    return context;
  }

  static <T> T parse(String json, Class<T> type) throws Exception {
    return MAPPER.readValue(json, type);
  }

  static String write(Object value) throws Exception {
    return MAPPER.writeValueAsString(value);
  }
}
