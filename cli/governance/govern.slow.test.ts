import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { sha256 } from "@noble/hashes/sha2.js";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { parse } from "yaml";
import { ed25519Signer, verifyEd25519 } from "../../lib/keys/ed25519.ts";
import { digest } from "../../protocol/consensus/types.ts";
import { checkAuthorization } from "../../protocol/ledger/governance-authorization.ts";
import { actionSchema, parseTransaction } from "../../protocol/ledger/governance-transaction.ts";
import { testChain } from "../../protocol/ledger/testing/chain.ts";
import { outputSchemas } from "../output/schemas.ts";
import {
  type Cluster,
  createCluster,
  failure,
  parseDocumentedOutput,
  swarmResource,
} from "../testing/api-server-fixture.ts";
import { healthyStatus, quickstart } from "../testing/swarm-status-fixture.ts";
import { readChange } from "./change-document.ts";

const seeds = ["11", "22", "33"].map((byte) => byte.repeat(32));
const keys = seeds.map((seed) => Buffer.from(ed25519Signer(Buffer.from(seed, "hex")).publicKey).toString("hex"));
const chainId = digest("ab".repeat(32));
const annotation = "validatorswarm.io/governance";
const fund = "{ kind: fund, institution: QSWADEFFXXX, currency: EUR, amount: 1000.5 }";

let cluster: Cluster;
const file = (name: string) => join(cluster.home.path, name);
const govern = (...args: string[]) => cluster.run(["govern", "quickstart", ...args]);

function setGovernance(threshold: number, transaction?: { id: string; outcome: string; message: string }): void {
  const governance = { threshold, keys, sequence: 5, ...(transaction ? { transaction } : {}) };
  cluster.put(swarmResource, "quickstart", { ...quickstart(), status: healthyStatus({ governance }) });
}

/** Answers the submitted transaction as an operator does; resolves with its bytes. */
function respondAsOperator(outcome: string, message: string): Promise<Uint8Array> {
  return new Promise((resolve) => {
    const stop = cluster.server.objects.onEntry(({ object }) => {
      const text = JSON.parse(JSON.stringify(object)).metadata.annotations?.[annotation];
      if (text === undefined) return;
      stop();
      const bytes = Buffer.from(text, "base64");
      resolve(bytes);
      const id = Buffer.from(sha256(bytes)).toString("hex");
      setImmediate(() => setGovernance(1, { id, outcome, message }));
    });
  });
}

beforeEach(async () => {
  cluster = await createCluster();
  setGovernance(1);
  for (const [index, seed] of seeds.entries()) writeFileSync(file(`${index}.hex`), `${seed}\n`);
  writeFileSync(file("fund.yaml"), fund);
});
afterEach(() => cluster[Symbol.asyncDispose]());

test("one key of one: signed, submitted, answered", async () => {
  const submitted = respondAsOperator("Granted", "");
  const ended = await govern("--sign", file("1.hex"), "-f", file("fund.yaml"));
  expect(ended).toEqual({
    code: 0,
    out: "validatorswarm/quickstart: granted\n",
    err: 'kind: fund\ninstitution: QSWADEFFXXX\ncurrency: EUR\namount: "1000.50"\n',
  });
  const parsed = parseTransaction(await submitted);
  if (parsed.kind !== "ok") throw new Error("no transaction");
  expect(parsed.value).toMatchObject({ chainId, sequence: 5, action: { kind: "fund", amount: 100_050 } });
  const governance = { threshold: 1, keys, sequence: 5 };
  expect(
    checkAuthorization({ governance, set: testChain().ledger.state.set }, chainId, parsed.value, verifyEd25519),
  ).toBe("");
});

test("an institution rotates its signing key", async () => {
  const [, own = "", next] = keys;
  writeFileSync(
    file("rotate.yaml"),
    `{ kind: rotate-institution, bic: QSWADEFFXXX, key: ${next}, overlapSeconds: 60 }`,
  );
  const submitted = respondAsOperator("Granted", "");
  expect(await govern("--as-owner", "--sign", file("1.hex"), "-f", file("rotate.yaml"))).toMatchObject({ code: 0 });
  const parsed = parseTransaction(await submitted);
  if (parsed.kind !== "ok") throw new Error("no transaction");
  const { authority, action, signatures, signedBytes } = parsed.value;
  expect([authority, action]).toMatchObject(["institution", { currentKey: own, key: next }]);
  const signed = signatures.map(({ signature }) => verifyEd25519(Buffer.from(own, "hex"), signedBytes, signature));
  expect(signed).toEqual([true]);
});

test("an institution names a delegate with its limits, and says when it did", async () => {
  const [, own = "", delegate = ""] = keys;
  const limits =
    "[{ currency: EUR, perPaymentLimit: 10000.00, perDayLimit: 250000 }, { currency: JPY, perPaymentLimit: 5 }]";
  const change = `{ kind: delegate-institution, bic: QSWADEFFXXX, delegate: { key: ${delegate}, limits: ${limits} } }`;
  writeFileSync(file("delegate.yaml"), change);
  const submitted = respondAsOperator("Granted", "");
  const { code, err } = await govern("--as-owner", "--sign", file("1.hex"), "-f", file("delegate.yaml"));
  expect([code, err]).toEqual([0, expect.stringContaining('perPaymentLimit: "10000.00"')]);
  const parsed = parseTransaction(await submitted);
  if (parsed.kind !== "ok") throw new Error("no transaction");
  const state = { bic: "QSWADEFFXXX", key: own, certificateSubject: "", suspended: false };
  const now = {
    governance: { threshold: 1, keys, sequence: 5 },
    set: testChain().ledger.state.set,
    institutions: [state],
  };
  expect(checkAuthorization(now, chainId, parsed.value, verifyEd25519)).toBe("");
  expect(parsed.value.action).toMatchObject({
    delegate: {
      key: delegate,
      limits: [
        { perPaymentLimit: 1_000_000, perDayLimit: 25_000_000 },
        { currency: "JPY", perPaymentLimit: 5 },
      ],
    },
  });
});

test("a refusal is reported, in JSON too", async () => {
  void respondAsOperator("Refused", "QSWADEFFXXX has no account in EUR");
  const { code, out } = await govern("--sign", file("0.hex"), "-f", file("fund.yaml"), "--output", "json");
  const message = "QSWADEFFXXX has no account in EUR";
  expect([code, parseDocumentedOutput(outputSchemas.govern, out)]).toMatchObject([4, { outcome: "Refused", message }]);
});

test("two of three sign in turn, and only the last submits", async () => {
  setGovernance(2);
  const first = await govern("--sign", file("2.hex"), "-f", file("fund.yaml"));
  expect([first.code, first.err]).toEqual([0, expect.stringContaining("1 of 2 signatures are missing")]);
  expect(cluster.server.requests.some(({ verb }) => verb === "patch")).toBe(false);
  writeFileSync(file("signed"), first.out);
  void respondAsOperator("Granted", "");
  const second = await govern("--sign", file("0.hex"), "--transaction", file("signed"));
  expect([second.code, second.err]).toEqual([0, expect.stringContaining('amount: "1000.50"')]);
});

test("reports a timeout", async () => {
  const ended = await govern("--sign", file("0.hex"), "-f", file("fund.yaml"), "--timeout", "0.2");
  expect(ended).toMatchObject(failure(5, "No answer within 0.2 s"));
});

test("reports at once that another transaction replaced this one, which is no longer submitted", async () => {
  const stop = cluster.server.objects.onEntry(({ object }) => {
    if (JSON.parse(JSON.stringify(object)).metadata.annotations?.[annotation] === undefined) return;
    stop();
    const annotations = { [annotation]: "QW5vdGhlcg==" };
    setImmediate(() => cluster.put(swarmResource, "quickstart", { metadata: { annotations } }));
  });
  const ended = await govern("--sign", file("0.hex"), "-f", file("fund.yaml"));
  expect(ended).toMatchObject(failure(5, "Another transaction has taken its place"));
});

describe("nothing is submitted", () => {
  test.each<[string, string, string]>([
    [
      "an amount finer than the currency's",
      "{ kind: fund, institution: QSWADEFFXXX, currency: EUR, amount: 1.005 }",
      "1.005: Must be",
    ],
    [
      "an amount of no currency",
      "{ kind: fund, institution: QSWADEFFXXX, currency: XYZ, amount: 100 }",
      "100: Must be an amount",
    ],
    ["an unknown kind", "{ kind: print-money }", "kind: Must be one of add-institution, "],
    ["a missing field", "{ kind: suspend-institution }", "bic: Missing. Add text."],
    ["no YAML", "{", "The change is not valid YAML"],
  ])("%s", async (_, change, message) => {
    writeFileSync(file("change.yaml"), change);
    const ended = await govern("--sign", file("0.hex"), "-f", file("change.yaml"));
    expect([ended.code, ended.out, ended.err]).toEqual([2, "", expect.stringContaining(message)]);
  });

  test("a key outside the governance set, and a transaction signed for an earlier sequence number", async () => {
    writeFileSync(file("other.hex"), "44".repeat(32));
    const other = await govern("--sign", file("other.hex"), "-f", file("fund.yaml"));
    expect([other.code, other.err]).toEqual([2, expect.stringContaining("not one of the 3 that govern")]);
    setGovernance(2);
    const { out } = await govern("--sign", file("0.hex"), "-f", file("fund.yaml"));
    writeFileSync(file("signed"), out);
    const later = { threshold: 2, keys, sequence: 6 };
    cluster.put(swarmResource, "quickstart", { status: healthyStatus({ governance: later }) });
    const late = await govern("--sign", file("1.hex"), "--transaction", file("signed"));
    expect([late.code, late.err]).toEqual([4, expect.stringContaining("All signers must sign a new one")]);
    expect(cluster.server.requests.some(({ verb }) => verb === "patch")).toBe(false);
  });
});

test("docs/operations/governance.md names every kind, and its examples can be signed", () => {
  const page = readFileSync(join(import.meta.dirname, "../../docs/operations/governance.md"), "utf8");
  const table = page.slice(page.indexOf("| `kind`"));
  for (const { shape } of actionSchema.options) expect(table).toContain(`\`${shape.kind.value}\``);
  const examples = [...page.matchAll(/<<END\n(.*?)^END$/gms)].map(([, text = ""]) =>
    text.replaceAll("$BIC", "QSWNNL2AXXX").replaceAll(/\$(KEY|DELEGATE)/g, keys[0] ?? ""),
  );
  expect(examples.length).toBeGreaterThan(0);
  for (const text of examples)
    expect(readChange(text, 0)).toMatchObject({ kind: "change", action: { kind: parse(text).kind } });
});
