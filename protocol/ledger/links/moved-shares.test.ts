import { describe, expect, test } from "vitest";
import { maxBatchBytes } from "../../codec/batch.ts";
import { encodeJson, maxLinkedAccounts, maxLinkedInstitutions } from "../state/links/state.ts";
import { encodeTotals } from "../state/links/totals.ts";
import { maxPaymentsPerDay } from "../state/remembered-ids/capacity.ts";
import { dayMs } from "../state/remembered-ids/duplicate-window.ts";
import { gridlockShare, packShare, resources } from "../state/share-limits.ts";
import { sharedCapacity, sharesOf } from "../state/shares/allocation.ts";
import { message } from "../testing/chain.ts";
import { banksAt, bicOf, LinkedChains } from "../testing/linked-chains.ts";
import { payOn, stepMove } from "../testing/linked-payments.ts";
import { decisionOn } from "../testing/pending-samples.ts";

const sharesOn = (linked: LinkedChains, name: string) => sharesOf(linked.ledger(name).state);
const setShare = (linked: LinkedChains, on: string, bank: number, share: object) =>
  linked.govern(on, { kind: "set-share", bic: bicOf(bank), share });

function capacityOf(linked: LinkedChains, name: string) {
  const { shares, duplicateWindow } = linked.ledger(name).state;
  return sharedCapacity(shares.paymentsPerDay, duplicateWindow / dayMs);
}

function expectWithinCapacity(linked: LinkedChains): void {
  for (const name of linked.chains.keys())
    for (const resource of resources) {
      const sum = sharesOn(linked, name).reduce((total, share) => total + share[resource], 0);
      expect(sum, `${resource} in ${name}`).toBeLessThanOrEqual(capacityOf(linked, name)[resource]);
    }
}

function move(linked: LinkedChains, bank: number, home: string): void {
  for (const step of ["begin", "finish"] as const) {
    expect(stepMove(linked, step, [bank], home)).toBe("");
    expectWithinCapacity(linked);
  }
}

/** Lets the time pass in which a former home remembers a bank. Governance makes each chain sweep. */
function forgetMoves(linked: LinkedChains): void {
  for (let round = 0; round < 2; round++) {
    linked.now += 9 * dayMs;
    linked.relayAll();
  }
  for (const name of linked.shards) linked.relink(name);
}

describe("the division", () => {
  test("one of 1,000 banks that is alone in a shard has nine tenths of it, and others still decide and get funding", () => {
    const banks = banksAt(["p", ...Array(999).fill("hub")], 100);
    const accounts = banks.accounts!.map((each, i) => (i === 1 ? { ...each, confirmInstant: true } : each));
    const funder = { ...accounts[2]!, funding: true, debitCap: 100 };
    const linked = new LinkedChains(["p"], { ...banks, accounts: accounts.with(2, funder) });
    linked.relayAll();
    expect(sharesOn(linked, "p")[0]!.ids).toBeGreaterThan(0.9 * capacityOf(linked, "p").ids);
    expectWithinCapacity(linked);

    const signed = (from: number, record: object) =>
      message(linked.chain("p"), `by ${from}`, [{ id: 1e9, ...record }], {
        institution: from,
        expiry: linked.now + 60_000,
      });
    const held = signed(0, { debtor: 0, creditor: 1, amount: 1, instant: true });
    expect(linked.execute("p", [held, signed(1, decisionOn(held, 0, "accept"))])).toEqual(["held", "applied"]);
    expect(payOn(linked, "hub", 0, 0, { type: "liquidity-transfer", debtor: 2 })).toBe("awaits-funder");
  });

  test("the most banks leave each that pays elsewhere room for a request, beside the largest own share", () => {
    const { state } = new LinkedChains(["p"], banksAt(["hub"], 0)).ledger("hub");
    const institutions = Array.from({ length: maxLinkedInstitutions }, (_, i) => ({
      bic: bicOf(i),
      home: i < 2 ? undefined : "p",
    }));
    const { waiting } = sharedCapacity(state.shares.paymentsPerDay, 5);
    const shares = { ...state.shares, byBic: { [bicOf(0)]: { waiting: Math.floor(0.9 * waiting) } } };
    const all = sharesOf({ ...state, institutions, shares }).map((share) => share.waiting);
    expect(Math.min(...all)).toBeGreaterThan(0);
    expect(all.reduce((sum, each) => sum + each)).toBeLessThanOrEqual(waiting);
  });

  test("a bank that has left keeps its part while its ids are kept, and then the others get it", () => {
    const linked = new LinkedChains(["p"], banksAt(["p", "p"], 100));
    const { ids } = capacityOf(linked, "p");
    move(linked, 0, "hub");
    expect(sharesOn(linked, "p").map((share) => share.ids)).toEqual([ids / 2, ids / 2]);
    forgetMoves(linked);
    expect(sharesOn(linked, "p").map((share) => share.ids)).toEqual([0.05 * ids, 0.95 * ids]);
  });

  test("own shares shrink with a window that the hub shortens", () => {
    const linked = new LinkedChains(["p"], banksAt(["p", "p"], 100));
    linked.govern("p", { kind: "set-capacity", paymentsPerDay: 100_000_000 });
    expect(setShare(linked, "p", 0, { ids: 0.8 * capacityOf(linked, "p").ids })).toBe("");
    linked.govern("hub", { kind: "set-duplicate-window", days: 3 });
    linked.relayAll();
    expectWithinCapacity(linked);
  });
});

describe("a share that governance has set", () => {
  const share = { ids: 60_000_000, waiting: 7, gridlock: 9 };

  test.each([
    ["p", "q"],
    ["p", "hub"],
    ["hub", "q"],
  ])("follows its bank from %s to %s, and comes back as it was changed there", (from, to) => {
    const linked = new LinkedChains(["p", "q"], banksAt([from, from, to], 100));
    expect(setShare(linked, from, 0, share)).toBe("");
    move(linked, 0, to);
    expect(sharesOn(linked, to)[0]).toMatchObject(share);

    expect(setShare(linked, to, 0, { waiting: 8 })).toBe("");
    linked.govern("hub", { kind: "suspend-institution", bic: bicOf(0) });
    forgetMoves(linked);
    expect(sharesOn(linked, to)[0]!.waiting).toBe(8);
    expect(linked.ledger(from).state.shares.byBic).toEqual({});
    move(linked, 0, from);
    expect(linked.ledger(from).state.shares.byBic).toEqual({ [bicOf(0)]: { waiting: 8 } });
  });

  test("gets what its new home has left, or else the default, and takes nothing from another's", () => {
    const linked = new LinkedChains(["p", "q"], banksAt(["p", "hub", "q"], 100));
    for (const [bank, home] of ["p", "hub", "q"].entries()) setShare(linked, home, bank, share);
    move(linked, 0, "q");
    move(linked, 1, "q");
    expect(sharesOn(linked, "q").map(({ ids }) => ids)).toEqual([30_000_000, 10_000_000, 60_000_000]);
  });

  test("cannot be changed while it may be on its way", () => {
    const linked = new LinkedChains(["p"], banksAt(["p"], 100));
    stepMove(linked, "begin", [0], "hub");
    expect(setShare(linked, "p", 0, share)).toMatch(/is moving/);
  });

  test("arrives again in a new home that is restored from before the move", () => {
    const linked = new LinkedChains(["p"], banksAt(["hub"], 100));
    setShare(linked, "hub", 0, share);
    const restore = linked.checkpoint("p");
    move(linked, 0, "p");
    restore();
    linked.relink("p");
    linked.relayAll();
    expect(sharesOn(linked, "p")[0]).toMatchObject(share);
  });

  test("leaves a packet room for its proof if all banks depart with one", () => {
    const capacity = sharedCapacity(maxPaymentsPerDay, 35);
    const parts = resources.map((resource) => [resource, Math.ceil(capacity[resource] / maxLinkedInstitutions)]);
    const departure = {
      moves: 99,
      height: 1e10,
      share: packShare({ ...Object.fromEntries(parts), gridlock: gridlockShare.max }),
    };
    const departures = { ...Array(maxLinkedInstitutions).fill(departure) };
    const totals = encodeTotals(new BigInt64Array(maxLinkedAccounts).fill(1n));
    expect(encodeJson({ departures, totals }).length).toBeLessThan(0.7 * maxBatchBytes);
  });
});
