/** The certificates with which an institution signs its business application headers. */
import { X509Certificate } from "node:crypto";
import type { Logger } from "pino";
import { SIGNATURE_FORMS, type VerifySignature } from "../iso20022/signature/forms.ts";
import type { GatewayConfig } from "./config.ts";
import { certificateRenewalDeadline } from "./tls-certificate-reload.ts";

type SignedHeaders = NonNullable<GatewayConfig["institutions"][number]["signedHeaders"]>;

const CURVES = ["prime256v1", "secp384r1", "secp521r1"];

/** Returns those that can be read and have a strong key of the form's kind. */
function usableCertificates({ form, certificates }: SignedHeaders): readonly X509Certificate[] {
  return certificates.flatMap((pem) => {
    try {
      const certificate = new X509Certificate(pem);
      const { asymmetricKeyType, asymmetricKeyDetails: { modulusLength = 0, namedCurve = "" } = {} } =
        certificate.publicKey;
      const isStrong = modulusLength >= 2_048 || CURVES.includes(namedCurve);
      return isStrong && asymmetricKeyType === SIGNATURE_FORMS[form].key ? certificate : [];
    } catch {
      return [];
    }
  });
}

/** An unusable certificate verifies nothing, and does not keep the gateway from serving other institutions. */
export async function loadVerifier(settings: SignedHeaders, log: Logger, now: () => number): Promise<VerifySignature> {
  const certificates = usableCertificates(settings);
  if (certificates.length < settings.certificates.length)
    log.error(
      { form: settings.form },
      "a certificate for signed headers is ignored: it is unreadable, or its key is weak or of another kind",
    );
  const { verifySignedDocument } = await import("../iso20022/signature/verify.ts");
  return (document) => verifySignedDocument(document, SIGNATURE_FORMS[settings.form], certificates, now());
}

/** Returns when the first institution's new certificate is overdue, seconds since the Unix epoch; else `Infinity`. */
export function signingDeadline({ institutions }: GatewayConfig): number {
  const deadlineOf = (settings: SignedHeaders) =>
    Math.max(0, ...usableCertificates(settings).map((one) => certificateRenewalDeadline(one.toString())));
  return Math.min(...institutions.flatMap(({ signedHeaders }) => (signedHeaders ? deadlineOf(signedHeaders) : [])));
}
