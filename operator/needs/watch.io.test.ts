/** What the operator finds unmet, over a real HTTP API. */
import { hash } from "node:crypto";
import { expect, onTestFinished, test } from "vitest";
import { storedSwarm } from "../api/testing/quickstart.ts";
import { readSample } from "../api/testing/samples.ts";
import { clusterPlatform } from "../cluster/platform.ts";
import type { ApiClient } from "../kube/api-client.ts";
import { systemClock } from "../kube/clock.ts";
import { createFixture } from "../kube/testing/fixture.ts";
import { cardInputOf, keyOf } from "../sites/testing/cards.ts";
import { createNeedsWatch } from "./watch.ts";

const namespace = "payments";
const bank = "QSWADEFFXXX";
const trial = cardInputOf(readSample("trial")).spec;
const institutions = [{ ...trial.genesis.institutions[0]!, key: keyOf("bank") }];
/** It needs the operator's Secret, and that of one bank. */
const small = { ...trial, trialKeys: false, genesis: { ...trial.genesis, institutions, delegate: undefined } };

async function setUp(name: string, spec = small as typeof trial) {
  const fixture = await createFixture();
  onTestFinished(() => fixture[Symbol.asyncDispose]());
  const refusal = { status: 0 };
  const request: ApiClient["request"] = async (sent) =>
    refusal.status === 0
      ? fixture.api.request(sent)
      : {
          kind: "failed",
          failure: { kind: "refused", ...refusal, reason: "", message: "no", causes: [], retryAfterMs: 0 },
        };
  const api = { ...fixture.api, request };
  const watch = createNeedsWatch({ api, clock: systemClock, signal: fixture.stop.signal, issuesCertificates: true });
  const planned = { swarm: storedSwarm(name, namespace), spec, platform: clusterPlatform("image", "operators") };
  /** `keys` has the names that `keyOf` knows the chain's keys by. */
  function find(keys?: { readonly operator: string; readonly bank: string }) {
    const chain = keys && { operatorKey: keyOf(keys.operator), institutionKeys: new Map([[bank, keyOf(keys.bank)]]) };
    const readChain = chain && (async () => ({ ...chain, directory: undefined }));
    return watch.findUnmet({ ...planned, readChain, reported: [], mustBeFresh: true });
  }
  function putSecret(secret: string, key: string, text: string): void {
    const path = { resource: "/v1/secrets", namespace, name: secret };
    const fields = { metadata: { name: secret, namespace }, data: { [key]: btoa(text) } };
    if (fixture.server.objects.create(path, fields, "a-person").status === 409)
      fixture.server.objects.merge(path, fields, "a-person");
  }
  return { find, putSecret, refusal };
}

async function setUpWithKeys() {
  const prepared = await setUp("trial");
  prepared.putSecret("trial-governance", "key", hash("sha256", "operator"));
  prepared.putSecret("trial-institutions", `${bank}.hex`, hash("sha256", "bank"));
  return prepared;
}

test("all thirteen Secrets of a site are named at once", async () => {
  const manifest = readSample("production/frankfurt");
  const { find } = await setUp("frankfurt", cardInputOf(manifest).spec);
  const [{ message = "" } = {}] = await find();
  const stores = manifest.match(/(?<=credentialsSecret: ).*/g) ?? [];
  const all = [...stores, "production-operator", "frankfurt-institutions", "gateway-server", "registry"];
  expect(all).toHaveLength(13);
  expect(message.match(/(?<=Secret )\S+(?=: It does not exist)/g)).toEqual(all.toSorted());
  expect(message).toContain("The authority ca of QSWADEFFXXX is a sample's placeholder.");
});

test("a Secret without its key is missing, and one with another key than the genesis names is wrong", async () => {
  const { find, putSecret } = await setUp("trial");
  putSecret("trial-governance", "seed", hash("sha256", "operator"));
  putSecret("trial-institutions", `${bank}.hex`, hash("sha256", "another"));
  expect(await find()).toEqual([
    {
      reason: "KeyMismatch",
      message: expect.stringContaining(`another key than spec.genesis names under ${bank}.hex`),
    },
    { reason: "PrerequisitesMissing", message: expect.stringContaining("Secret trial-governance: It lacks key.") },
  ]);
});

test("keys that were overwritten are reported, and those that the chain has rotated are not", async () => {
  const { find, putSecret } = await setUpWithKeys();
  expect(await find()).toEqual([]);
  putSecret("trial-governance", "key", hash("sha256", "next operator"));
  putSecret("trial-institutions", `${bank}.hex`, hash("sha256", "next bank"));
  const [finding] = await find({ operator: "operator", bank: "bank" });
  expect(finding?.reason).toBe("KeyMismatch");
  expect(finding?.message).toMatch(/trial-governance: .* under key\. .*trial-institutions: .* under QSWADEFFXXX.hex/);
  expect(finding?.message).not.toMatch(/[0-9a-f]{64}/);
  expect(await find({ operator: "next operator", bank: "next bank" })).toEqual([]);
});

test("no chain is founded on a read that failed, but a running swarm hears only of a refusal", async () => {
  const { find, refusal } = await setUpWithKeys();
  const keys = { operator: "operator", bank: "bank" };
  refusal.status = 503;
  expect(await find()).toMatchObject([{ reason: "PrerequisitesMissing" }]);
  expect(await find(keys)).toEqual([]);
  refusal.status = 403;
  expect(await find(keys)).toMatchObject([{ message: expect.stringContaining("It cannot be read") }]);
});
