import { expect, test } from "vitest";
import { encodeBalances } from "../protocol/ledger/proofs/proven-balances.ts";
import { loggedBlocks, maxUndoneBlocks } from "../protocol/ledger/state/accounts/undo-log.ts";
import { message, testGenesis } from "../protocol/ledger/testing/chain.ts";
import { decisionOn, pendingAccounts } from "../protocol/ledger/testing/pending-samples.ts";
import {
  createSignedChain,
  memberNamed,
  restorePoint,
  type SignedChain,
} from "../protocol/ledger/testing/signed-chain.ts";
import { advance, type Cursor, planRestore, type RangeResponse } from "./cursor.ts";
import { createMemoryChannel } from "./fabric/testing/memory-channel.ts";
import { recordsOf } from "./kafka/record.ts";
import { exportedChain, responseOf } from "./testing/ranges.ts";

const account = { institution: "QSWADEFFXXX", currency: "EUR" };
const offer = (...proven: Parameters<typeof encodeBalances>) => ({
  range: new Uint8Array(0),
  handovers: [],
  balances: encodeBalances(...proven),
});
const restoredFrom = (chain: SignedChain) => exportedChain(restorePoint(chain.ledger())[0]);

/** At block 2, account 0 is overdrawn by 200, and has two held payments and a queued one. */
function start() {
  const members = [0, 1, 2, 3].map((i) => memberNamed(`seat-${i}`, i));
  const accounts = [...pendingAccounts.map((each) => ({ ...each, debitCap: 500 })), { ...account, name: "reserve" }];
  const signed = createSignedChain(testGenesis({ members, accounts }));
  signed.execute([]);
  const restoredBelow = restoredFrom(signed);
  const file = message(signed, "file", [
    { id: 1, instant: true },
    { id: 2, instant: true },
    { id: 3, amount: 1_200 },
    { id: 4, amount: 5_000 },
  ]);
  signed.execute([file]);
  const chain = { ...exportedChain(signed), startFromBalances: true };
  function step(before: Cursor | undefined, response: RangeResponse) {
    const next = advance(before, response, chain);
    if (next.kind === "refused") throw new Error(next.reason);
    return { ...next, before, response, chain };
  }
  const [parts, { proof }] = [signed.ledger().balancesProof(2)!, signed.range(2)];
  return { signed, file, parts, proof, step, restoredBelow, opened: step(undefined, offer(parts, proof)) };
}

test("an overdraft opens as a debit, and payments pending at the start are booked when they settle", () => {
  const { signed, file, step, opened } = start();
  expect(opened.bookings[0]).toMatchObject({ height: 2, time: signed.now(), debit: 0, credit: "outside", amount: 200 });
  const decisions = [decisionOn(file, 0, "accept"), decisionOn(file, 1, "reject", "AC04")];
  signed.execute([message(signed, "decisions", decisions, { institution: 1 })]);
  signed.execute([], [{ kind: "fund", ...account, amount: 9_000, reference: "T2-1" }]);
  signed.execute([], [{ kind: "fund", ...account, name: "reserve", amount: 7, reference: "T2-2" }]);
  const { after, bookings } = step(opened.after, responseOf(signed, 3));
  const records = recordsOf(bookings, after).map(({ kind, amount }) => `${kind} ${amount}`);
  expect(records).toEqual(["customer-transfer 100", "fund 9000", "customer-transfer 5000", "fund 7"]);
  const { columns, count } = signed.ledger().accounts;
  expect(after.accounts.map(({ balance }) => balance)).toEqual([...columns.balance.subarray(0, count)]);
});

test("forged balances are refused, and so are true ones for books that have begun", () => {
  const { signed, parts, proof, step, opened } = start();
  const renamed = Buffer.from(Buffer.from(parts.directory).toString().replace("QSWA", "QSWZ"));
  const changes = Object.entries(parts).map(([part, bytes]) => ({ [part]: bytes.with(1, bytes[1]! ^ 1) }));
  for (const change of [...changes, { leaves: parts.leaves.subarray(0, -64) }, { directory: renamed }])
    expect(() => step(undefined, offer({ ...parts, ...change }, proof))).toThrow("not under");
  expect(() => step(undefined, offer(parts, { ...proof, zones: ["XX"] }))).toThrow("not under");
  signed.execute([]);
  const unsigned = { ...signed.range(3).proof, finalization: proof.finalization };
  expect(() => step(undefined, offer(signed.ledger().balancesProof(3)!, unsigned))).toThrow(/finaliz/);
  expect(() => step(opened.after, opened.response)).toThrow("empty sink");
});

test("a ledger proves earlier balances only for a bounded time after a request", () => {
  const { signed, parts } = start();
  const ledger = signed.ledger();
  const idle = (length: number) => Array.from({ length }, () => signed.execute([]));
  expect(ledger.balancesProof(1)).toBeUndefined();
  // So many accounts make the tree grow.
  for (let i = 0; i < 16; i++)
    signed.execute(
      [],
      [
        { kind: "fund", ...account, amount: 1_000, reference: `round ${i}` },
        { kind: "open-account", account: { ...account, name: `n${i}` } },
      ],
    );
  expect(ledger.accounts.count).toBeGreaterThan(16);
  idle(maxUndoneBlocks - 16);
  expect(ledger.balancesProof(2)).toEqual(parts);
  idle(1);
  expect(ledger.balancesProof(2)).toBeUndefined();
  idle(loggedBlocks + 1);
  expect(ledger.balancesProof(ledger.executed.height - 1)).toBeUndefined();
});

test("a restore may go back to the start, but not below it", () => {
  const { signed, step, opened, restoredBelow } = start();
  const restoredAt = restoredFrom(signed);
  signed.execute([]);
  const { after } = step(opened.after, responseOf(signed, 3));
  expect(planRestore(after, restoredAt)).toMatchObject({ to: { height: 2, startHeight: 2 } });
  expect(planRestore(after, restoredBelow)).toMatchObject({ reason: expect.stringContaining("balances of block 2") });
});

test("the chaincode takes balances only if the channel's members allow it", async () => {
  const { signed, opened } = start();
  const channel = createMemoryChannel(exportedChain(signed));
  const sink = channel.sink();
  await sink.open();
  await expect(sink.commit(opened)).rejects.toThrow("a start from balances is not allowed");
  channel.approve(opened.chain);
  await sink.commit(opened);
  const { accounts } = opened.after;
  expect(await sink.open()).toEqual({ ...opened.after, accounts: accounts.map((each) => ({ ...each, balance: 0 })) });
  expect(Object.values(await channel.query("Balances", "0"))).toEqual(accounts.map(({ balance }) => balance));
});
