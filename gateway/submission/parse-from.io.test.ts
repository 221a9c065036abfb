/** Signed headers at a gateway. `e2e/payments/schemes/signatures.e2e.ts` has all forms, signed by another implementation. */
import { hash, sign } from "node:crypto";
import { connect } from "node:http2";
import { join } from "node:path";
import { expect, test } from "vitest";
import { type Issued, makeAuthority } from "../../lib/testing/certificates.ts";
import { MAX_SIGNED_BYTES } from "../iso20022/signature/forms.ts";
import { openSubmission } from "../testing/grpc-client.ts";
import { asSender, harness, statusesIn } from "../testing/harness.ts";
import { writeHeader } from "../testing/pacs008-fixtures.ts";
import { sample } from "../testing/sample-documents.ts";
import { parseFrom } from "./parse-from.ts";

const it = harness({ startsGateway: false });
const bic = "QSWADEFFXXX";
const [old, next, stranger] = await Promise.all([makeAuthority(), makeAuthority(), makeAuthority()]);

/** Signs the first payment, which is written in canonical form. */
function signed({ key }: Issued): string {
  const [w3, exclusive] = ["http://www.w3.org/", "2001/10/xml-exc-c14n#"];
  const xml = `<Envelope>${writeHeader(undefined, "<Sgntr></Sgntr>")}${sample("first-payment")}</Envelope>`;
  const by = (name: string, algorithm: string) => `<${name} Algorithm="${w3}${algorithm}"></${name}>`;
  const transforms = `<Transforms>${by("Transform", "2000/09/xmldsig#enveloped-signature")}${by("Transform", exclusive)}</Transforms>`;
  const reference = `<Reference URI="">${transforms}${by("DigestMethod", "2001/04/xmlenc#sha256")}<DigestValue>${hash("sha256", xml, "base64")}</DigestValue></Reference>`;
  const info = `<SignedInfo xmlns="${w3}2000/09/xmldsig#">${by("CanonicalizationMethod", exclusive)}${by("SignatureMethod", "2001/04/xmldsig-more#ecdsa-sha256")}${reference}</SignedInfo>`;
  const value = sign("sha256", Buffer.from(info), { key, dsaEncoding: "ieee-p1363" }).toString("base64");
  return xml.replace(
    "<Sgntr>",
    `$&<Signature xmlns="${w3}2000/09/xmldsig#">${info}<SignatureValue>${value}</SignatureValue></Signature>`,
  );
}

function register(certificates: readonly string[], now?: () => number) {
  const signedHeaders = { form: "ExclusiveECDSA", certificates };
  return it.restart({ institutions: [{ bic, keyFile: join(it.folder, bic), signedHeaders }] }, undefined, now);
}

const post = async (xml: string) => statusesIn(await it.post(xml));

test("no route takes a document that is unsigned, altered, or too costly to verify", async () => {
  await register([old.cert]);
  const good = signed(old);
  const session = connect(`http://127.0.0.1:${it.served.grpcPort}`);
  const grpc = openSubmission(session, asSender);
  const padded = (xml: string) => good.replace("<AppHdr", `${xml}$&`);
  for (const [xml, code] of [
    [sample("first-payment"), "DS0A"],
    [sample("pacs.002"), "DS0A"],
    [sample("camt.056"), "DS0A"],
    [good.replace(/<Signature .*<\/Signature>/, ""), "DS0A"],
    [good.replace("1000000.00", "9000000.00"), "DS0B"],
    [good.replace("<SignatureValue>", "$&AAAA"), "DS0B"],
    [signed(stranger), "DS0B"],
    [`<!DOCTYPE Envelope>${good}`, "FF01"],
    [padded(`<a>${"x".repeat(1_024)}</a>`.repeat(MAX_SIGNED_BYTES / 1_024)), "FF01"],
    [padded("<a/>".repeat(10_000)), "FF01"],
    [padded("<a>".repeat(24) + "</a>".repeat(24)), "FF01"],
    [padded(`<a ${Array.from({ length: 17 }, (_, at) => `a${at}=""`).join(" ")}/>`), "FF01"],
    [padded(`<a xmlns:b="urn:${"x".repeat(1_000)}">${"<b:c/>".repeat(600)}</a>`), "DS0B"],
  ] as const) {
    expect(await post(xml)).toBe(code);
    expect((await grpc.ask({ xml })).xml).toContain(`<RjctgPtyRsn>${code}<`);
    expect(await parseFrom(it.gateway.institutions.get(bic)!, it.gateway.config, Buffer.from(xml))).toMatchObject({
      kind: "declined",
      reason: code,
    });
  }
  expect((await grpc.ask({ xml: good })).xml).toContain("ACSC");
  session.destroy();
});

test("each registered certificate counts while it is valid, and an unreadable one admits nothing", async () => {
  await register([old.cert, "not PEM", next.cert]);
  expect([await post(signed(old)), await post(signed(next))]).toEqual(["ACSC", "ACSC"]);
  await register([next.cert], () => next.certificate.notAfter.getTime() + 1_000);
  expect([await post(signed(old)), await post(signed(next))]).toEqual(["DS0B", "DS0D"]);
  await register(["not PEM"]);
  expect([await post(signed(next)), await post(sample("first-payment"))]).toEqual(["DS0B", "DS0A"]);
  expect(await it.metrics()).toContain(`"header-signer",party="${bic}",name="signedHeaders",stage="due"} 0\n`);
});
