import { bytesToHex } from "@noble/hashes/utils.js";
import { describe, expect, test } from "vitest";
import { ed25519Signer } from "../../../lib/keys/ed25519.ts";
import { verifySignature } from "../../../lib/keys/hybrid.ts";
import { ruleBook } from "../rules-by-version.ts";
import type { GenesisDocument } from "../state/genesis.ts";
import { type Action, type ActionDocument, actionSchema, closesEpoch } from "../state/governance/action.ts";
import { buildInstitutionTransaction, buildSiteTransaction } from "../state/governance/transaction.ts";
import { peerOf } from "../state/links/peer.ts";
import { closingDailyAt } from "../testing/calendars.ts";
import { decisionOf, type TestChain, testChain, testGenesis } from "../testing/chain.ts";
import { hpkeKey, nettingChain, opening } from "../testing/netting.ts";
import { inSites } from "../testing/sites.ts";

const signerOf = (fill: number) => ed25519Signer(new Uint8Array(32).fill(fill));
const keyOf = (fill: number) => bytesToHex(signerOf(fill).publicKey);
const [governor, operator, outsider] = [1, 2, 3];
const bic = "QSWADEFFXXX";
const crypto = { verifyEd25519: () => true, verifySignature, verifyBls: () => true, provesPossession: () => true };
const governance = { threshold: 1, keys: [keyOf(governor)] };
const institutions = [{ bic, key: keyOf(11) }];
const accounts = [{ institution: bic, currency: "EUR", openingBalance: 100 }];

const site = { name: "test", operator: keyOf(operator) };
const chainOf = (governors = governance): TestChain =>
  testChain({ ...inSites(testGenesis().genesis.members, governors, () => site), institutions, accounts }, { crypto });

type Transaction = ReturnType<typeof decisionOf>;

/** Returns why the chain refuses the transaction; "" if it grants it. */
const execute = (chain: TestChain, transaction: Transaction): string | undefined =>
  chain.execute([], { governance: [transaction] }, { closing: transaction.closesEpoch }).governance[0]?.reason;

const byGovernance = (chain: TestChain, action: ActionDocument) =>
  decisionOf(chain.chainId, chain.genesis.time, action, chain.blocks.length, [
    { key: keyOf(governor), sign: signerOf(governor).sign },
  ]);

const byBank = (chain: TestChain, action: ActionDocument, key = 11) =>
  buildInstitutionTransaction(chain.chainId, action, (bytes) => signerOf(key).sign(bytes));

describe("the operator of the only site", () => {
  const executeAsOperator = (
    chain: TestChain,
    action: ActionDocument,
    epoch: number = chain.ledger.state.set.epoch,
    who = operator,
  ) =>
    execute(
      chain,
      buildSiteTransaction(chain.chainId, epoch, action, { site: "test", role: "operator", sign: signerOf(who).sign }),
    );
  const slower: ActionDocument = { kind: "set-parameters", parameters: { minTimeout: 400 } };

  test("may change validators, once per epoch, but never money or the governance set", () => {
    const chain = chainOf();
    expect(executeAsOperator(chain, slower)).toBe("");
    expect(executeAsOperator(chain, slower, 0)).toBe("it is for epoch 0, the chain is in 1");
    expect(executeAsOperator(chain, slower, chain.ledger.state.set.epoch, outsider)).toBe(
      "not a good signature of the operator of test",
    );
    const netting = nettingChain();
    const money: readonly ActionDocument[] = [
      { kind: "fund", institution: bic, currency: "EUR", amount: 1, reference: "T2-1" },
      { kind: "withdraw", institution: bic, currency: "EUR", amount: 1, reference: "T2-2" },
      { kind: "set-duplicate-window", days: 3 },
      { kind: "set-capacity", paymentsPerDay: 1 },
      { kind: "set-share", share: {} },
      { kind: "set-calendar", currency: "EUR", calendar: closingDailyAt("17:00") },
      { kind: "configure-account", institution: bic, currency: "EUR", queue: true },
      { kind: "relimit", institution: bic, currency: "EUR", debitCap: 1 },
      { kind: "open-account", account: { institution: bic, currency: "USD" } },
      { kind: "add-institution", institution: { bic: "QSWBUS33XXX", key: keyOf(12) } },
      { kind: "set-lei", bic, lei: "506700GE1G29325QX363" },
      { kind: "set-second-reference", bic, secondReference: "none" },
      { kind: "suspend-institution", bic },
      { kind: "resume-institution", bic },
      { kind: "rotate-institution", bic, currentKey: keyOf(11), key: keyOf(12), overlapSeconds: 0 },
      { kind: "route-parties", parties: ["KLNBDE33XXX"], through: bic },
      { kind: "delegate-institution", bic, signedAt: 1 },
      { kind: "grant-access", bic, principals: [{ name: "operator", roles: ["pay"], subjects: ["CN=operator"] }] },
      { kind: "revoke-access", bic, names: ["payments"] },
      { kind: "set-controls", controls: { retentionDays: 1 } },
      { kind: "cancel-changes", controls: ["retentionDays"] },
      { kind: "set-governance", threshold: 1, keys: [keyOf(operator)] },
      { kind: "change-site", site: "test", owner: keyOf(operator) },
      { kind: "expel-site", site: "test" },
      { kind: "require-second-keys" },
      { kind: "set-link", name: "p", peer: peerOf({ config: chain.ledger.epochConfig, time: 1 }) },
      { kind: "set-home", bics: [bic], home: "hub" },
      { kind: "retire-link", name: "p" },
      { kind: "set-members", members: chain.genesis.members },
      { kind: "set-learners", learners: [] },
      opening(),
      { kind: "change-netting-group", group: "retail" },
      { kind: "close-netting-group", group: "retail" },
      { kind: "retire-netting-member", group: "retail", member: bic },
      { kind: "prefund-netting", ...netting.orderOf(0), amount: 1 },
      { kind: "give-netting-notice", ...netting.orderOf(0) },
      { kind: "renew-netting-journal", ...netting.orderOf(0) },
      { kind: "register-netting-writer", ...netting.orderOf(0), writer: { id: "a".repeat(32), key: hpkeKey } },
      netting.cosign(),
    ];
    const { state } = chain.ledger;
    expect(money.map((action) => executeAsOperator(chain, action))).toEqual(
      money.map(({ kind }) => `${kind} is the governance set's to ask for`),
    );
    expect(chain.ledger.state.issued).toEqual(state.issued);
    // A new action has to be added to one of these lists, which decides who may ask for it.
    const validators = ["set-seats", "rotate-seat", "change-learners", "set-site-profile", "set-site-operator"];
    const others = [
      ...validators,
      "approve-keys",
      "cancel-proposal",
      "withdraw-approval",
      "set-parameters",
      "activate-protocol",
      "admit-site",
    ];
    const kinds = actionSchema.options.map(({ shape }) => shape.kind.value);
    expect(new Set([...money.map(({ kind }) => kind), ...others])).toEqual(new Set(kinds));
  });

  test("changes weights and zones, which the chain records as granted, but empties no zone", () => {
    const chain = chainOf();
    const { members } = chain.genesis;
    const setSeats = (seats: GenesisDocument["members"]) =>
      executeAsOperator(chain, { kind: "set-seats", site: "test", members: seats });
    expect(setSeats(members.map((member) => ({ ...member, zones: [] })))).toBe(
      "only the governance set takes the last seat from zone EU",
    );
    expect(
      setSeats([...members, { ...members[0]!, id: "test-more", blsKey: "ab".repeat(48), peerKey: keyOf(9) }]),
    ).toBe("");
    expect(chain.ledger.state.governance.sites?.[0]?.regions[0]).toEqual({ name: "eu-west", weight: 2, zones: ["EU"] });
  });

  test("governs a chain that has no governance keys for money", () => {
    const chain = chainOf({ threshold: 1, keys: [] });
    const fund: ActionDocument = { kind: "fund", institution: bic, currency: "EUR", amount: 1, reference: "T2-3" };
    expect(execute(chain, byGovernance(chain, fund))).toBe("one of its keys is not in the governance set");
    expect(executeAsOperator(chain, slower)).toBe("");
  });
});

describe("an institution's key", () => {
  const next = (from: number, to: number, overlapSeconds = 0): ActionDocument => ({
    kind: "rotate-institution",
    bic,
    currentKey: keyOf(from),
    key: keyOf(to),
    overlapSeconds,
  });
  const executeAsBank = (chain: TestChain, action: ActionDocument, key: number) =>
    execute(chain, byBank(chain, action, key));
  const bank = ({ ledger }: TestChain) => ledger.state.institutions[0];

  test("is rotated by the previous key or by governance; no key is reused and nothing is replayed", () => {
    const chain = chainOf();
    expect(executeAsBank(chain, next(11, 12), 12)).toBe(`not a good signature of ${bic}`);
    expect(executeAsBank(chain, next(11, 12, 60), 11)).toBe("");
    const { time } = chain.blocks.at(-1)!.header;
    expect(bank(chain)).toMatchObject({ key: keyOf(12), retired: [{ key: keyOf(11), until: time + 60_000 }] });
    expect(executeAsBank(chain, next(11, 12, 60), 11)).toBe(`not a good signature of ${bic}`);
    expect(executeAsBank(chain, next(12, 11), 12)).toBe("a key is never used again");
    // Revoking a key also ends the overlap of earlier keys.
    expect(execute(chain, byGovernance(chain, next(12, 13)))).toBe("");
    const revoked = chain.blocks.at(-1)!.header.time;
    expect(bank(chain)?.retired?.every(({ until }) => until <= revoked)).toBe(true);
  });

  test("can be rotated only by governance while the institution is suspended, which resumes with the new key", () => {
    const chain = chainOf();
    expect(execute(chain, byGovernance(chain, { kind: "suspend-institution", bic }))).toBe("");
    expect(executeAsBank(chain, next(11, 12), 11)).toBe(`${bic} is unknown or suspended`);
    expect(execute(chain, byGovernance(chain, next(11, 12)))).toBe("");
    expect(execute(chain, byGovernance(chain, { kind: "resume-institution", bic }))).toBe("");
    expect(bank(chain)).toMatchObject({ key: keyOf(12), suspended: false });
  });

  test("cannot change the LEI by which the institution is screened; governance can", () => {
    const chain = chainOf();
    const action = { kind: "set-lei", bic, lei: "506700GE1G29325QX363" } as const;
    expect(executeAsBank(chain, action, 11)).not.toBe("");
    expect(execute(chain, byGovernance(chain, action))).toBe("");
    expect(bank(chain)?.lei).toBe(action.lei);
  });

  test("authorizes actions for that institution only", () => {
    const chain = chainOf();
    const fund: ActionDocument = { kind: "fund", institution: bic, currency: "EUR", amount: 1, reference: "T2-4" };
    expect(executeAsBank(chain, fund, 11)).toBe("fund is the governance set's to ask for");
    expect(closesEpoch(next(11, 12))).toBe(false);
  });
});

describe("an institution's delegate", () => {
  const limits = [{ currency: "EUR", perPaymentLimit: 50_000 }];
  const name = (delegate: number | undefined, signedAt?: number): ActionDocument => ({
    kind: "delegate-institution",
    bic,
    ...(delegate !== undefined && { delegate: { key: keyOf(delegate), limits } }),
    ...(signedAt !== undefined && { signedAt }),
  });
  const delegateOf = ({ ledger }: TestChain) => ledger.state.institutions[0]?.delegate?.key;

  test("is named and revoked by the institution's key or by governance; an old one cannot be replayed", () => {
    const chain = chainOf();
    const start = chain.genesis.time;
    const first = byBank(chain, name(21, start + 1));
    expect(execute(chain, byBank(chain, name(21, start + 1), 21))).toBe(`not a good signature of ${bic}`);
    expect(execute(chain, byBank(chain, name(21)))).toBe(`not a good signature of ${bic}`);
    expect(execute(chain, first)).toBe("");
    expect(delegateOf(chain)).toBe(keyOf(21));
    expect(execute(chain, byBank(chain, name(undefined, start + 2)))).toBe("");
    expect(delegateOf(chain)).toBeUndefined();
    expect(execute(chain, first)).toBe(`not a good signature of ${bic}`);
    expect(chain.ledger.admissionStatus(first).kind).toBe("void");
    const kept = byBank(chain, name(22, start + 3));
    expect(execute(chain, byGovernance(chain, name(23)))).toBe("");
    expect(execute(chain, kept)).toBe(`not a good signature of ${bic}`);
    expect(delegateOf(chain)).toBe(keyOf(23));
  });

  test("is not named by a request that is a day old or future-dated, which would outlast the next", () => {
    const chain = chainOf();
    chain.execute([], {}, { minutes: 2 * 24 * 60 });
    const { time } = chain.blocks.at(-1)!.header;
    expect(execute(chain, byBank(chain, name(21, time - 86_400_000)))).toBe("it was signed more than a day ago");
    expect(execute(chain, byBank(chain, name(21, time + 600_000)))).toBe("it was signed by a clock that is ahead");
    expect(delegateOf(chain)).toBeUndefined();
  });
});

test("rules that lack an action refuse it, and no block may carry it", () => {
  const older = { ...ruleBook.get(1)!, knows: ({ kind }: Action) => kind !== "route-parties" };
  const chain = testChain({ governance, institutions, accounts }, { crypto, rules: new Map([[1, older]]) });
  const transaction = byGovernance(chain, { kind: "route-parties", parties: ["KLNBDE33XXX"], through: bic });
  expect(chain.ledger.isAdmissibleInBlock(transaction)).toBe(false);
  expect(chain.ledger.admissionStatus(transaction)).toMatchObject({ kind: "void" });
  expect(execute(chain, transaction)).toBe("the rules in force have no such action");
});
