/** Lists that `openssl ca` has written. */
import { X509Certificate } from "node:crypto";
import { describe, expect, test } from "vitest";
import { serialOf } from "../../lib/net/revocation-list.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { createOpensslAuthority, hasOpenssl, inDays } from "../testing/openssl-authority.ts";
import { MAX_LIST_BYTES } from "./download.ts";
import { isOlder, type VerifiedList, verifyList } from "./verify.ts";

const verified = (list: Buffer, { x509 }: { readonly x509: X509Certificate }) =>
  runCooperatively(verifyList(list, x509, Date.now()));
const refusal = (reason: string) => ({ kind: "unusable", reason: expect.stringContaining(reason) });

describe.skipIf(!hasOpenssl)("a revocation list (needs openssl)", () => {
  test.each([
    ["ECDSA", "ec -pkeyopt ec_paramgen_curve:P-384", "-md sha384"],
    ["RSA", "rsa:2048", "-md sha512"],
    ["RSA-PSS", "rsa:2048", "-sigopt rsa_padding_mode:pss"],
    ["Ed25519", "ed25519", ""],
  ])("is read in PEM and DER, and not once it is altered: %s", async (_, key, flags) => {
    const authority = createOpensslAuthority({ key });
    const stolen = authority.issue("stolen");
    authority.revoke(stolen);
    const pem = authority.list(flags);
    const der = authority.toDer(pem);
    const serial = serialOf(new X509Certificate(stolen.cert));
    for (const list of [pem, der])
      expect(await verified(list, authority)).toMatchObject({ number: 1n, serials: new Set([serial]) });
    der[der.indexOf(Buffer.from(serial.slice(-16), "hex"))]! ^= 1;
    expect(await verified(der, authority)).toEqual(refusal("has not signed"));
  });

  test("counts only if it is the authority's own, complete and timely", async () => {
    const authority = createOpensslAuthority();
    const only = (what: string) => authority.list("", `issuingDistributionPoint = critical,@point\n[point]\n${what}`);
    const due = (days: number) => authority.list(`-crl_lastupdate ${inDays(-30)} -crl_nextupdate ${inDays(days)}`);
    const refused: [Buffer, string][] = [
      [createOpensslAuthority().list(), "has not signed"],
      [createOpensslAuthority({ subject: "/CN=other" }).list(), "another issuer"],
      [authority.list("-md sha1"), "SHA-256"],
      [authority.list("", "2.5.29.27 = ASN1:INTEGER:1"), "delta"],
      [authority.list("", "1.2.3.4 = critical,ASN1:NULL"), "critical extension"],
      [only("onlyCA = TRUE"), "other certificates"],
      [only("onlysomereasons = superseded"), "some reasons"],
      [only("indirectCRL = TRUE"), "indirect"],
      [authority.list(`-crl_lastupdate ${inDays(0.01)}`), "future"],
      [due(-7.01), "out of date"],
      [Buffer.from("<html>Moved</html>"), "no revocation list"],
      [Buffer.from(authority.x509.raw), "no revocation list"],
    ];
    for (const [list, reason] of refused) expect(await verified(list, authority)).toEqual(refusal(reason));
    for (const list of [due(-6.99), only("onlyuser = TRUE")])
      expect(await verified(list, authority)).toMatchObject({ kind: "verified" });
    const unfit = createOpensslAuthority({ usage: "keyCertSign" });
    expect(await verified(unfit.list(), unfit)).toEqual(refusal("key usage"));
    const whole = authority.toDer(authority.list());
    for (let length = 0; length < whole.length; length++)
      expect(await verified(whole.subarray(0, length), authority)).toEqual(refusal("no revocation list"));
  });

  test.each([true, false])("is older than its successor of the same second, with numbers: %s", async (isNumbered) => {
    const authority = createOpensslAuthority({ isNumbered });
    const flags = `-crl_lastupdate ${inDays(0)}`;
    const before = (await verified(authority.list(flags), authority)) as VerifiedList;
    authority.revokeMany(1);
    const after = (await verified(authority.list(flags), authority)) as VerifiedList;
    expect([isOlder(before, after), isOlder(after, before), isOlder(after, after)]).toEqual([true, false, false]);
  });

  test("of the largest size is read in many steps", () => {
    const authority = createOpensslAuthority();
    authority.revokeMany(39_000);
    const list = authority.toDer(authority.list());
    expect(list.length / MAX_LIST_BYTES).toBeCloseTo(0.99, 1);
    const work = verifyList(list, authority.x509, Date.now());
    let [step, steps] = [work.next(), 0];
    for (; !step.done; step = work.next()) steps++;
    expect([(step.value as VerifiedList).serials.size, steps > 500]).toEqual([39_000, true]);
  });
});
