import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex } from "@noble/hashes/utils.js";
import { describe, expect, test } from "vitest";
import type { LightClient, TrackedTransaction } from "../../client/light-client.ts";
import { ed25519Signer, verifyEd25519 } from "../../lib/keys/ed25519.ts";
import { hybridSigner } from "../../lib/keys/hybrid.ts";
import { blockWith } from "../../protocol/codec/testing/builders.ts";
import { unwrap } from "../../protocol/codec/testing/unwrap.ts";
import { epoch } from "../../protocol/consensus/types.ts";
import { checkAuthorization } from "../../protocol/ledger/governance/authorization.ts";
import { executedReason, supersededReason } from "../../protocol/ledger/governance-admission.ts";
import { genesisAnchor } from "../../protocol/ledger/proofs/validator-set-handover.ts";
import type { Genesis, GenesisDocument } from "../../protocol/ledger/state/genesis.ts";
import { parseGenesis } from "../../protocol/ledger/state/genesis.ts";
import type { Governance } from "../../protocol/ledger/state/governance/state.ts";
import {
  buildInstitutionTransaction,
  buildProposalTransaction,
  parseTransaction,
  proposalId,
} from "../../protocol/ledger/state/governance/transaction.ts";
import { inSites, type SiteKeys } from "../../protocol/ledger/testing/sites.ts";
import { invalid } from "../../validator/rpc/errors.ts";
import { systemClock } from "../kube/clock.ts";
import type { Transaction, TransactionBody } from "../plan/governance-transaction-types.ts";
import type { Report } from "../plan/observed-state-types.ts";
import {
  createGovernanceClient,
  type SignedTransaction,
  type SigningFailure,
  signTransaction,
} from "./governance-client.ts";
import { submitToAll } from "./reports/submit-governance.ts";

const signerOf = (fill: number) => ed25519Signer(new Uint8Array(32).fill(fill));
const idOf = (fill: number) => bytesToHex(signerOf(fill).publicKey);
const hexOf = (byte: number, length: number) => byte.toString(16).padStart(2, "0").repeat(length);
const operator = 1;
const unauthorized = 9;

interface ChainOptions {
  /** By seat. Absent: the operator's site. */
  readonly sites?: readonly (SiteKeys | undefined)[];
  readonly learners?: GenesisDocument["learners"];
  readonly governance?: GenesisDocument["governance"];
  readonly state?: Partial<Governance>;
}

/** Light client of a chain with four seats in epoch 0. */
function chain(options: ChainOptions = {}): LightClient & { readonly genesis: Genesis } {
  const parsed = parseGenesis({
    chainName: "test",
    time: 1,
    ...inSites(
      [0, 1, 2, 3].map((i) => ({
        id: `${options.sites?.[i]?.name ?? "seat"}-${i}`,
        power: 1,
        region: `region-${i}`,
        blsKey: hexOf(i + 1, 48),
        peerKey: hexOf(i + 1, 32),
        proofOfPossession: hexOf(i + 1, 96),
      })),
      options.governance ?? { threshold: 1, keys: [idOf(8), idOf(operator)] },
      (i) => options.sites?.[i] ?? { name: "seat", operator: idOf(operator) },
    ),
    learners: options.learners ?? [],
  });
  if (parsed.kind === "refused") throw new Error(parsed.reasons.join());
  const { genesis, chainId } = parsed;
  const protocol = { version: genesis.protocolVersion };
  const never = { verifyCertificate: () => false, provesPossession: () => false };
  const newest = genesisAnchor(genesis, chainId, never);
  const { hash, height, time, root } = newest.config.anchor;
  const { header } = blockWith({ chainId, height, time, root, rootHeight: height, parent: hash });
  return {
    genesis,
    chainId,
    newest,
    setOf: (at) => (at === 0 ? newest : undefined),
    governance: () => ({ governance: { ...genesis.governance, ...options.state, protocol }, header }),
    coverage: () => ({ modeSeq: 0, degraded: [] }),
    outcomes: () => [],
    verifyReport: () => ({ kind: "nothing" }),
    checked: () => 0,
    anchor: () => "",
    isExpired: () => false,
    trustedEpoch: () => 0,
  };
}

const transactionOf = (body: TransactionBody, at = 0): Transaction => ({ id: `${at} ${body.kind}`, epoch: at, body });
const admit = (seat: string): TransactionBody => ({
  kind: "change-learners",
  admit: [{ seat, learner: `${seat}-g2`, peerKey: hexOf(77, 32), peerProof: hexOf(77, 64) }],
  dismiss: [],
});
const keys = {
  blsKey: hexOf(55, 48),
  peerKey: hexOf(55, 32),
  proofOfPossession: hexOf(55, 96),
  peerProof: hexOf(55, 64),
};
const rotate: TransactionBody = { kind: "rotate-seat", seat: "seat-1", currentKey: hexOf(2, 48), keys };
const rotation = transactionOf(rotate);

function sign(known: LightClient, transaction: Transaction, who = operator) {
  const { sign: signBytes } = signerOf(who);
  return signTransaction(transaction, known, { site: "seat", key: idOf(who), sign: signBytes });
}

/** The transaction as the chain parses it, with the chain's verdict on its signatures. */
function read(known: LightClient & { readonly genesis: Genesis }, signed: SignedTransaction | SigningFailure) {
  if (signed.kind !== "signed") throw new Error(`${signed.kind}: ${signed.message}`);
  const parsed = unwrap(parseTransaction(signed.bytes));
  const { authority, action } = parsed;
  const signers = { governance: known.genesis.governance, set: known.newest.set };
  const refusal = checkAuthorization(signers, known.chainId, parsed, verifyEd25519);
  return { authority, action, refusal };
}

describe("signing authority", () => {
  test("signs as its site's operator, although another site names its key", () => {
    const known = chain({ sites: [{ name: "hostile", operator: idOf(operator) }] });
    expect(read(known, sign(known, rotation))).toMatchObject({
      authority: "site",
      refusal: "",
      action: { seat: "seat-1", ...keys },
    });
  });

  test("refuses to sign without a sufficient key", () => {
    expect(sign(chain(), rotation, unauthorized)).toMatchObject({ kind: "no-authority" });
    expect(sign({ ...chain(), governance: () => undefined }, rotation)).toMatchObject({ kind: "unknown-chain" });
  });
});

describe("transaction contents", () => {
  test.each(["seat-2", "seat-4"])("a learner is admitted for a present or a future seat: %s", (seat) => {
    expect(read(chain(), sign(chain(), transactionOf(admit(seat))))).toMatchObject({
      refusal: "",
      action: { admit: [{ seat }] },
    });
  });

  test("only the site's own learners are dismissed", () => {
    const learners = [
      { id: "free", peerKey: hexOf(66, 32) },
      { id: "seat-0-g2", peerKey: hexOf(67, 32), seat: "seat-0" },
    ];
    const known = chain({ learners });
    const dismiss = (learner: string) =>
      sign(known, transactionOf({ kind: "change-learners", admit: [], dismiss: [learner] }));
    expect(read(known, dismiss("seat-0-g2")).action).toMatchObject({
      kind: "change-learners",
      dismiss: [{ seat: "seat-0", learner: "seat-0-g2" }],
    });
    expect(dismiss("free")).toMatchObject({ kind: "not-possible" });
  });

  test("unchanged members are not named, and a new member supplies its proof of possession", () => {
    const known = chain();
    const stays = known.newest.set.members.map(({ id, power, region, blsKey, peerKey }) => {
      return { id, power, region, zones: [], keys: { blsKey, peerKey }, proofOfPossession: undefined };
    });
    const comes = { id: "seat-4", power: 1, region: "region-0", zones: [], keys };
    const body = (proofOfPossession: string | undefined): TransactionBody => ({
      kind: "set-members",
      members: [...stays, { ...comes, proofOfPossession }],
      requiredRegions: { "region-0": 1 },
    });
    const { action } = read(known, sign(known, transactionOf(body(keys.proofOfPossession))));
    if (action.kind !== "set-seats") throw new Error(action.kind);
    expect(action.members.map((member) => member.proofOfPossession)).toEqual([hexOf(55, 96)]);
    expect(action.requiredRegions).toEqual({ "region-0": 1 });
    expect(sign(known, transactionOf(body(undefined)))).toMatchObject({ kind: "not-possible" });
  });

  test("nothing is signed before the transaction's epoch", () => {
    expect(sign(chain(), transactionOf(rotate, 1))).toMatchObject({ kind: "other-epoch" });
  });
});

const validatorThatAnswers = (refusal: string) => ({
  async submitGovernance() {
    if (refusal !== "") throw invalid("transaction", refusal);
  },
});

/** Creates a client with a manual clock, whose first `failures` submissions reach no validator. `refusals`: by validator, "" to accept. */
function createClient(lightClient: () => LightClient | undefined, failures = 0, refusals?: readonly string[]) {
  let now = 0;
  const submitted: Uint8Array[] = [];
  let followed: readonly TrackedTransaction[] = [];
  const collector: Parameters<typeof createGovernanceClient>[2] = {
    lightClient,
    refresh: async () => {},
    submitGovernance: async (bytes) => {
      submitted.push(bytes);
      if (refusals) return submitToAll(refusals.map(validatorThatAnswers), bytes);
      return submitted.length > failures ? { kind: "done" } : { kind: "failed", reason: "no validator answers" };
    },
    follow: (each) => {
      followed = each;
    },
  };
  const seed = new Uint8Array(32).fill(operator);
  const governor = createGovernanceClient("seat", hybridSigner(seed), collector, {
    ...systemClock,
    monotonic: () => now,
  });
  const advance = (ms: number) => {
    now += ms;
  };
  const relay = async (bytes: Uint8Array) => (await governor.relay([{ id: "1", bytes }]))[0];
  return { governor, relay, advance, submitted, followed: () => followed };
}

describe("the governance client", () => {
  test("resubmits the same bytes, and tracks them from the first submission", async () => {
    const { governor, submitted, followed } = createClient(() => chain(), 1);
    expect(await governor.submit(rotation)).toEqual({ kind: "not-taken", message: "no validator answers" });
    expect(await governor.submit(rotation)).toMatchObject({ kind: "submitted" });
    expect(Buffer.from(submitted[0]!)).toEqual(Buffer.from(submitted[1]!));
    expect(followed()).toHaveLength(1);
    governor.follow(undefined);
    expect(followed()).toEqual([]);
  });

  test("a new operator tracks its predecessor's submission, whether or not it was granted meanwhile", async () => {
    const first = createClient(() => chain(), 1);
    await first.governor.submit(rotation);
    const { newest } = chain();
    for (const at of [0, 1]) {
      const { governor, followed } = createClient(
        () => ({ ...chain(), newest: { ...newest, config: { ...newest.config, epoch: epoch(at) } } }),
        1,
      );
      governor.follow(rotation);
      const hashes = followed().map(({ hash }) => bytesToHex(hash));
      expect(hashes).toContain(bytesToHex(first.followed()[0]!.hash));
    }
  });

  test("reports a refusal to the planner only while it lacks the keys to sign", async () => {
    let key = unauthorized;
    const { governor } = createClient(() => chain({ sites: Array(4).fill({ name: "seat", operator: idOf(key) }) }), 1);
    const outcomes = () =>
      governor.withLocalOutcomes([{ outcomes: { kind: "verified", value: [] } } as unknown as Report]);
    await governor.submit(rotation);
    const reason = expect.stringMatching(/ as this site's operator$/);
    expect(outcomes()).toEqual([
      { outcomes: { kind: "verified", value: [{ id: "0 rotate-seat", outcome: "refused", reason }] } },
    ]);
    key = operator;
    await governor.submit(rotation);
    expect(outcomes()).toEqual([{ outcomes: { kind: "verified", value: [] } }]);
  });

  const localOutcomes = ({ governor }: ReturnType<typeof createClient>) =>
    governor.withLocalOutcomes([{ outcomes: { kind: "verified", value: [] } } as unknown as Report])[0]?.outcomes;

  test("reports the validators' third refusal in a row to the planner, until the lock is released", async () => {
    const client = createClient(() => chain(), 0, ["no"]);
    client.governor.follow(rotation);
    for (const value of [[], [], [{ outcome: "refused", reason: "no" }]]) {
      await client.governor.submit(rotation);
      expect(localOutcomes(client)).toMatchObject({ value });
    }
    client.governor.follow(undefined);
    expect(localOutcomes(client)).toMatchObject({ value: [] });
  });

  test("keeps a seat's request pending when another owner ends its epoch, until its own turn has passed", async () => {
    const first = chain({ sites: [{ name: "other" }] });
    const endedBy = (role: string) => {
      const set = {
        ...first.newest.set,
        epoch: 1,
        requesters: { [role]: { minEpoch: 1, notBefore: 0, admitted: [] } },
      };
      return { ...first, newest: { ...first.newest, set, config: { ...first.newest.config, epoch: epoch(1) } } };
    };
    let known = first;
    const client = createClient(() => known);
    client.governor.follow(rotation);
    const submitted = await client.governor.submit(rotation);
    known = endedBy("owner other");
    expect(await client.governor.submit(rotation)).toEqual(submitted);
    expect(localOutcomes(client)).toMatchObject({ value: [{ outcome: "pending" }] });
    known = endedBy("operator seat");
    expect(localOutcomes(client)).toMatchObject({ value: [] });
  });

  test("submits nothing before the chain is known", async () => {
    const { governor, submitted } = createClient(() => undefined, 1);
    expect(await governor.submit(rotation)).toMatchObject({ kind: "unknown-chain" });
    expect(submitted).toEqual([]);
  });
});

describe("a user-signed transaction", () => {
  const funded = {
    kind: "fund",
    institution: "QSWADEFFXXX",
    currency: "EUR",
    amount: "100",
    reference: "T2-1",
  } as const;
  const { chainId } = chain();
  const proposal = { action: { ...funded, amount: 100 }, expiresAt: 1, nonce: 0 };
  const approvalOf = (who: number) =>
    buildProposalTransaction(chainId, "approval", proposal, [{ key: idOf(who), sign: signerOf(who).sign }]).bytes;
  const order = buildInstitutionTransaction(
    chainId,
    { kind: "delegate-institution", bic: "QSWADEFFXXX" },
    signerOf(2).sign,
  ).bytes;

  test("is resubmitted periodically until it has an outcome, and tracked alongside the operator's own", async () => {
    let known: LightClient | undefined;
    const { governor, relay, advance, submitted, followed } = createClient(() => known);
    expect(await relay(order)).toMatchObject({ outcome: "Pending" });
    known = chain();
    for (const after of [0, 1_000, 4_000]) {
      advance(after);
      expect(await relay(order)).toEqual({ id: "1", outcome: "Pending", message: "" });
    }
    expect(submitted).toEqual([order, order]);
    await governor.submit(rotation);
    expect(followed()).toHaveLength(2);
    known = { ...known, outcomes: () => [{ id: bytesToHex(sha256(order)), outcome: "granted", reason: "" }] };
    expect(await relay(order)).toMatchObject({ outcome: "Granted" });
    await governor.relay([]);
    expect(followed()).toHaveLength(1);
  });

  test("an approval has the outcome of its proposal, whichever transaction decided it", async () => {
    const id = proposalId(chainId, proposal);
    const proposals = [{ ...proposal, id, opener: idOf(8), approvals: [{ key: idOf(8), signature: "" }] }];
    const decision = { id, expiresAt: 1, granted: false, transaction: hexOf(7, 32) };
    let known = chain();
    const { relay } = createClient(() => known, 0, [supersededReason]);
    for (const [state, outcome] of [
      [{}, "Pending"],
      [{ proposals, threshold: 2 }, "Recorded"],
      [{ proposals }, "Pending"],
      [{ keys: [], decisions: [{ ...decision, granted: true }] }, "Granted"],
      [{ withdrawals: [{ id: id.slice(0, 40), key: idOf(8), expiresAt: 1 }] }, "Refused"],
      [{ decisions: [{ id, expiresAt: 1, granted: false, reason: "cancelled" }] }, "Refused"],
      [{ decisions: [decision] }, "Pending"],
    ] as const) {
      known = chain({ state });
      expect(await relay(approvalOf(8))).toMatchObject({ outcome });
    }
    known = { ...known, outcomes: () => [{ id: decision.transaction, outcome: "refused", reason: "no" }] };
    expect(await relay(approvalOf(8))).toMatchObject({ outcome: "Refused", message: "no" });
  });

  test.each([
    ["all refuse", ["no", "no", "no", "no"], ["Refused", "Refused", "Refused"]],
    ["one hides the refusal", ["", "no", "no", "no"], ["Pending", "Pending", "Refused"]],
    ["one invents a refusal", ["no", "", "", ""], ["Pending", "Pending", "Pending"]],
    [
      "it may have been granted",
      [supersededReason, supersededReason, executedReason],
      ["Pending", "Pending", "Pending"],
    ],
    ["none has executed it", [supersededReason], ["Superseded", "Superseded", "Superseded"]],
    ["one invents a rival", [supersededReason, "", ""], ["Pending", "Pending", "Pending"]],
  ])("gets the answer of most validators, and a message that rests: %s", async (_, refusals, expected) => {
    const { relay, advance } = createClient(() => chain(), 0, refusals);
    const seen = [];
    for (const after of [0, 1_000, 4_000]) {
      advance(after);
      seen.push(await relay(order));
    }
    expect(seen.map((status) => status?.outcome)).toEqual(expected);
    expect(new Set(seen.map((status) => status?.message)).size).toBe(1);
  });

  test("that has missed its turn is superseded at once, or if a promised proof does not come", async () => {
    const clientOf = (...refusals: string[]) => createClient(() => chain(), 0, refusals);
    expect(await clientOf(supersededReason).relay(order)).toMatchObject({
      outcome: "Superseded",
    });
    const { relay, advance } = clientOf(supersededReason, supersededReason, executedReason);
    expect(await relay(order)).toMatchObject({ outcome: "Pending" });
    advance(30_000);
    expect(await relay(order)).toMatchObject({ outcome: "Superseded" });
  });

  test("that has the wrong key or is malformed is refused and not submitted", async () => {
    const { relay, submitted } = createClient(() => chain());
    expect(await relay(approvalOf(unauthorized))).toMatchObject({ outcome: "Refused" });
    expect(await relay(Buffer.from("anything"))).toMatchObject({ outcome: "Refused" });
    expect(submitted).toEqual([]);
  });
});
