import * as fc from "fast-check";
import { expect, test } from "vitest";
import { buildMessage, checkMessage, type PaymentMessage, recordLength } from "../../../codec/payment-message.ts";
import { idOf } from "../../../codec/pending-payment.ts";
import type { Priority } from "../../../codec/record-types.ts";
import { unwrap } from "../../../codec/testing/unwrap.ts";
import { restoreLedger } from "../../block-execution.ts";
import { decodeOutcome, encodeOutcome } from "../../block-outcome.ts";
import { bookBlock } from "../../bookings.ts";
import { verifyRange } from "../../proofs/block-range.ts";
import { encodeRange } from "../../proofs/block-range-codec.ts";
import { encodeProof, type Proof, verifyProof } from "../../proofs/settlement-proof.ts";
import { restoredState } from "../../restore/disaster-recovery.ts";
import { decodeSnapshot, encodeSnapshot } from "../../snapshot-codec.ts";
import { createAccounts } from "../../state/accounts/accounts.ts";
import type { GenesisDocument } from "../../state/genesis.ts";
import type { ActionDocument } from "../../state/governance/action.ts";
import { buildProposalTransaction } from "../../state/governance/transaction.ts";
import { PendingTable } from "../../state/pending/table.ts";
import { receiptCode, receiptOf } from "../../state/receipt-codes.ts";
import { dayMs } from "../../state/remembered-ids/duplicate-window.ts";
import { createMemoryIds } from "../../state/remembered-ids/in-memory.ts";
import { findResolution } from "../../state/remembered-ids/payment-ids.ts";
import { gridlockShare } from "../../state/share-limits.ts";
import { expectedResults, runBusinessDays } from "../../testing/business-day-run.ts";
import { chooseNextDay, closingDailyAt } from "../../testing/calendars.ts";
import {
  bundle,
  delegating,
  executeAt,
  governor,
  ledgerOptionsOf,
  message,
  newReference,
  type PaymentFields,
  signAction,
  testChain,
} from "../../testing/chain.ts";
import { cardOf } from "../../testing/consortium.ts";
import { createDecidedChain, decisionOn, pendingAccounts } from "../../testing/pending-samples.ts";
import { createSignedChain, restorePoint } from "../../testing/signed-chain.ts";
import { noChainReceipts } from "../../trees/chain-receipts.ts";
import { maxDuePerBlock } from "./execution.ts";
import { isRoundDue, queueWindow, roundPace } from "./queue-release.ts";

const bic = "QSWADEFFXXX";
const account = { institution: bic, currency: "EUR" };
const nameOf = (code: number) => receiptOf(code)?.name;
const many = (length: number, fields: Omit<PaymentFields, "id">) =>
  Array.from({ length }, (_, i) => ({ id: 1_000 + i, ...fields }));

function start(changes: Partial<GenesisDocument> = {}) {
  const ids = createMemoryIds();
  const chain = testChain({ accounts: pendingAccounts, ...changes }, { ids });
  let [time, serial] = [chain.genesis.time, 0];
  function run(messages: readonly PaymentMessage[], actions: readonly ActionDocument[] = [], afterMs = 1_000) {
    time += afterMs;
    const done = executeAt(chain, time, messages, actions);
    const codes = done.messages.flatMap((each) => Array.from(each.codes, nameOf));
    return {
      ...done,
      codes,
      ended: done.resolutions.map(({ code }) => nameOf(code)),
      granted: done.governance.map(({ granted }) => granted),
    };
  }
  const sign = (payments: readonly PaymentFields[], fields: Parameters<typeof message>[3] = {}) =>
    message(chain, `m${serial++}`, payments, { expiry: time + 8_000, ...fields });
  const accept = (signed: PaymentMessage, index = 0) =>
    sign([decisionOn(signed, index, "accept")], { institution: 1, expiry: time + 100_000 });
  return { chain, ids, run, sign, accept };
}

test("twenty business days agree with the model, conserve money with holds, and book to each closing balance", () => {
  const tallies = [1, 2].map((seed) => runBusinessDays(seed, 20));
  expect(expectedResults.filter((result) => !tallies.some((tally) => tally[result]))).toEqual([]);
});

test("a hold's proof never reads as settled, and only the resolution that moved the money does", () => {
  const { chain, settled, others } = createDecidedChain();
  const verify = (proof: Proof) => verifyProof(encodeProof(proof), chain.anchor, { now: chain.now() });
  expect(verify(settled)).toMatchObject({ kind: "settled", height: 2, institution: 0, payment: { amount: 100 } });
  for (const proof of others) {
    expect(verify(proof)).toEqual({ kind: "refused", reason: "the receipt is not that of a settled payment" });
    expect(verify({ ...proof, codes: new Uint8Array(32) }).kind).toBe("refused");
  }
});

test("a range proves its resolutions and closing balances", () => {
  const { chain } = createDecidedChain();
  chain.skip(1, 1);
  const range = chain.range(1);
  const last = range.blocks[2]!;
  const verify = (changes: object) =>
    verifyRange(encodeRange({ ...range, blocks: range.blocks.with(2, { ...last, ...changes }) }), [], chain.anchor, {
      now: chain.now(),
    }).kind;
  expect(verify({})).toBe("proven");
  expect(verify({ resolutions: [] })).toBe("refused");
  expect(verify({ resolutions: [{ ...last.resolutions[0], code: 0 }] })).toBe("refused");
  expect(
    verify({ closings: last.closings.map((each) => ({ ...each, balances: each.balances.with(1, [2, 1]) })) }),
  ).toBe("refused");
});

test("a decision checks the deadline itself when more holds are due than a block times out", () => {
  const { run, sign, accept } = start();
  run([], [{ kind: "fund", ...account, amount: 10_000, reference: newReference() }]);
  const holds = sign(many(maxDuePerBlock.holds + 3, { instant: true, amount: 1 }));
  run([holds]);
  expect(run([accept(holds)], [], 6_999).ended).toEqual(["settled"]);
  const late = run([accept(holds, maxDuePerBlock.holds + 2)], [], 1);
  expect(late.codes).toEqual(["not-pending"]);
  expect(late.ended).toEqual(Array(maxDuePerBlock.holds + 1).fill("timed-out"));
  expect(run([]).ended).toEqual(["timed-out"]);
});

test("one bank's due payments do not delay another's", () => {
  const { run, sign } = start();
  const tomorrow = { valueDate: 20_260_102, amount: 1 };
  const flood = sign(many(maxDuePerBlock.waiting + 1, tomorrow));
  const other = sign(many(10, { ...tomorrow, debtor: 2, creditor: 0 }), { institution: 1 });
  expect(new Set(run([flood, other]).codes)).toEqual(new Set(["scheduled"]));
  run([], [{ kind: "suspend-institution", bic }]);
  const senders = run([], [], dayMs).resolutions.map(({ payment }) => payment.sender);
  expect(senders).toEqual([...Array(maxDuePerBlock.waiting - 10).fill(0), ...Array(10).fill(1)]);
});

test("a suspension moves deadlines without entering the payments anew, and leaves an earlier snapshot intact", () => {
  const { chain, run, sign } = start();
  run([sign(many(600, { amount: 5_000 }))]);
  const { pending, executed } = chain.ledger;
  const entries = pending.entries();
  const snapshot = chain.ledger.snapshot();
  run([], [{ kind: "suspend-institution", bic }]);
  expect(entries.filter((entry) => pending.has(entry))).toHaveLength(600);
  expect(restoreLedger(ledgerOptionsOf(chain), snapshot, executed.root).kind).toBe("ok");
  chain.reopen();
  expect(run([]).ended).toEqual(Array(600).fill("suspended"));
});

test.each(["0000", "AC04", "ZZZZ", ""])("the remembered ids keep the reason %j of a rejection", (reasonCode) => {
  const { run, sign, ids } = start();
  const signed = sign([
    { id: 1, instant: true },
    { id: 2, amount: 5_000 },
  ]);
  const decisions = [
    sign([decisionOn(signed, 0, "reject", reasonCode)], { institution: 1 }),
    sign([decisionOn(signed, 1, "cancel", reasonCode)]),
  ];
  expect(run([signed, ...decisions]).resolutions.map(({ payment }) => findResolution(ids, idOf(payment)))).toEqual([
    { height: 1, position: 4, code: receiptCode("refused-by-creditor"), reasonCode },
    { height: 1, position: 5, code: receiptCode("cancelled"), reasonCode },
  ]);
});

test("a copy of a pending payment is a duplicate, by either id", () => {
  const { run, sign } = start();
  run([sign([{ id: 1, reference: 7, instant: true }])]);
  const copies = [{ id: 1 }, { id: 2, reference: 7 }];
  const ways = [{}, { atomic: true }].map((fields) => sign(copies, fields));
  expect(run(ways).codes).toEqual(Array(4).fill("duplicate-pending"));
  expect(run([sign(copies)], [], 7_000)).toMatchObject({ ended: ["timed-out"], codes: ["settled", "settled"] });
});

test("an all-or-none message never waits, and a decision must name its payment's amount", () => {
  const { run, sign } = start();
  const payments = [
    { id: 1, instant: true },
    { id: 2, amount: 5_000 },
    { id: 3, valueDate: 20_260_105 },
  ];
  expect(run([sign(payments, { atomic: true })]).codes).toEqual(["not-allowed", "insufficient-funds", "future-date"]);
  const signed = sign(payments);
  const other = sign([{ ...decisionOn(signed, 0, "accept"), amount: 1 }], { institution: 1 });
  expect(run([signed, other]).codes).toEqual(["held", "queued", "scheduled", "not-allowed"]);
});

test("a payment under review keeps its ids, and can be released after its date has left the duplicate window", () => {
  const { chain, run, sign } = start();
  const signed = sign([
    { id: 1, review: true },
    { id: 2, review: true },
    { id: 3, review: true, amount: 5_000 },
  ]);
  const atomic = sign([{ id: 4, review: true }], { atomic: true });
  expect(run([signed, atomic]).codes).toEqual([...Array(3).fill("under-review"), "not-allowed"]);
  expect(chain.ledger.pending.list(1)).toEqual([]);
  run([], [chooseNextDay]);
  run([], [], 6 * dayMs);
  expect(
    run([sign([{ id: 1 }, decisionOn(signed, 0, "accept"), decisionOn(signed, 2, "accept"), { id: 1 }])]),
  ).toMatchObject({
    codes: ["duplicate-pending", "applied", "applied", "duplicate-payment"],
    ended: ["settled"],
  });
  expect(chain.ledger.pending.counts).toMatchObject({ held: 0, queued: 1, scheduled: 0, "under-review": 1 });
  expect(run([], [], dayMs).ended).toEqual(["day-closed", "review-expired"]);
});

test("governance cannot take held money", () => {
  const { run, sign, accept } = start();
  run([], [{ kind: "relimit", ...account, debitCap: 500 }]);
  const hold = sign([{ id: 1, instant: true, amount: 1_400 }]);
  const actions: ActionDocument[] = [
    { kind: "withdraw", ...account, amount: 101, reference: newReference() },
    { kind: "relimit", ...account, debitCap: 399 },
    { kind: "withdraw", ...account, amount: 100, reference: newReference() },
  ];
  expect(run([hold], actions).granted).toEqual([false, false, true]);
  expect(run([accept(hold)]).ended).toEqual(["settled"]);
});

test("a lowered payment limit stops the held and queued payments above it, and gives back their day limit", () => {
  const { chain, run, sign, accept } = start();
  const signed = sign([
    { id: 1, instant: true, amount: 401 },
    { id: 2, instant: true, amount: 400 },
    { id: 3, amount: 401 },
    { id: 4, amount: 400 },
  ]);
  const actions: ActionDocument[] = [
    { kind: "relimit", ...account, perPaymentLimit: 400 },
    { kind: "fund", ...account, amount: 1_000, reference: newReference() },
  ];
  expect(run([signed], actions).codes).toEqual(["held", "held", "queued", "queued"]);
  expect(run([accept(signed, 0), accept(signed, 1)])).toMatchObject({
    codes: ["not-pending", "applied"],
    ended: ["payment-limit", "settled", "payment-limit", "settled"],
  });
  expect(chain.ledger.accounts.fields(0)).toMatchObject({ balance: 1_200, dayTotal: 800 });
});

test("revoking a key ends what its bank has pending, and rotating it does not", () => {
  const { run, sign, accept } = start();
  const signed = sign([
    { id: 1, instant: true },
    { id: 2, amount: 5_000 },
    { id: 3, valueDate: 20_260_105 },
  ]);
  const incoming = sign([{ id: 1, instant: true, debtor: 2, creditor: 0 }], { institution: 1 });
  run([signed, incoming], [{ kind: "rotate-institution", bic, key: "aa".repeat(32), overlapSeconds: 60 }]);
  expect(run([], [{ kind: "rotate-institution", bic, key: "bb".repeat(32), overlapSeconds: 0 }]).ended).toEqual([]);
  expect(run([accept(signed)])).toMatchObject({ codes: ["not-pending"], ended: Array(3).fill("key-revoked") });
});

test("a suspension ends the bank's holds, queue, schedule and reviews, even if it is lifted in the same block", () => {
  const { chain, run, sign } = start();
  const later = { valueDate: 20_260_105 };
  const own = sign([
    { id: 1, instant: true },
    { id: 2, amount: 5_000 },
    { id: 3, ...later },
    { id: 4, review: true },
  ]);
  const incoming = sign([{ id: 1, debtor: 2, creditor: 0, ...later }], { institution: 1 });
  run(
    [own, incoming],
    [
      { kind: "suspend-institution", bic },
      { kind: "resume-institution", bic },
    ],
  );
  chain.reopen();
  expect(run([]).ended).toEqual(Array(4).fill("suspended"));
  expect(run([], [], 4 * dayMs).ended).toEqual(["settled"]);
});

test("a delegate that a rotation has dropped can still be revoked", () => {
  const { chain, run } = start(delegating());
  const stolen = bundle(chain, [{ id: 1, message: "stolen", valueDate: 20_260_105 }]);
  run([stolen], [{ kind: "rotate-institution", bic, key: "aa".repeat(32), overlapSeconds: 60 }]);
  run([], [{ kind: "delegate-institution", bic }]);
  expect(run([]).ended).toEqual(["key-revoked"]);
});

test("removing a delegate ends the pending payments that it signed, and replacing it does not", () => {
  const { chain, run, sign } = start(delegating());
  const later = { valueDate: 20_260_105 };
  const entries = bundle(chain, [
    { id: 1, message: "stolen", ...later },
    { id: 2, message: "other bank", ...later, institution: 1, debtor: 2, creditor: 0 },
  ]);
  const delegate = { key: "aa".repeat(32), limits: [{ currency: "EUR", perPaymentLimit: 1 }] };
  run([entries, sign([{ id: 3, ...later }])], [{ kind: "delegate-institution", bic, delegate }]);
  expect(run([], [{ kind: "delegate-institution", bic }]).ended).toEqual([]);
  expect(run([], [], 4 * dayMs).ended).toEqual(["key-revoked", "settled", "settled"]);
});

test("a scheduled payment whose date has left the duplicate window ends as unpaid, not as unknown", () => {
  const { run, sign } = start();
  run([sign([{ id: 1, valueDate: 20_260_103 }])]);
  expect(run([], [], 9 * dayMs).ended).toEqual(["late"]);
});

test("records with any bytes execute alike on a running ledger and on one restored after each block", async () => {
  // The bytes from the debtor to the date.
  const edits = fc.array(fc.tuple(fc.nat(39), fc.integer({ min: 16, max: 39 }), fc.nat(255)), { minLength: 60 });
  const blocks = fc.array(fc.tuple(edits, fc.constantFrom(1, 7_000, dayMs)), { minLength: 6, maxLength: 6 });
  const kinds = [
    { instant: true, amount: 7 },
    { amount: 900 },
    { valueDate: 20_260_104 },
    { amount: 1, priority: "HIGH" as const },
  ];
  const property = fc.property(blocks, (all) => {
    const [running, restored] = [start(), start()];
    for (const [n, [changes, afterMs]] of all.entries()) {
      const institution = n % 2;
      const accounts = { debtor: 2 * institution, creditor: 2 - 2 * institution };
      const payments = Array.from({ length: 40 }, (_, i) => ({ id: 15 * n + i, ...accounts, ...kinds[i % 4] }));
      const { header, records } = running.sign(payments, { institution });
      for (const [i, at, byte] of changes) records[i * recordLength + at] = byte;
      const fields = { ...header, chainId: running.chain.chainId, expiry: header.expiry + afterMs };
      const signed = unwrap(checkMessage(buildMessage(fields, records, () => new Uint8Array(64))));
      const done = running.run([signed], [], afterMs);
      expect(restored.run([signed], [], afterMs).root).toBe(done.root);
      const stored = encodeOutcome(done);
      const whole = unwrap(decodeOutcome(stored));
      for (const wanted of [0, 1, 2, "none"] as const) {
        const resolutions = whole.resolutions.filter(
          ({ payment }) => payment.sender === wanted || payment.receiver === wanted,
        );
        expect(unwrap(decodeOutcome(stored, wanted))).toEqual({ ...whole, resolutions });
      }
      restored.chain.reopen();
    }
  });
  await fc.assert(property, { numRuns: 10 });
});

test("a delegate needs a right to decide, and gets its limit back for a payment that fails", () => {
  const { chain, run, sign } = start(delegating(100, 200));
  const entries = (...payments: PaymentFields[]) =>
    bundle(
      chain,
      payments.map((each) => ({ ...each, message: `e${each.id}` })),
    );
  const three = entries({ id: 1, instant: true }, { id: 2, valueDate: 20_260_105 }, { id: 3, instant: true });
  expect(run([three]).codes).toEqual(["held", "scheduled", "delegate-limit"]);
  expect(run([entries({ id: 4 }, { id: 5 })], [], 60_000).codes).toEqual(["settled", "delegate-limit"]);
  const own = sign([{ id: 6, amount: 5_000 }]);
  expect(run([own, entries(decisionOn(own, 0, "cancel"))]).codes).toEqual(["queued", "delegate-limit"]);
});

test("queued and scheduled payments follow a day's close when governance moves it", () => {
  const { run, sign } = start();
  const closeAt = (hour: number): ActionDocument => ({
    kind: "set-calendar",
    currency: "EUR",
    calendar: closingDailyAt(`${hour}:00`),
  });
  run([], [closeAt(17)]);
  run(
    [
      sign([
        { id: 1, amount: 5_000 },
        { id: 2, valueDate: 20_260_102 },
      ]),
    ],
    [closeAt(19)],
  );
  expect(run([], [closeAt(18)], 17 * 3_600_000)).toMatchObject({ ended: [], closings: [] });
  expect(run([], [], 3_600_000)).toMatchObject({ ended: ["day-closed", "settled"], closings: [{ date: 20_260_101 }] });
});

test("a restored chain ends all pending payments, and closes the day of its checkpoint", () => {
  const { chain } = createDecidedChain();
  const [{ genesis, chainId }] = restorePoint(chain.ledger());
  const later = { ...genesis, time: genesis.time + 4 * dayMs };
  const first = restoredState(unwrap(decodeSnapshot(chain.ledger().snapshot())), later, chainId);
  if (first.kind === "refused") throw new Error(first.reason);
  const restored = createSignedChain({ genesis: later, chainId }, first.content);
  const { resolutions } = restored.range(restored.execute([])).blocks[0]!;
  expect(resolutions.map(({ code }) => nameOf(code))).toEqual(["chain-restored", "chain-restored"]);
  expect(restored.ledger().state.calendars["EUR"]?.closed).toMatchObject([{ date: 20_260_101, height: 3 }]);
});

test("the state root covers every byte of a pending payment, and its slot", () => {
  const { chain, run, sign } = start();
  const { root } = run([sign([{ id: 1, instant: true }])]);
  const content = unwrap(decodeSnapshot(chain.ledger.snapshot()));
  const restore = (slot: number, bytes: Uint8Array) =>
    restoreLedger(ledgerOptionsOf(chain), encodeSnapshot({ ...content, pending: [{ slot, bytes }] }), root).kind;
  const { bytes } = content.pending[0]!;
  expect([restore(0, bytes), restore(1, bytes)]).toEqual(["ok", "refused"]);
  expect(Array.from(bytes, (byte, at) => restore(0, bytes.with(at, byte ^ 1)))).not.toContain("ok");
});

test("named accounts have their own settings and IBANs", () => {
  const { run, sign } = start();
  const [named, iban] = [{ ...account, name: "instant" }, "DE02120300000000202051"];
  const { granted } = run(
    [],
    [
      { kind: "open-account", account: { ...named, iban } },
      { kind: "open-account", account: named },
      { kind: "configure-account", ...account, iban },
      { kind: "configure-account", ...account, queue: false },
      { kind: "configure-account", ...named, confirmInstant: true },
    ],
  );
  expect(granted).toEqual([true, false, false, true, true]);
  expect(
    run([
      sign([
        { id: 1, creditor: 8, instant: true },
        { id: 2, amount: 5_000 },
      ]),
    ]).codes,
  ).toEqual(["held", "insufficient-funds"]);
});

test("a proposal is booked when it is executed, and not for each approval", () => {
  const proposal = {
    action: { kind: "fund", ...account, amount: 5, reference: newReference() },
    expiresAt: 1,
    nonce: 0,
  } as const;
  const governance = (["approval", "governance"] as const).map((authority) => {
    return {
      transaction: buildProposalTransaction(start().chain.chainId, authority, proposal, [governor]).bytes,
      granted: true,
    };
  });
  expect(
    bookBlock({ accounts: [account], dates: {} }, { height: 1, time: 1, messages: [], governance, ...noChainReceipts }),
  ).toMatchObject([{ amount: 5 }]);
});

test("the accounts of an admitted site are booked, also with a list that has them already", () => {
  const opened = { institution: "QSWEDEFFXXX", currency: "EUR", openingBalance: 7 };
  const { bytes } = signAction(start().chain, { kind: "admit-site", card: cardOf("e"), accounts: [opened] });
  const block = {
    height: 1,
    time: 1,
    messages: [],
    governance: [{ transaction: bytes, granted: true }],
    ...noChainReceipts,
  };
  for (const accounts of [[account], [account, opened]])
    expect(bookBlock({ accounts, dates: {} }, block)).toMatchObject([{ kind: "opening", credit: 1, amount: 7 }]);
});

test("netting that would overfill an account rejects the payments to it", () => {
  const amount = Number.MAX_SAFE_INTEGER;
  const { run, sign } = start();
  run([sign([{ id: 1, amount }])], [{ kind: "relimit", ...account, debitCap: amount }]);
  expect(run([]).ended).toEqual(["amount-too-large"]);
});

test("a small payment deep in a queue that cannot be paid gets its turn", () => {
  const { run, sign } = start();
  run(
    [sign([...many(gridlockShare.default + 500, { amount: 1_000_000 }), { id: 1, amount: 1_001 }])],
    [{ kind: "fund", ...account, amount: 1, reference: newReference() }],
  );
  expect([...run([]).ended, ...run([]).ended]).toEqual(["settled"]);
});

/** Returns a table with queues of these lengths. */
function tableOf(lengths: readonly number[], priority: Priority = "NORM") {
  const { chain, run, sign } = start();
  run([sign([{ id: 1, amount: 5_000, priority }])]);
  const { payment } = run([], [], dayMs).resolutions[0]!;
  const table = new PendingTable(createAccounts(lengths.map(() => chain.ledger.accounts.fields(0))));
  let position = 0;
  const paymentOf = (debtor: number) => ({ ...payment, position: position++, record: { ...payment.record, debtor } });
  for (const [debtor, length] of lengths.entries()) for (let i = 0; i < length; i++) table.add(paymentOf(debtor));
  return { table };
}

test.each([
  ["one long queue beside short ones", [6_000, 1, 2, 3], 11, gridlockShare.default],
  ["several long queues", [101, 250, 320], 10, 100],
  ["one payment in each of very many accounts", Array(4_200).fill(1), 1, 100],
])(
  "a round takes its bank's share of each queue, and rounds reach every payment: %s",
  (_, lengths: number[], rounds, gridlock) => {
    const { table } = tableOf(lengths);
    const windows = Array.from({ length: rounds }, (_, round) => [
      ...queueWindow(table, [{ gridlock }], round).values(),
    ]).flat();
    expect(Math.max(...windows.map(({ length }) => length))).toBeLessThanOrEqual(gridlock);
    expect(new Set(windows.flat()).size).toBe(table.counts.queued);
  },
);

test("no round passes over an urgent payment", () => {
  const positions = queueWindow(tableOf([4_200], "URGT").table, [{ gridlock: 100 }], 1)
    .get(0)!
    .map(({ position }) => position);
  expect(positions).toEqual([...positions.keys()]);
});

test("larger rounds are rarer, and a queue slows them only by its bank's share", () => {
  const { table } = tableOf([roundPace.payments + 1]);
  const times = Array.from({ length: 20 }, (_, i) => 50 * (i + 1));
  const rounds = (gridlock: number) =>
    times.filter((time) => isRoundDue(table, [{ gridlock }], time, time - 50)).length;
  expect([gridlockShare.default, gridlockShare.max].map(rounds)).toEqual([10, 5]);
});
