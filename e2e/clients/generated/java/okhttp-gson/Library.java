import java.io.FileInputStream;
import org.openapitools.client.*;

/** openapi-generator's default library. */
class Library {
  static ApiClient connect(Driver.Connection connection) throws Exception {
    var client = new ApiClient().setBasePath(connection.url()).setReadTimeout(90_000);
    client.setApiKey(connection.bic());
    if (connection.tls() == null) return client;
    try (var authority = new FileInputStream(connection.tls() + "/ca.crt")) {
      return client.setKeyManagers(bank.Pem.keyManagers(connection.tls())).setSslCaCert(authority);
    }
  }

  static <T> T parse(String json, Class<T> type) {
    return JSON.deserialize(json, type);
  }

  static String write(Object value) {
    return JSON.serialize(value);
  }
}
