import { X509Certificate } from "node:crypto";
import { rootCertificates } from "node:tls";
import { expect, test } from "vitest";
import { controlsSchema } from "./ledger/state/institutions/controls.ts";
import { type ControlledSettings, controlsFor, findObjections, widen } from "./permitted-settings.ts";

const [signer = "", stranger = ""] = rootCertificates;
const screening = { url: "https://sanctions.example/check", secretName: "sanctions", instant: true };
const webhook = { url: "https://bank.example/feed", requestsUrl: "https://bank.example/decide" };
const settings = { zone: "EU", screening, webhook, signedHeaders: { certificates: [signer] } };
const chain = controlsFor(settings);

test.each<[Partial<ControlledSettings>, string]>([
  [{ screening: undefined }, "demands screening"],
  [{ screening: { ...screening, url: `${screening.url}?threshold=1` } }, "does not list the screening service"],
  [{ screening: { ...screening, secretName: "rival" } }, "does not list the screening Secret rival"],
  [{ screening: { ...screening, secretName: undefined } }, "demands the screening Secret sanctions"],
  [{ screening: { ...screening, instant: false } }, "demands the screening of SCT Inst"],
  [{ zone: undefined }, "demands the zone EU"],
  [{ zone: "US" }, "does not list the zone US"],
  [{ webhook: { ...webhook, url: "https://bank.example/other" } }, "does not list the webhook"],
  [{ webhook: { requestsUrl: "https://thief.example/decide" } }, "does not list the webhook"],
  [{ signedHeaders: undefined }, "demands signed headers"],
  [{ signedHeaders: { certificates: [signer, stranger] } }, "does not list the header signer"],
])("edit %# is not permitted until the controls are widened for it", (edit, reason) => {
  const wanted = controlsFor({ ...settings, ...edit });
  expect(findObjections(chain, wanted)).toMatchObject([{ reason: expect.stringContaining(reason) }]);
  const widened = widen(chain, wanted);
  expect(controlsSchema.parse(widened)).toEqual(widened);
  expect(findObjections(widened, wanted)).toEqual([]);
});

test("a gateway may check more than the chain demands, but sends data nowhere else for it", () => {
  const objections = findObjections(controlsFor({}), chain);
  expect(objections.map(({ control }) => control)).toEqual(["zones", "screening", "webhooks"]);
  expect(findObjections(controlsFor({ ...settings, screening: { ...screening, instant: false } }), chain)).toEqual([]);
});

test("the chain gets a signer's usual fingerprint, and no token of a webhook", () => {
  expect(chain.headerSigners).toEqual([new X509Certificate(signer).fingerprint256.replaceAll(":", "").toLowerCase()]);
  const { webhooks } = controlsFor({ webhook: { url: "https://bank:secret@bank.example/feed?token=secret" } });
  expect(webhooks).toEqual(["https://bank.example/feed"]);
});
