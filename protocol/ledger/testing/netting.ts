/** A netting group of three banks with real keys, on a test chain. */
import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";
import { hybridSigner, verifySignature } from "../../../lib/keys/hybrid.ts";
import type { GovernanceTransaction } from "../../consensus/types.ts";
import type { SettleCycle } from "../../netting/actions.ts";
import { cycleDigest, headDigest, nextCycle } from "../../netting/digests.ts";
import { verifyCycleProof } from "../../netting/groth16.ts";
import { fieldFromHex, type GroupTerms, type NettingGroup, takesPart, totalAfter } from "../../netting/group.ts";
import { type JournalEntry, type NettedCycle, netCycle } from "../../netting/journal.ts";
import type { ActionDocument, ActionOf } from "../state/governance/action.ts";
import { buildAgentTransaction, buildInstitutionTransaction } from "../state/governance/transaction.ts";
import { acceptingCrypto, signAction, testChain } from "./chain.ts";
import type { SignedChain } from "./signed-chain.ts";

export const banks = ["QSWADEFFXXX", "QSWBUS33XXX", "QSWCSGSGXXX"];
export const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString("base64");
export const hpkeKey = base64(new Uint8Array(1_216));
export const memberTerms = banks.map((bic) => ({ bic, paymentLimit: 1_000, cycleLimit: 5_000 }));

export function keyNamed(name: string, secondSeed?: Uint8Array) {
  const { publicKey, sign } = hybridSigner(sha256(utf8ToBytes(name)), secondSeed);
  return { key: bytesToHex(publicKey), sign };
}
export const agent = keyNamed("agent");
const governor = keyNamed("governor");
const bankKeys = banks.map((bic) => keyNamed(bic));

export const opening = (terms: Partial<GroupTerms> = {}, group = "retail"): ActionDocument => ({
  kind: "open-netting-group",
  group,
  currency: "EUR",
  agent: { key: agent.key, address: "https://agent.example" },
  auditorKey: hpkeKey,
  terms: { members: memberTerms, ...terms },
});

export const entry = (debtor: number, creditor: number, amount: number): JournalEntry => ({
  debtor,
  creditor,
  amount,
  commitment: 7n,
});

export const netIn = ({ members }: NettingGroup, entries: readonly JournalEntry[]): NettedCycle =>
  netCycle(
    members.map(({ head }) => fieldFromHex(head)),
    entries,
  );

/** Returns the next cycle: co-signed, or with the proof and the signatures of the heads that moved. */
export function signCycle(
  chainId: string,
  group: NettingGroup,
  netted: Parameters<typeof nextCycle>[1],
  { proof = "", expiresAt = 8e15, keys = bankKeys } = {},
): SettleCycle {
  const cycle = nextCycle(group, netted);
  const signatures = group.members.map(({ generation, retired, head: settled }, member) => {
    const head = netted.heads[member]!;
    const isLeftOut = retired || !takesPart(group.members[member]!, cycle.positions[member]!);
    if (proof ? head === fieldFromHex(settled) : isLeftOut) return null;
    const paidTotal = totalAfter(group.members[member]!, cycle.positions[member]!.paid);
    const digest = proof
      ? headDigest(chainId, group, { member, generation, head, paidTotal, expiresAt })
      : cycleDigest(chainId, group, cycle, expiresAt);
    return { expiresAt, signature: base64(keys[member]!.sign(digest)) };
  });
  return { kind: "settle-cycle", ...cycle, signatures, ...(proof && { proof }) };
}

/** Opens a group of the first two banks, and settles a cycle in which the first pays the second. Takes two blocks. */
export function settleFirstCycle({ chainId, execute, ledger, now }: SignedChain, amount: number): void {
  execute([], [opening({ members: memberTerms.slice(0, 2) })]);
  const group = ledger().state.netting![0]!;
  const order = { group: group.name, bic: banks[0]!, sequence: 0, expiresAt: now() + 60_000, amount };
  const prefund = buildInstitutionTransaction(chainId, { kind: "prefund-netting", ...order }, bankKeys[0]!.sign);
  const cycle = signCycle(chainId, group, netIn(group, [entry(0, 1, amount)]));
  execute([], [], [prefund, buildAgentTransaction(chainId, cycle, agent.sign)]);
  if (ledger().state.netting![0]!.cycles.length === 0) throw new Error("the cycle was refused");
}

export type NettingChain = ReturnType<typeof nettingChain>;

/** Each bank has 10,000 in the account of its index. Steps take a minute, and return why they were refused, or "". */
export function nettingChain(terms: Partial<GroupTerms> = {}, prefunding = 2_000, keys = bankKeys) {
  const chain = testChain(
    {
      governance: { threshold: 1, keys: [governor.key] },
      institutions: banks.map((bic, index) => ({ bic, key: keys[index]!.key })),
      accounts: banks.map((institution) => ({ institution, currency: "EUR", openingBalance: 10_000 })),
    },
    { crypto: { ...acceptingCrypto, verifySignature, verifyCycleProof } },
  );
  const { chainId } = chain;
  const group = () => chain.ledger.state.netting![0]!;
  const now = () => chain.blocks.at(-1)!.header.time;
  const executed: { transaction: Uint8Array; granted: boolean }[] = [];
  function run(transaction: GovernanceTransaction, minutes = 1): string {
    const { granted, reason } = chain.execute([], { governance: [transaction] }, { minutes }).governance[0]!;
    executed.push({ transaction: transaction.bytes, granted });
    return reason;
  }
  const orderOf = (member: number) => ({
    group: "retail",
    bic: banks[member]!,
    sequence: group().members[member]!.sequence,
    expiresAt: now() + 3_600_000,
  });
  const order = (member: number, action: ActionDocument, minutes = 1) =>
    run(buildInstitutionTransaction(chainId, action, keys[member]!.sign), minutes);
  const steps = {
    govern: (action: ActionDocument) => run(signAction(chain, action, undefined, governor.sign)),
    prefund: (member: number, amount: number) => order(member, { kind: "prefund-netting", ...orderOf(member), amount }),
    notice: (member: number, fields: Partial<ActionOf<"give-netting-notice">>) =>
      order(member, { kind: "give-netting-notice", ...orderOf(member), ...fields }),
    /** Takes no time. `digit`: of the writer's id. */
    register: (member: number, digit: string, fields = {}) =>
      order(
        member,
        {
          kind: "register-netting-writer",
          ...orderOf(member),
          writer: { id: digit.repeat(32), key: hpkeKey },
          ...fields,
        },
        0,
      ),
    cosign: (...entries: JournalEntry[]) => signCycle(chainId, group(), netIn(group(), entries), { keys }),
    settle: (cycle: SettleCycle, minutes = 1) => run(buildAgentTransaction(chainId, cycle, agent.sign), minutes),
    wait: (minutes: number) => void chain.execute([], {}, { minutes }),
    balances: () => banks.map((_, index) => chain.ledger.accounts.committed(index).balance),
    held: () => banks.map((_, index) => chain.ledger.pending.totals(index).held),
  };
  steps.govern(opening(terms));
  for (const member of group().members.keys()) steps.prefund(member, prefunding);
  return { chain, chainId, group, now, run, order, orderOf, executed, ...steps };
}
