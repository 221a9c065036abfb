import java.security.MessageDigest;
import java.util.HexFormat;
import org.bouncycastle.crypto.CipherParameters;
import org.bouncycastle.crypto.Signer;
import org.bouncycastle.crypto.params.*;
import org.bouncycastle.crypto.signers.Ed25519Signer;
import org.bouncycastle.crypto.signers.MLDSASigner;
import org.bouncycastle.util.Arrays;

/**
 * Hybrid signatures of docs/reference/formats.md with Bouncy Castle. Arguments are hexadecimal:
 * `sign SEED SECOND-SEED DIGEST` prints the key and the signature, `verify KEY DIGEST SIGNATURE` true or false.
 */
public class Hybrid {
  static final HexFormat HEX = HexFormat.of();

  public static void main(String[] args) throws Exception {
    byte[] a = HEX.parseHex(args[1]), b = HEX.parseHex(args[2]), c = HEX.parseHex(args[3]);
    System.out.print(args[0].equals("sign") ? sign(a, b, c) : verify(a, b, c));
  }

  static String sign(byte[] seed, byte[] secondSeed, byte[] digest) throws Exception {
    var ed = new Ed25519PrivateKeyParameters(seed);
    var ml = new MLDSAPrivateKeyParameters(MLDSAParameters.ml_dsa_65, secondSeed);
    byte[] keys = Arrays.concatenate(new byte[] {1, 0, 0}, ed.generatePublicKey().getEncoded(), ml.getPublicKey());
    byte[] bound = hash("first-signature", keyOf(keys), digest);
    byte[] first = over(new Ed25519Signer(), true, ed, bound).generateSignature();
    byte[] second = over(new MLDSASigner(), true, ml, hash("second-signature", bound, first)).generateSignature();
    return HEX.formatHex(keyOf(keys)) + " " + HEX.formatHex(Arrays.concatenate(first, keys, second));
  }

  static boolean verify(byte[] key, byte[] digest, byte[] signature) throws Exception {
    if (signature.length != 5360 || !Arrays.areEqual(key, keyOf(Arrays.copyOfRange(signature, 64, 2051)))) return false;
    var ed = new Ed25519PublicKeyParameters(signature, 67);
    var ml = new MLDSAPublicKeyParameters(MLDSAParameters.ml_dsa_65, Arrays.copyOfRange(signature, 99, 2051));
    byte[] first = Arrays.copyOf(signature, 64), second = Arrays.copyOfRange(signature, 2051, 5360);
    byte[] bound = hash("first-signature", key, digest);
    return over(new Ed25519Signer(), false, ed, bound).verifySignature(first)
        && over(new MLDSASigner(), false, ml, hash("second-signature", bound, first)).verifySignature(second);
  }

  static byte[] keyOf(byte[] keys) throws Exception {
    return Arrays.concatenate(HEX.parseHex("ed0d5a65"), Arrays.copyOf(hash("hybrid-key", keys), 28));
  }

  static byte[] hash(String domain, byte[]... parts) throws Exception {
    var sha256 = MessageDigest.getInstance("SHA-256");
    sha256.update(("validator-swarm/v1/" + domain).getBytes("UTF-8"));
    return sha256.digest(Arrays.concatenate(parts));
  }

  static Signer over(Signer signer, boolean signs, CipherParameters key, byte[] message) {
    signer.init(signs, key);
    signer.update(message, 0, message.length);
    return signer;
  }
}
