package bank;

import java.io.ByteArrayInputStream;
import java.nio.file.*;
import java.security.*;
import java.security.cert.*;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import javax.net.ssl.*;

public class Pem {
  /** Reads the certificate chain `tls.crt` and its key `tls.key`, which must be in PKCS #8. */
  public static KeyManager[] keyManagers(String folder) throws Exception {
    var certificates = new ByteArrayInputStream(Files.readAllBytes(Path.of(folder, "tls.crt")));
    var chain = CertificateFactory.getInstance("X.509").generateCertificates(certificates).toArray(X509Certificate[]::new);
    var pem = Files.readString(Path.of(folder, "tls.key"));
    if (!pem.contains("BEGIN PRIVATE KEY")) throw new KeyException("Convert tls.key: openssl pkcs8 -topk8 -nocrypt");
    var encoded = new PKCS8EncodedKeySpec(Base64.getMimeDecoder().decode(pem.split("-----")[2]));
    var key = KeyFactory.getInstance(chain[0].getPublicKey().getAlgorithm()).generatePrivate(encoded);
    var store = KeyStore.getInstance("JKS"); // only in memory, so without a password
    store.load(null);
    store.setKeyEntry("bank", key, new char[0], chain);
    var factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    factory.init(store, new char[0]);
    return factory.getKeyManagers();
  }
}
