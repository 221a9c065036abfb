import { createHash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";
import type { JsonObject } from "../../devnet/api-server/json.ts";
import { ed25519Signer, verifyEd25519 } from "../../lib/keys/ed25519.ts";
import { maxSubmissions, parseSubmissions } from "../../operator/api/governance-status.ts";
import { stateText, stateVersionOf } from "../../operator/objects/state-record.ts";
import { describeGovernance } from "../../operator/reconcile/governance-status.ts";
import { unwrap } from "../../protocol/codec/testing/unwrap.ts";
import { digest } from "../../protocol/consensus/types.ts";
import { checkAuthorization } from "../../protocol/ledger/governance/authorization.ts";
import { type Action, actionSchema } from "../../protocol/ledger/state/governance/action.ts";
import { governorsDigest } from "../../protocol/ledger/state/governance/state.ts";
import { parseTransaction, proposalId } from "../../protocol/ledger/state/governance/transaction.ts";
import { testChain } from "../../protocol/ledger/testing/chain.ts";
import { cardOf, foundConsortium } from "../../protocol/ledger/testing/consortium.ts";
import { openAccess } from "../cluster/select-api-server.ts";
import { outputSchemas } from "../json-outputs.ts";
import type { ChainView } from "../links/findings.ts";
import { govern, type Steps } from "../links/steps.ts";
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
const fund = "{ kind: fund, institution: QSWADEFFXXX, currency: EUR, amount: 1000.5, reference: T2-1 }";

let cluster: Cluster;
const file = (name: string) => join(cluster.home.path, name);
const governance = (command: string, ...args: string[]) => cluster.run(["governance", command, "quickstart", ...args]);
const propose = (...args: string[]) => governance("propose", ...args);

/** Writes the status and the record of the chain's members, as an operator does. */
function setGovernance(threshold: number, more: object = {}, metadata?: JsonObject): void {
  const { faultModel, holders = [], seats = [], ...governance } = Object({ threshold, keys, ...more });
  const text = stateText(1, { planner: { seats: [], lost: [], epoch: 0 }, members: { faultModel, holders, seats } });
  cluster.put("/v1/configmaps", "quickstart-state", { data: { "newest.json": text } });
  cluster.put(swarmResource, "quickstart", {
    ...quickstart(),
    ...(metadata && { metadata }),
    status: healthyStatus({ governance, stateVersion: stateVersionOf(1, text) }),
  });
}

/** Answers as an operator does, once so many transactions wait; resolves with the bytes of the first. */
function respondAsOperator(outcome: string, message: string, count = 1): Promise<Uint8Array> {
  return new Promise((resolve) => {
    const stop = cluster.server.objects.onEntry(({ object }) => {
      const waiting = parseSubmissions(JSON.parse(JSON.stringify(object)).metadata.annotations?.[annotation]);
      if (waiting.length < count) return;
      stop();
      resolve(waiting[0]!.bytes);
      setImmediate(() => setGovernance(1, { transactions: waiting.map(({ id }) => ({ id, outcome, message })) }));
    });
  });
}

/** Returns the status of four banks, the first of which has proposed the action. */
function proposedByBank(action: Action) {
  const { set, governance } = foundConsortium().ledger.state;
  const proposal = { action, expiresAt: 1_800_000_000_000, nonce: 0 };
  const id = proposalId(chainId, proposal);
  const proposals = [
    { ...proposal, id, opener: governance.keys[0]!, approvals: [{ key: governance.keys[0]!, signature: "" }] },
  ];
  return { id, status: describeGovernance({ set, governance: { ...governance, proposals } }) };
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
  const ended = await propose("--sign", file("1.hex"), "-f", file("fund.yaml"));
  expect(ended).toEqual({
    code: 0,
    out: "validatorswarm/quickstart: granted\n",
    err: expect.stringContaining("Fund QSWADEFFXXX with 1000.50 EUR"),
  });
  const parsed = parseTransaction(await submitted);
  if (parsed.kind !== "ok") throw new Error("no transaction");
  expect(parsed.value).toMatchObject({
    chainId,
    authority: "governance",
    action: { kind: "fund", amount: 100_050, reference: "T2-1" },
  });
  const governance = { threshold: 1, keys };
  expect(
    checkAuthorization({ governance, set: testChain().ledger.state.set }, chainId, parsed.value, verifyEd25519),
  ).toBe("");
});

test("an offline signer approves only a proposal that names its governors", async () => {
  const exported = JSON.parse((await propose("-f", file("fund.yaml"), "--export")).out);
  const approve = (proposal: object) => {
    writeFileSync(file("proposal.json"), JSON.stringify({ ...exported, proposal }));
    return cluster.run(["governance", "approve", "-f", file("proposal.json"), "--sign", file("1.hex")]);
  };
  expect(await approve(exported.proposal)).toMatchObject({ code: 0 });
  expect(await approve({ ...exported.proposal, governors: undefined })).toMatchObject({
    out: "",
    err: expect.stringContaining("would outlast"),
  });
});

test("an approval is withdrawn through a swarm or offline", async () => {
  const exported = await propose("-f", file("fund.yaml"), "--export");
  writeFileSync(file("proposal.json"), exported.out);
  const id = proposalId(chainId, JSON.parse(exported.out).proposal);
  const offline = await cluster.run([
    "governance",
    "withdraw-approval",
    "-f",
    file("proposal.json"),
    "--sign",
    file("1.hex"),
  ]);
  const submitted = respondAsOperator("Granted", "");
  expect(await governance("withdraw-approval", id, "--sign", file("1.hex"))).toMatchObject({
    code: 0,
    err: expect.stringContaining("Check its ID"),
  });
  const now = { governance: { threshold: 1, keys }, set: testChain().ledger.state.set };
  for (const bytes of [await submitted, Buffer.from(offline.out, "base64")]) {
    const parsed = unwrap(parseTransaction(bytes));
    expect(parsed.action).toMatchObject({ kind: "withdraw-approval", proposal: id, key: keys[1] });
    expect(checkAuthorization(now, chainId, parsed, verifyEd25519)).toBe("");
  }
});

test("what a proposal changes is shown only from a record that the status vouches for", async () => {
  const { id, status } = proposedByBank({ kind: "expel-site", site: "d" });
  setGovernance(3, status);
  expect((await governance("proposals", id)).out).toContain("power of d");
  const forged = stateText(1, { planner: { seats: [], lost: [], epoch: 0 }, members: { holders: [], seats: [] } });
  cluster.put("/v1/configmaps", "quickstart-state", { data: { "newest.json": forged } });
  expect((await governance("proposals", id)).out).toContain("is not shown");
});

test("a cancellation shows what it cancels, and passes a queue that is full of routine transactions", async () => {
  const { id, status } = proposedByBank({ kind: "expel-site", site: "d" });
  const annotations = { [annotation]: Array.from({ length: maxSubmissions }, (_, n) => `${n}:AA==`).join(" ") };
  setGovernance(1, { ...status, threshold: 1, keys }, { annotations });
  expect((await propose("-f", file("fund.yaml"), "--sign", file("1.hex"))).err).toContain("still wait");
  void respondAsOperator("Granted", "", maxSubmissions);
  expect(await propose("cancel", id, "--sign", file("1.hex"))).toMatchObject({
    code: 0,
    err: expect.stringContaining("is listed as: Expel site d"),
  });
});

test("a site that has left does not wait for a proof from the chain", async () => {
  const conditions = [
    {
      type: "Ready",
      status: "False",
      reason: "Expelled",
      message: "",
      lastTransitionTime: "2030-01-01T00:00:00Z",
      observedGeneration: 1,
    },
  ];
  const status = { ...healthyStatus({ governance: { threshold: 1, keys } }), conditions };
  cluster.put(swarmResource, "quickstart", { ...quickstart(), status });
  const left = await propose("expel", "quickstart", "--sign", file("1.hex"));
  expect(left).toMatchObject({ code: 0, out: expect.stringContaining("granted: Site quickstart has left") });
  const other = await propose("--sign", file("1.hex"), "-f", file("fund.yaml"));
  expect(other).toMatchObject({ out: "", err: expect.stringContaining("Ask a member") });
});

test("an institution rotates its signing key", async () => {
  const [, own = "", next] = keys;
  writeFileSync(
    file("rotate.yaml"),
    `{ kind: rotate-institution, bic: QSWADEFFXXX, key: ${next}, overlapSeconds: 60 }`,
  );
  const submitted = respondAsOperator("Granted", "");
  expect(await governance("order", "--sign", file("1.hex"), "-f", file("rotate.yaml"))).toMatchObject({ code: 0 });
  const parsed = parseTransaction(await submitted);
  if (parsed.kind !== "ok") throw new Error("no transaction");
  const { authority, action, signedBytes } = parsed.value;
  expect([authority, action]).toMatchObject(["institution", { currentKey: own, key: next }]);
  expect(verifyEd25519(Buffer.from(own, "hex"), signedBytes, (await submitted).subarray(-64))).toBe(true);
});

test("an institution names a delegate with its limits, and says when it did", async () => {
  const [, own = "", delegate = ""] = keys;
  const limits =
    "[{ currency: EUR, perPaymentLimit: 10000.00, perDayLimit: 250000 }, { currency: JPY, perPaymentLimit: 5 }]";
  const change = `{ kind: delegate-institution, bic: QSWADEFFXXX, delegate: { key: ${delegate}, limits: ${limits} } }`;
  writeFileSync(file("delegate.yaml"), change);
  const submitted = respondAsOperator("Granted", "");
  const { code, err } = await governance("order", "--sign", file("1.hex"), "-f", file("delegate.yaml"));
  expect([code, err]).toEqual([0, expect.stringContaining('perPaymentLimit: "10000.00"')]);
  const parsed = parseTransaction(await submitted);
  if (parsed.kind !== "ok") throw new Error("no transaction");
  const state = { bic: "QSWADEFFXXX", key: own, suspended: false };
  const now = {
    governance: { threshold: 1, keys },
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
  const { code, out } = await propose("--sign", file("0.hex"), "-f", file("fund.yaml"), "--output", "json");
  const message = "QSWADEFFXXX has no account in EUR";
  expect([code, parseDocumentedOutput(outputSchemas["governance propose"], out)]).toMatchObject([
    4,
    { outcome: "Refused", message },
  ]);
});

test("lists an expulsion in words, with what the rest can survive", async () => {
  setGovernance(3, proposedByBank({ kind: "expel-site", site: "d" }).status);
  expect((await governance("proposals")).out).toMatchInlineSnapshot(`
    "Proposal b5d20bb490f64297aef7812b2d8831bc1417b65a: Expel site d
    On chain abababababababab, until 2027-01-15T08:00:00.000Z

                              now     after
    power of a                12      12
    power of b                12      12
    power of c                12      12
    power of d                12      -
    total power               48      36
    voting power it can lose  15      11
    sites that may fail       1       0
    approvals needed          3 of 4  2 of 3
    Leaves the governance set: d.
    Warning: afterwards payments stop if any one of these fails: a, b, c.
    1 of 3 approvals: a
    "
  `);
  const { out } = await governance("proposals", "--json");
  expect(parseDocumentedOutput(outputSchemas["governance proposals"], out)).toMatchObject({
    proposals: [{ summary: "Expel site d" }],
  });
});

test("an admission is exported, approved offline and relayed, with the card as it was signed", async () => {
  setGovernance(2);
  const delegate = { key: keys[0], limits: [{ currency: "EUR", perPaymentLimit: 500 }] };
  const card = cardOf("e", undefined, { institutions: [{ bic: "QSWECATTXXX", key: keys[0], delegate }] });
  writeFileSync(file("e.card"), JSON.stringify(card));
  const exported = await propose("admit", file("e.card"), "--account", "QSWECATTXXX:EUR:7.50", "--export");
  writeFileSync(file("proposal.json"), exported.out);
  const requests = cluster.server.requests.length;
  const signed = await cluster.run(["governance", "approve", "-f", file("proposal.json"), "--sign", file("1.hex")]);
  expect([signed.err, cluster.server.requests.length]).toEqual([
    expect.stringMatching(/power of e +- +12\n.*2 of 3 +3 of 4/s),
    requests,
  ]);
  writeFileSync(file("approval"), signed.out);
  const submitted = respondAsOperator("Recorded", "1 of 2 approvals");
  expect(await governance("relay", file("approval"))).toMatchObject({ code: 0 });
  expect(parseTransaction(await submitted)).toMatchObject({
    value: { authority: "approval", action: { card, accounts: [{ openingBalance: 750 }] } },
  });
});

test("does not approve a proposal that the status has swapped", async () => {
  const { id } = proposedByBank({ kind: "expel-site", site: "d" });
  const { status } = proposedByBank({ kind: "expel-site", site: "a" });
  setGovernance(2, { proposals: [{ ...status.proposals?.[0], id }] });
  expect(await governance("approve", id, "--sign", file("0.hex"))).toMatchObject(failure(4, "was altered"));
});

test("two submitters at once both get their answer", async () => {
  void respondAsOperator("Granted", "", 2);
  const ended = await Promise.all([0, 1].map((n) => propose("--sign", file(`${n}.hex`), "-f", file("fund.yaml"))));
  expect(ended.map(({ code }) => code)).toEqual([0, 0]);
});

test("reports a timeout", async () => {
  const ended = await propose("--sign", file("0.hex"), "-f", file("fund.yaml"), "--timeout", "0.2");
  expect(ended).toMatchObject(failure(5, "No answer within 0.2 s"));
});

test("reports at once that the annotation was overwritten by hand", async () => {
  const stop = cluster.server.objects.onEntry(({ object }) => {
    if (JSON.parse(JSON.stringify(object)).metadata.annotations?.[annotation] === undefined) return;
    stop();
    const annotations = { [annotation]: "QW5vdGhlcg==" };
    setImmediate(() => cluster.put(swarmResource, "quickstart", { metadata: { annotations } }));
  });
  const ended = await propose("--sign", file("0.hex"), "-f", file("fund.yaml"));
  expect(ended).toMatchObject(failure(5, "was removed from the swarm"));
});

describe("nothing is submitted", () => {
  test.each<[string, string, string]>([
    [
      "an amount finer than the currency's",
      "{ kind: fund, institution: QSWADEFFXXX, currency: EUR, amount: 1.005, reference: T2-3 }",
      "1.005: Must be",
    ],
    [
      "an amount of no currency",
      "{ kind: fund, institution: QSWADEFFXXX, currency: XYZ, amount: 100, reference: T2-4 }",
      "100: Must be an amount",
    ],
    ["an unknown kind", "{ kind: print-money }", "kind: Must be one of add-institution, "],
    ["a missing field", "{ kind: suspend-institution }", "bic: Missing. Add text."],
    ["no YAML", "{", "is not valid YAML"],
  ])("%s", async (_, change, message) => {
    writeFileSync(file("change.yaml"), change);
    const ended = await propose("--sign", file("0.hex"), "-f", file("change.yaml"));
    expect([ended.code, ended.out, ended.err]).toEqual([2, "", expect.stringContaining(message)]);
  });

  test("a key outside the governance set", async () => {
    writeFileSync(file("other.hex"), "44".repeat(32));
    const other = await propose("--sign", file("other.hex"), "-f", file("fund.yaml"));
    expect([other.code, other.err]).toEqual([2, expect.stringContaining("not one of the 3 that govern")]);
    expect(cluster.server.requests.some(({ verb }) => verb === "patch")).toBe(false);
  });
});

test("docs/operations/governance.md names every kind, and its examples can be signed", () => {
  const page = readFileSync(join(import.meta.dirname, "../../docs/operations/governance.md"), "utf8");
  const table = page.slice(page.indexOf("| `kind`"));
  for (const { shape } of actionSchema.options) expect(table).toContain(`\`${shape.kind.value}\``);
  const examples = [...page.matchAll(/<<END\n(.*?)^END$/gms)].map(([, text = ""]) =>
    text
      .replaceAll("$BIC", "QSWNNL2AXXX")
      .replaceAll(/\$(KEY|DELEGATE)/g, keys[0] ?? "")
      .replaceAll(/\b[A-Z]+_KEY\b/g, (placeholder) => createHash("sha256").update(placeholder).digest("hex"))
      .replace(/\$\(awk .*\.crt\)/, "-----BEGIN CERTIFICATE-----AAAA-----END CERTIFICATE-----"),
  );
  expect(examples.length).toBeGreaterThan(0);
  for (const text of examples)
    expect(readChange(parse(text))).toMatchObject({ kind: "change", action: { kind: parse(text).kind } });
});

test("an owner approves exported validator keys offline, and no other key does", async () => {
  const pair = { blsKey: "ab".repeat(48), peerKey: "cd".repeat(32) };
  const keyApproval = { owner: keys[0]!, unapproved: [{ identity: "quickstart-eu-west-0-g2", ...pair }] };
  const status = healthyStatus({ governance: { threshold: 1, keys }, keyApproval });
  cluster.put(swarmResource, "quickstart", { ...quickstart(), status });
  writeFileSync(file("keys.json"), (await governance("approve-keys", "--export")).out);
  const signWith = (key: string) =>
    cluster.run(["governance", "approve-keys", "-f", file("keys.json"), "--sign", file(key)]);
  expect((await signWith("1.hex")).err).toContain(`The owner of quickstart is ${keys[0]}`);
  const { out, err } = await signWith("0.hex");
  expect(err).toContain(`quickstart-eu-west-0-g2  ${pair.blsKey}`);
  expect(parseTransaction(Buffer.from(out, "base64"))).toMatchObject({
    value: { chainId, role: "owner", action: { kind: "approve-keys", site: "quickstart", keys: [pair] } },
  });
});

test("a written set-link cannot replace a link's chain", async () => {
  writeFileSync(file("link.yaml"), JSON.stringify({ kind: "set-link", name: "p1", trusting: chainId }));
  const ended = await propose("-f", file("link.yaml"), "--export");
  expect(ended).toMatchObject({ code: 2, out: "", err: expect.stringContaining("Run: swarm link renew") });
});

test("a step of a link exports the proposal that is open already, and its signers are warned", async () => {
  const action = { kind: "set-link", name: "p1", trusting: chainId, assumeNothingLost: true } as const;
  const governors = governorsDigest({ threshold: 2, keys });
  const proposal = { action, expiresAt: Date.now() + 3_600_000, nonce: 7, governors };
  const { set, governance } = foundConsortium().ledger.state;
  const approvals = [{ key: keys[0]!, signature: "" }];
  const proposals = [{ ...proposal, id: proposalId(chainId, proposal), opener: keys[0]!, approvals }];
  setGovernance(2, { proposals: describeGovernance({ set, governance: { ...governance, proposals } }).proposals });
  const access = openAccess({ kubeconfig: file(".kube/config") }, false);
  if (access.kind !== "found") throw new Error(access.reason);
  onTestFinished(() => access.cluster.api.close());
  const printed: string[] = [];
  const output = { line: (text: string) => printed.push(text), error() {} };
  const steps = { cluster: access.cluster, output, exportTo: output, deadline: 0 } as unknown as Steps;

  const outcome = await govern(steps, { name: "hub", swarm: "quickstart" } as ChainView, action, () => false);
  expect(outcome).toMatchObject({ code: 5, reason: expect.stringContaining("1 of 2 approvals") });
  expect(JSON.parse(printed.join("\n")).proposal).toEqual(proposal);
  writeFileSync(file("open.json"), printed.join("\n"));
  const signed = await cluster.run(["governance", "approve", "-f", file("open.json"), "--sign", file("1.hex")]);
  expect(signed).toMatchObject({ code: 0, err: expect.stringContaining("your own swarm link renew --export") });
});
