import java.io.*;
import java.security.*;
import java.security.cert.X509Certificate;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.transform.TransformerFactory;
import javax.xml.transform.dom.DOMSource;
import javax.xml.transform.stream.StreamResult;
import org.apache.xml.security.c14n.Canonicalizer;
import org.apache.xml.security.signature.*;
import org.apache.xml.security.transforms.Transforms;
import org.apache.xml.security.utils.resolver.*;
import org.w3c.dom.*;

/** `Sign FORM-N.xml…`: signs each file in place with Apache Santuario, by the key `RSA` or `EC` of `keys.p12`. */
public class Sign {
  static final String SHA256 = "http://www.w3.org/2001/04/xmlenc#sha256";
  static final char[] PASSWORD = "for-tests".toCharArray();

  public static void main(String[] files) throws Exception {
    org.apache.xml.security.Init.init();
    var keys = KeyStore.getInstance(new File("keys.p12"), PASSWORD);
    for (var name : files) {
      var document = DocumentBuilderFactory.newDefaultNSInstance().newDocumentBuilder().parse(new File(name));
      sign(document, name.split("-")[0], keys);
      TransformerFactory.newInstance().newTransformer().transform(new DOMSource(document), new StreamResult(new File(name)));
    }
  }

  static void sign(Document document, String form, KeyStore keys) throws Exception {
    var alias = form.endsWith("RSA") ? "RSA" : "EC";
    var method = form.endsWith("RSA") ? XMLSignature.ALGO_ID_SIGNATURE_RSA_SHA256 : XMLSignature.ALGO_ID_SIGNATURE_ECDSA_SHA256;
    var canonical = switch (form) {
      case "InclusiveRSA" -> Canonicalizer.ALGO_ID_C14N_OMIT_COMMENTS;
      case "C14N11RSA" -> Canonicalizer.ALGO_ID_C14N11_OMIT_COMMENTS;
      default -> Canonicalizer.ALGO_ID_C14N_EXCL_OMIT_COMMENTS;
    };
    var signature = new XMLSignature(document, "", method, canonical);
    first(document, "Sgntr").appendChild(signature.getElement());
    signature.addKeyInfo((X509Certificate) keys.getCertificate(alias));
    var hasParts = form.equals("ThreeReferencesRSA");
    if (hasParts) {
      signature.getKeyInfo().setId("key");
      signature.addDocument("#key", transforms(document, canonical), SHA256);
      // In Pix the empty URI is the header, and the missing one is the document.
      signature.addResourceResolver(new ResourceResolverSpi() {
        public boolean engineCanResolveURI(ResourceResolverContext context) {
          return context.uriToResolve == null || context.uriToResolve.isEmpty();
        }

        public XMLSignatureInput engineResolveURI(ResourceResolverContext context) {
          return new XMLSignatureNodeInput(first(document, context.uriToResolve == null ? "Document" : "AppHdr"));
        }
      });
    }
    signature.addDocument("", transforms(document, Transforms.TRANSFORM_ENVELOPED_SIGNATURE, canonical), SHA256);
    if (hasParts) signature.addDocument(null, transforms(document, canonical), SHA256);
    signature.sign(keys.getKey(alias, PASSWORD));
  }

  static Node first(Document document, String name) {
    return document.getElementsByTagNameNS("*", name).item(0);
  }

  static Transforms transforms(Document document, String... algorithms) throws Exception {
    var all = new Transforms(document);
    for (var algorithm : algorithms) all.addTransform(algorithm);
    return all;
  }
}
