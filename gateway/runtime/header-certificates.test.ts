import { expect, test } from "vitest";
import { makeAuthority } from "../../lib/testing/certificates.ts";
import { signerDeadlines } from "./header-certificates.ts";

test("a signer has its deadline until it is removed, and an unusable successor has expired", async () => {
  const [old, next] = [await makeAuthority(), await makeAuthority()];
  const deadlinesOf = (...certificates: string[]) => signerDeadlines("A", { form: "ExclusiveECDSA", certificates });
  const [ofOld, ofNext] = [...deadlinesOf(old.cert), ...deadlinesOf(next.cert)];
  expect(ofOld?.until).toBe(old.certificate.notAfter.getTime());
  expect(ofNext?.name).not.toBe(ofOld?.name);
  expect(deadlinesOf(old.cert, next.cert)).toEqual([ofOld, ofNext]);
  expect(deadlinesOf(old.cert, "not PEM")).toMatchObject([{ until: ofOld?.until }, { until: 0 }]);
});
