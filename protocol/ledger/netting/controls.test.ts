import { expect, test } from "vitest";
import type { SettleCycle } from "../../netting/actions.ts";
import { aboveDayLimit, statementOf } from "../../netting/cycle-settlement.ts";
import { needsWriter, totalAfter } from "../../netting/group.ts";
import { buildInstitutionTransaction } from "../state/governance/transaction.ts";
import { receiptOf } from "../state/receipt-codes.ts";
import { batchOf, message } from "../testing/chain.ts";
import {
  banks,
  entry,
  hpkeKey,
  keyNamed,
  memberTerms,
  type NettingChain,
  netIn,
  nettingChain,
  opening,
  signCycle,
} from "../testing/netting.ts";

const group = "retail";
const [first, second, third] = banks as [string, string, string];
const next = keyNamed("next");
const net = (on: NettingChain, debtor: number, creditor: number, amount = 1) =>
  on.settle(on.cosign(entry(debtor, creditor, amount)));

const limitDay = (on: NettingChain, perDayLimit: number) =>
  on.govern({ kind: "relimit", institution: first, currency: "EUR", perDayLimit });

/** Returns the receipt of an ordinary payment from the first bank to the second. */
function payOpenly({ chain, now }: NettingChain, amount = 1) {
  const id = chain.blocks.length;
  const sent = message(chain, `m${id}`, [{ id, debtor: 0, creditor: 1, amount }], { expiry: now() + 120_000 });
  return receiptOf(chain.execute([batchOf(sent)], {}, { minutes: 0 }).messages[0]!.codes[0]!)?.name;
}

test.for(["governance", "the bank"])(
  "a revocation by %s ends the key's writer, notice, prefunding and rate debt in every group",
  (signer) => {
    const on = nettingChain();
    net(on, 0, 1);
    on.govern(opening({}, "other"));
    on.notice(0, { withdraw: 5 });
    expect(on.register(0, "a", { group: "other", sequence: 0 })).toBe("");
    on.wait(3);
    for (let start = 0; start < 16; start++) on.register(0, start.toString(16));
    expect([on.register(0, "a"), payOpenly(on)]).toEqual([expect.stringMatching(/rate limit/), "fenced"]);
    const others = on.cosign(entry(1, 2, 5));

    const revocation = { kind: "rotate-institution", bic: first, key: next.key, overlapSeconds: 0 } as const;
    const own = { ...revocation, currentKey: keyNamed(first).key };
    expect(signer === "governance" ? on.govern(revocation) : on.order(0, own)).toBe("");
    on.chain.reopen();
    const places = on.chain.ledger.state.netting!.map(({ members }) => members[0]!);
    expect(places.filter(({ writer, notice }) => writer || notice)).toEqual([]);
    // What it has netted must still not be paid again.
    expect(places.map(needsWriter)).toEqual([true, false]);
    expect([on.held()[0], payOpenly(on)]).toEqual([0, "settled"]);
    const order = {
      kind: "register-netting-writer",
      ...on.orderOf(0),
      writer: { id: "f".repeat(32), key: hpkeKey },
    } as const;
    expect(on.run(buildInstitutionTransaction(on.chainId, order, next.sign), 0)).toBe("");
    // The others encrypt their payments again, but no member can make them.
    expect(on.settle(others)).toBe(signer === "governance" ? `${second} is in generation 1` : "");
  },
);

test("a rotation with an overlap changes nothing in a group", () => {
  const on = nettingChain();
  on.register(0, "a");
  const before = on.group();
  expect(on.govern({ kind: "rotate-institution", bic: first, key: next.key, overlapSeconds: 60 })).toBe("");
  expect(on.group()).toBe(before);
});

test("a suspended bank neither pays nor receives, and what was signed before does not settle after it resumes", () => {
  const on = nettingChain();
  const signed = [on.cosign(entry(0, 1, 5)), on.cosign(entry(1, 0, 5))];
  on.govern({ kind: "suspend-institution", bic: second });
  on.wait(60);
  expect([payOpenly(on), on.held()]).toEqual(["suspended", [2_000, 0, 2_000]]);
  const offset = on.settle(on.cosign(entry(0, 1, 5), entry(1, 2, 5)));
  expect([net(on, 0, 1), net(on, 1, 0), offset]).toEqual(Array(3).fill(`${second} is suspended`));
  on.govern({ kind: "resume-institution", bic: second });
  for (const cycle of signed) expect(on.settle(cycle)).toMatch(/in generation 1/);
  expect([net(on, 0, 1), on.balances()]).toEqual(["", [9_999, 10_001, 10_000]]);
});

test("a bank that joins a group while suspended is suspended there, and the others settle without it", () => {
  const on = nettingChain({ members: memberTerms.slice(0, 2) });
  on.govern({ kind: "change-netting-group", group, terms: { members: memberTerms } });
  on.govern({ kind: "suspend-institution", bic: third });
  on.wait(10);
  expect([net(on, 0, 2), net(on, 0, 1)]).toEqual([`${third} is suspended`, ""]);
});

test("nets and ordinary payments share one day limit, whenever the money was prefunded", () => {
  const on = nettingChain();
  limitDay(on, 500);
  expect([payOpenly(on, 200), net(on, 0, 1, 301), net(on, 0, 1, 300)]).toEqual(["settled", aboveDayLimit(first), ""]);
  expect(payOpenly(on)).toBe("day-limit");
  limitDay(on, 100);
  expect([net(on, 1, 0, 50), net(on, 0, 1)]).toEqual(["", aboveDayLimit(first)]);
  on.wait(1_440);
  expect(net(on, 0, 1, 100)).toBe("");
});

test("credits do not restore the day limit, for netted payments or ordinary ones", () => {
  const on = nettingChain();
  limitDay(on, 500);
  const offset = (amount: number) => on.settle(on.cosign(entry(0, 1, amount), entry(1, 0, amount + 1)));
  expect([offset(501), offset(300), offset(201)]).toEqual([aboveDayLimit(first), "", aboveDayLimit(first)]);
  on.chain.reopen();
  expect([payOpenly(on, 201), payOpenly(on, 150), offset(51)]).toEqual(["day-limit", "settled", aboveDayLimit(first)]);
  expect([offset(50), payOpenly(on)]).toEqual(["", "day-limit"]);
});

test("an agent can neither change nor hide what a member with a day limit pays, and states no other's sum", () => {
  const on = nettingChain();
  const entries = [entry(0, 1, 30), entry(1, 0, 30)];
  const unlimited = on.cosign(...entries);
  limitDay(on, 500);
  expect([on.settle(unlimited), net(on, 0, 1, 7)]).toEqual([`${first} is in generation 1`, ""]);
  const stating = (cycle: SettleCycle, member: number, paid: number | undefined) =>
    on.settle({ ...cycle, positions: cycle.positions.with(member, { ...cycle.positions[member]!, paid }) });
  const proven = signCycle(on.chainId, on.group(), netIn(on.group(), entries), { proof: "A".repeat(256) });
  for (const cycle of [on.cosign(...entries), proven]) {
    expect(cycle.positions.map(({ paid }) => paid)).toEqual([30, undefined, undefined]);
    for (const paid of [29, 31, 37]) expect(stating(cycle, 0, paid)).toBe(`the signature of ${first} is invalid`);
    expect(stating(cycle, 0, undefined)).toMatch(/must state/);
    expect(stating(cycle, 1, 30)).toMatch(/must not state/);
  }
  // Its signatures have passed.
  expect(on.settle(proven)).toBe("the group has no verifying key");
  expect(statementOf(on.group(), proven).positions.map(({ cycleLimit }) => cycleLimit)).toEqual([30n, 5_000n, 5_000n]);
  expect(totalAfter({ ...on.group().members[0]!, paidTotal: Number.MAX_SAFE_INTEGER }, 2)).toBe(1);
  expect(limitDay(on, Number.MAX_SAFE_INTEGER)).toBe("");
  expect(on.cosign(...entries).positions.filter((each) => "paid" in each)).toEqual([]);
});

test("the account's limit for one payment binds proofs, and voids what was signed under another", () => {
  const on = nettingChain();
  const signed = on.cosign(entry(0, 1, 900));
  on.govern({ kind: "relimit", institution: first, currency: "EUR", perPaymentLimit: 10 });
  expect(on.settle(signed)).toMatch(/in generation 1/);
  expect(statementOf(on.group(), signed).positions.map(({ paymentLimit }) => paymentLimit)).toEqual([
    10n,
    1_000n,
    1_000n,
  ]);
});

test("only a member that pays in a cycle can void it", () => {
  const on = nettingChain();
  const signed = on.cosign(entry(0, 1, 5));
  for (const member of [1, 2]) expect([on.register(member, "a"), on.register(member, "b")]).toEqual(["", ""]);
  const forged = signed.signatures.with(2, signed.signatures[0]!);
  expect(on.settle({ ...signed, signatures: forged })).toBe(`the signature of ${third} is invalid`);
  expect([signed.signatures[2], on.settle(signed)]).toEqual([null, ""]);
  const later = on.cosign(entry(0, 1, 5));
  expect(on.order(0, { kind: "renew-netting-journal", ...on.orderOf(0) })).toBe("");
  expect(on.settle(later)).toMatch(/in generation 1/);
});

test("governance retires a member at once, and terms that were waiting do not bring it back", () => {
  const on = nettingChain();
  const action = { kind: "retire-netting-member", group, member: second } as const;
  on.govern({ kind: "change-netting-group", group, terms: { members: memberTerms } });
  expect(on.order(0, action)).toMatch(/governance/);
  expect(on.govern({ ...action, member: "QSWZDEFFXXX" })).toMatch(/not a member/);
  expect([on.govern(action), on.held()]).toEqual(["", [2_000, 0, 2_000]]);
  expect([net(on, 0, 1), net(on, 0, 2)]).toEqual([`${second} is retired`, ""]);
  on.wait(10);
  expect([on.group().change, net(on, 0, 1)]).toEqual([undefined, `${second} is retired`]);
});
