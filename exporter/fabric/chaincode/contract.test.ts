import { expect, test } from "vitest";
import { epoch } from "../../../protocol/consensus/types.ts";
import { message, testGenesis } from "../../../protocol/ledger/testing/chain.ts";
import {
  createSignedChain,
  membersNamed,
  restorePoint,
  type SignedChain,
} from "../../../protocol/ledger/testing/signed-chain.ts";
import { exportedChain, proofOf } from "../../testing/ranges.ts";
import { createMemoryChannel } from "../testing/memory-channel.ts";
import { accountsPerPage, type FabricEntry, type ProvenPayment } from "./api.ts";
import { maxArgumentBytes } from "./contract.ts";

const [frankfurt, newYork, singapore] = ["QSWADEFFXXX", "QSWBUS33XXX", "QSWCSGSGXXX"];
const uetr = "7d1f0c52-3b8e-4a46-9c17-5e2a6b90d4f3";
const id = BigInt(`0x${uetr.replaceAll("-", "")}`);

function setUp(signed = createSignedChain()) {
  return { signed, channel: createMemoryChannel(exportedChain(signed)) };
}

/** Frankfurt pays New York in euros. Returns the block's height. */
const pay = (chain: SignedChain, number: number | bigint, amount = 5) =>
  chain.execute([message(chain, `m${number}`, [{ id: number, amount }])]);
const base64 = (bytes: Uint8Array) => Buffer.from(bytes).toString("base64");
const open = (name: string, openingBalance: number) =>
  ({ kind: "open-account", account: { institution: singapore, currency: "EUR", name, openingBalance } }) as const;

test("a payment writes its two balances, and nothing that a reader of another balance or of a proof has read", async () => {
  const { signed, channel } = setUp();
  const proof = base64(proofOf(signed, pay(signed, 1)));
  await channel.catchUp(signed);
  pay(signed, 2);
  await channel.catchUp(signed);
  const written = [...channel.transactions.at(-1)!.writes.keys()];
  expect(written.toSorted()).toEqual([`account/${frankfurt}/EUR`, `account/${newYork}/EUR`, "books", "entry/1"]);
  const asked = [await channel.simulate("Balance", [`${singapore}/EUR`]), await channel.simulate("Payment", [proof])];
  expect(asked.flatMap(({ reads }) => reads).filter((key) => written.includes(key))).toEqual([]);
  expect(await channel.query("Balance", `${newYork}/EUR`)).toEqual({
    account: `${newYork}/EUR`,
    balance: 1_000_000_10,
  });
});

test("payments that cancel out write no balance", async () => {
  const { signed, channel } = setUp();
  signed.execute([]);
  await channel.catchUp(signed);
  pay(signed, 1);
  signed.execute([message(signed, "back", [{ id: 2, amount: 5, debtor: 2, creditor: 0 }], { institution: 1 })]);
  await channel.catchUp(signed);
  expect([...channel.transactions.at(-1)!.writes.keys()].toSorted()).toEqual(["books", "entry/1"]);
});

test("the validators are written when their epoch changes", async () => {
  const { signed, channel } = setUp();
  pay(signed, 1);
  await channel.catchUp(signed);
  signed.execute([], [open("ends-the-epoch", 1)]);
  pay(signed, 2);
  await channel.catchUp(signed);
  expect((await channel.client.books()).cursor?.trusted.set.epoch).toBe(1);
});

test("a balance that the books lack is unknown, and not zero", async () => {
  const { signed, channel } = setUp();
  await expect(channel.query("Balance", `${frankfurt}/EUR`)).rejects.toThrow(
    "SWARM_UNKNOWN: nothing has been exported",
  );
  signed.execute([]);
  await channel.catchUp(signed);
  await expect(channel.query("Balance", `${frankfurt}/CHF`)).rejects.toThrow("SWARM_UNKNOWN: no account");
  await expect(channel.query("Balance", "0")).rejects.toThrow("SWARM_REFUSED: expected BIC/CURRENCY");
  await expect(channel.query("Payment", "A".repeat(maxArgumentBytes + 1))).rejects.toThrow("an argument exceeds");
  await expect(channel.query("constructor")).rejects.toThrow("SWARM_REFUSED: the functions are Balance, Payment");
});

test("after a restore, an index is another account's, and old entries still name the right one", async () => {
  // The accounts that the restore undoes fill one page, and begin another.
  const accounts = Array.from({ length: accountsPerPage - 1 }, (_, at) => ({
    institution: at === 2 ? newYork : frankfurt,
    currency: "EUR",
    openingBalance: 100,
    ...(at !== 0 && at !== 2 && { name: `a${at}` }),
  }));
  const { signed, channel } = setUp(createSignedChain(testGenesis({ members: membersNamed("seat"), accounts })));
  pay(signed, 1);
  await channel.catchUp(signed);
  const restored = createSignedChain(...restorePoint(signed.ledger()));
  pay(signed, 2, 7);
  signed.execute([], [open("lost", 30), open("lost-too", 40)]);
  await channel.catchUp(signed);
  expect(await channel.query("Balances", "1")).toEqual({ [`${singapore}/EUR/lost-too`]: 40 });

  channel.approve(exportedChain(restored, signed));
  await expect(channel.query("Balance", `${newYork}/EUR`)).rejects.toThrow("SWARM_UNKNOWN: the books have not changed");
  restored.execute([], [open("new", 9)]);
  await channel.catchUp(restored);

  const sums = new Map<string, number>();
  for (let at = 0; at < (await channel.client.books()).entries; at++)
    for (const { changes } of (await channel.query<FabricEntry>("Entry", String(at))).items)
      for (const [name, change] of Object.entries(changes)) sums.set(name, (sums.get(name) ?? 0) + change);
  const balances = await channel.query("Balances", "0");
  expect(Object.values(balances)).toEqual([...restored.ledger().accounts.columns.balance.subarray(0, accountsPerPage)]);
  expect(Object.fromEntries(sums)).toEqual({
    ...balances,
    [`${singapore}/EUR/lost`]: 0,
    [`${singapore}/EUR/lost-too`]: 0,
  });
  expect([...channel.state.keys()].filter((key) => /lost|accounts\/1/.test(key))).toEqual([]);
});

test("a proof tells a payment's banks, amount and time, before its block is exported", async () => {
  const { signed, channel } = setUp();
  const proof = proofOf(signed, pay(signed, id, 1_234_56));
  expect(await channel.query("Payment", base64(proof))).toEqual({
    id: `${frankfurt}/${uetr.replaceAll("-", "")}`,
    uetr,
    type: "customer-transfer",
    debtor: frankfurt,
    creditor: newYork,
    amount: 1_234_56,
    currency: "EUR",
    time: new Date(signed.now()).toISOString(),
    height: 1,
  });
  const other = createSignedChain(testGenesis({ members: signed.genesis.members, chainName: "other" }));
  const amountAt = Buffer.from(proof).indexOf(uetr.replaceAll("-", ""), "hex") + 24;
  const forgeries = [proof.with(amountAt, 0), proof.subarray(1), proofOf(other, pay(other, id)), new Uint8Array(0)];
  for (const forged of forgeries)
    await expect(channel.query("Payment", base64(forged))).rejects.toThrow("SWARM_REFUSED: the proof is not valid");
});

test("a payment within one account, which settles without funds, is refused", async () => {
  const { signed, channel } = setUp();
  const height = signed.execute([message(signed, "free", [{ id, amount: 9e12, debtor: 0, creditor: 0 }])]);
  await expect(channel.query("Payment", base64(proofOf(signed, height)))).rejects.toThrow(
    "SWARM_REFUSED: the payment stayed within one account",
  );
});

test("a payment that a restore has undone proves nothing, and has the same id when it is resent", async () => {
  const { signed, channel } = setUp();
  signed.execute([]);
  const restored = createSignedChain(...restorePoint(signed.ledger()));
  const undone = base64(proofOf(signed, pay(signed, id)));
  const first = await channel.query<ProvenPayment>("Payment", undone);
  channel.approve(exportedChain(restored, signed));
  await expect(channel.query("Payment", undone)).rejects.toThrow("of another chain");
  restored.execute([]);
  const resent = await channel.query<ProvenPayment>("Payment", base64(proofOf(restored, pay(restored, id))));
  expect([resent.id, resent.height]).toEqual([first.id, first.height + 1]);
});

test("keys that the export has seen retire prove nothing, without a new anchor", async () => {
  const { signed, channel } = setUp();
  const proof = base64(proofOf(signed, pay(signed, 1)));
  const { set } = createSignedChain(...restorePoint(signed.ledger())).anchor;
  const reached = { chainId: signed.chainId, set: { ...set, epoch: epoch(9) } };
  channel.state.set("validators", Buffer.from(JSON.stringify(reached)));
  await expect(channel.query("Payment", proof)).rejects.toThrow("SWARM_UNKNOWN: the proof's signers are not trusted");
});
