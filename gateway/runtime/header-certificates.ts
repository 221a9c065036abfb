/** The certificates with which an institution signs its business application headers. */

import { X509Certificate } from "node:crypto";
import type { Logger } from "pino";
import { trustedDeadline } from "../../lib/service/certificate-deadlines.ts";
import { type Deadline, unreadable } from "../../lib/service/deadlines.ts";
import { SIGNATURE_FORMS, type VerifySignature } from "../iso20022/signature/forms.ts";
import type { GatewayConfig } from "./config.ts";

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

/** Returns the deadline of each certificate, since the bank may sign with any. Those that are unusable have expired. */
export function signerDeadlines(bic: string, settings: SignedHeaders): Deadline[] {
  const holder = { kind: "header-signer", party: bic, name: "signedHeaders" } as const;
  const deadlines = usableCertificates(settings).map((certificate) => trustedDeadline(holder, certificate));
  return deadlines.length < settings.certificates.length ? [...deadlines, { ...holder, ...unreadable }] : deadlines;
}
