/** Nineteen frauds of a netting agent, for recorded proofs and for the real prover. */
import { beforeAll, expect, test } from "vitest";
import { type CycleStatement, loadProofVerifier } from "../../netting/groth16.ts";
import { fieldFromHex, fieldToHex, type GroupTerms } from "../../netting/group.ts";
import { type JournalEntry, type NettedCycle, netCycle, verifyInclusion } from "../../netting/journal.ts";
import { fieldOrder } from "../../netting/poseidon2.ts";
import { entry, memberTerms, type NettingChain, netIn, nettingChain, signCycle } from "./netting.ts";

/** Keys and proofs in base64. */
export interface ProofSource {
  verifyingKey(): string;
  /** Undefined if the entries do not satisfy the circuit. */
  prove(name: string, statement: CycleStatement, entries: readonly JournalEntry[]): Promise<string | undefined>;
}

/** The third bank only receives, and signs nothing. */
const payments = [entry(0, 1, 1_000), entry(0, 2, 300), entry(1, 2, 450)];
const honest = netCycle([0n, 0n, 0n], payments);
const movedCent = { nets: [-1_300n, 549n, 751n] };
const { heads } = honest;

const unprovable: [string, JournalEntry[], Partial<NettedCycle>][] = [
  ["a payment twice", [...payments, payments[1]!], { heads }],
  ["a payment left out", payments.slice(1), { heads }],
  ["another amount", payments.with(0, entry(0, 1, 1)), { heads }],
  ["another creditor", payments.with(0, entry(0, 2, 1_000)), { heads }],
  ["a negative amount", [entry(1, 2, 9), entry(1, 2, -5)], {}],
  ["a cent above the payment limit", [entry(1, 2, 1_001)], {}],
  [
    "a cent above the cycle limit",
    [
      ...Array(5)
        .fill([entry(0, 1, 1_000), entry(1, 0, 1_000)])
        .flat(),
      entry(0, 1, 1),
    ],
    {},
  ],
  ["a cent moved between nets before proving", payments, movedCent],
];

function prove(
  source: ProofSource,
  name: string,
  { group }: NettingChain,
  entries: readonly JournalEntry[],
  claimed = netIn(group(), entries),
) {
  const positions = group().members.map(({ head, paymentLimit, cycleLimit }, index) => ({
    from: fieldFromHex(head),
    to: claimed.heads[index]!,
    net: claimed.nets[index]!,
    paymentLimit: BigInt(paymentLimit),
    cycleLimit: BigInt(cycleLimit),
  }));
  return source.prove(name, { root: claimed.root, positions }, entries);
}

export function testFrauds(source: ProofSource): void {
  let proof = "";
  const open = (terms: Partial<GroupTerms> = {}, prefunding?: number) =>
    nettingChain({ verifyingKey: source.verifyingKey(), requireProof: true, ...terms }, prefunding);
  const cycleOf = (on: NettingChain, netted = honest, options = {}) =>
    signCycle(on.chainId, on.group(), netted, { proof, ...options });
  const settle = (on: NettingChain, netted = honest, options = {}) => on.settle(cycleOf(on, netted, options));

  beforeAll(async () => {
    await loadProofVerifier();
    proof = (await prove(source, "first", open(), payments))!;
  });

  test.each(unprovable)("fraud: %s has no proof, and fails with another's", async (name, entries, lie) => {
    const on = open();
    const claimed = { ...netIn(on.group(), entries), ...lie };
    expect(await prove(source, name, on, entries, claimed)).toBeUndefined();
    expect(settle(on, claimed)).toBe("the proof is invalid");
  });

  test("fraud: an invented payment has a proof, but no signature", async () => {
    const [on, entries] = [open(), [...payments, entry(0, 1, 5)]];
    const invented = cycleOf(on, netIn(on.group(), entries), { proof: await prove(source, "invented", on, entries) });
    expect(on.settle({ ...invented, signatures: cycleOf(on).signatures })).toBe(
      "the signature of QSWADEFFXXX is invalid",
    );
    expect(on.settle(invented)).toBe("");
  });

  test("two frauds: the last cycle again, and an older one, each under the next number", async () => {
    const [on, entries] = [open(), [entry(0, 1, 5), entry(1, 2, 5)]];
    expect([settle(on), settle(on)]).toEqual(["", "it contains nothing new"]);
    expect(settle(on, netIn(on.group(), entries), { proof: await prove(source, "second", on, entries) })).toBe("");
    on.prefund(0, 2_000);
    expect(settle(on)).toBe("the proof is invalid");
    expect(on.balances()).toEqual([8_695, 10_550, 10_755]);
  });

  const foreign = ({ chainId, group }: NettingChain) =>
    signCycle(chainId, { ...group(), name: "b" }, honest, { proof });
  const members = memberTerms.map((member) => ({ ...member, paymentLimit: 1 }));
  test.each<[string, RegExp, (on: NettingChain) => string]>([
    ["another group's signatures", /signature .* invalid/, (on) => on.settle({ ...foreign(on), group: "retail" })],
    ["expired signatures", /expired/, (on) => settle(on, honest, { expiresAt: on.now() })],
    ["a cent moved between nets", /proof is invalid/, (on) => settle(on, { ...honest, ...movedCent })],
    [
      "an unreduced root",
      /canonical/,
      (on) => on.settle({ ...cycleOf(on), root: fieldToHex(honest.root + fieldOrder) }),
    ],
    ["a proof for other limits", /proof is invalid/, () => settle(open({ members }))],
    ["a net above the prefunding", /does not cover/, () => settle(open({}, 1_299))],
  ])("fraud: %s", (_, reason, attempt) => expect(attempt(open())).toMatch(reason));

  test("two frauds: the inclusion of another amount, and of an empty slot", () => {
    const real = honest.inclusionOf(0);
    const empty = { ...honest.inclusionOf(3), before: 0n, entry: entry(0, 0, 0) };
    const claims = [real, { ...real, entry: entry(0, 1, 1) }, empty];
    expect(claims.map((claim) => verifyInclusion(claim, honest.root))).toEqual([true, false, false]);
  });
}
