import { describe, expect, test } from "vitest";
import { restoreLedger } from "../block-execution.ts";
import { hubIdOf } from "../state/links/homes.ts";
import { dayMs } from "../state/remembered-ids/duplicate-window.ts";
import { createMemoryIds } from "../state/remembered-ids/in-memory.ts";
import { acceptingCrypto, message, newReference } from "../testing/chain.ts";
import { banksAt, bicOf, LinkedChains } from "../testing/linked-chains.ts";
import { noteMove } from "./recovery.ts";

let sent = 0;

/** Starts the shards p and q, and banks with these homes and 100 each. Every step but `pay` ends at rest. */
function start(...homes: string[]) {
  const linked = new LinkedChains(["p", "q"], banksAt(homes, 100));
  const govern = (action: Parameters<LinkedChains["govern"]>[1]) => {
    const reason = linked.govern("hub", action);
    linked.relayAll();
    return reason;
  };
  const euro = (bank: number) => ({ institution: bicOf(bank), currency: "EUR" });
  const begin = (bank: number, home: string) => govern({ kind: "set-home", bics: [bicOf(bank)], home, moving: true });
  const finish = (bank: number, home: string) => govern({ kind: "set-home", bics: [bicOf(bank)], home });
  return {
    linked,
    govern,
    begin,
    finish,
    euro,
    move: (bank: number, home: string) => expect(begin(bank, home) || finish(bank, home)).toBe(""),
    cap: (bank: number, debitCap: number) => expect(govern({ kind: "relimit", ...euro(bank), debitCap })).toBe(""),
    fund: (bank: number, amount: number) =>
      expect(govern({ kind: "fund", ...euro(bank), amount, reference: newReference() })).toBe(""),
    pay(on: string, debtor: number, creditor: number, amount: number) {
      const valueDate = Number(new Date(linked.now).toISOString().slice(0, 10).replaceAll("-", ""));
      const payment = { id: ++sent, debtor, creditor, amount, valueDate };
      const header = { institution: debtor, expiry: linked.now + 3_600_000 };
      return linked.execute(on, [message(linked.chain(on), `m${sent}`, [payment], header)])[0];
    },
    renew() {
      for (const name of linked.shards) linked.relink(name);
      linked.relayAll();
    },
    /** Returns each account's balance on every chain where that is not 0. */
    balances: () =>
      homes.map((_, account) =>
        Object.fromEntries(
          linked.chains
            .keys()
            .map((name) => [name, linked.balance(name, account)])
            .filter(([, balance]) => balance !== 0),
        ),
      ),
    /** Has a shard's validators move money between two accounts, whatever the rules say. */
    forge(name: string, from: number, to: number, amount: number) {
      const { balance } = linked.ledger(name).accounts.columns;
      balance[from]! -= amount;
      balance[to]! += amount;
      Object.assign(linked.ledger(name).state.links!, { unswept: true });
      linked.relayAll();
    },
  };
}

/** Lets the time pass for which a bank cannot move again, in steps that the links' trust outlasts. */
function outwaitMove(linked: LinkedChains) {
  for (let half = 0; half < 2; half++) {
    linked.now += 10 * dayMs;
    linked.relayAll();
  }
}

describe("a payment that a restore undoes", () => {
  test.each([
    ["receiver", "p"],
    ["receiver", "hub"],
    ["payer", "q"],
    ["payer", "hub"],
  ])("is credited once, although its %s moves to %s before or after the restore", (who, home) => {
    for (const isBefore of [true, false]) {
      const { linked, pay, move, renew, balances } = start("p", "q");
      const [payers, receivers] = who === "payer" ? [home, "q"] : ["p", home];
      const restore = linked.checkpoint("p");
      pay("p", 0, 1, 30);
      linked.relayAll();
      if (isBefore) move(who === "payer" ? 0 : 1, home);
      restore();
      renew();
      if (!isBefore) move(who === "payer" ? 0 : 1, home);
      expect(balances()).toEqual([{ [payers]: 100 }, { [receivers]: 100 }]);
      expect(pay(payers, 0, 1, 30)).toBe("settled");
      linked.relayAll();
      expect(balances()).toEqual([{ [payers]: 70 }, { [receivers]: 130 }]);
    }
  });

  test("cannot be resent before the hub has taken it back", () => {
    const { linked, pay, move } = start("p", "q");
    const restore = linked.checkpoint("p");
    pay("p", 0, 1, 30);
    linked.relayAll();
    move(1, "p");
    restore();
    linked.relink("p");
    linked.relay("hub", "p");
    expect([linked.balance("p", 1), pay("p", 0, 1, 30), pay("p", 1, 0, 1)]).toEqual([130, "not-home", "not-home"]);
    linked.relay("p", "hub");
    linked.relay("hub", "p");
    expect([linked.balance("p", 1), pay("p", 0, 1, 30)]).toEqual([100, "settled"]);
  });

  test.each([
    ["q", "hub"],
    ["hub", "q"],
    ["q", "p"],
  ])("is a debt once it is spent, which moves from %s to %s and holds up no other bank", (from, to) => {
    const { linked, pay, move, fund, renew, balances } = start("p", from, "hub", to);
    const restore = linked.checkpoint("p");
    pay("p", 0, 1, 30);
    linked.relayAll();
    pay(from, 1, 2, 130);
    restore();
    renew();
    move(1, to);
    expect([pay(to, 1, 2, 1), pay(to, 3, 2, 100), pay("p", 0, 2, 100)]).toEqual([
      "insufficient-funds",
      "settled",
      "settled",
    ]);
    fund(1, 10);
    expect(balances()).toEqual([{}, { [to]: -20 }, { hub: 430 }, {}]);
    for (const [name, { genesis, chainId }] of linked.chains) {
      const options = { genesis, chainId, ids: createMemoryIds(), crypto: acceptingCrypto };
      const ledger = linked.ledger(name);
      if (name !== "p") expect(restoreLedger(options, ledger.snapshot(), ledger.executed.root).kind).toBe("ok");
    }
  });

  test("is taken back from an account that is younger than the checkpoint", () => {
    const { linked, pay, govern, euro, renew } = start("p", "q");
    const restore = linked.checkpoint("p");
    govern({ kind: "open-account", account: { ...euro(1), name: "second" } });
    pay("p", 0, 2, 30);
    linked.relayAll();
    expect(linked.balance("q", 2)).toBe(30);
    restore();
    renew();
    expect([linked.balance("p", 0), linked.balance("q", 2)]).toEqual([100, 0]);
  });
});

describe("an overdraft", () => {
  test.each([
    ["p", "q", 0],
    ["p", "hub", 50],
    ["hub", "q", 50],
  ])("from %s to %s, with a cap of %i meanwhile, follows its bank, so funding repays it", (from, to, meanwhile) => {
    const { pay, move, cap, fund, balances } = start(from, "q");
    cap(0, 50);
    pay(from, 0, 1, 140);
    cap(0, meanwhile);
    move(0, to);
    expect(balances()).toEqual([{ [to]: -40 }, { q: 240 }]);
    cap(0, 50);
    expect(pay(to, 0, 1, 11)).toBe("insufficient-funds");
    fund(0, 40);
    expect([pay(to, 0, 1, 51), pay(to, 0, 1, 50)]).toEqual(["insufficient-funds", "settled"]);
  });

  test("that a restore of the former home revives follows too, each time", () => {
    const { linked, pay, move, cap, renew, balances } = start("p", "p");
    cap(0, 50);
    pay("p", 0, 1, 140);
    const restores = [linked.checkpoint("p"), linked.checkpoint("p")];
    pay("p", 1, 0, 60);
    move(0, "q");
    for (const restore of restores) {
      restore();
      renew();
      expect(balances()).toEqual([{ q: -40 }, { p: 240 }]);
    }
  });

  test("comes back with a restore of the home that its bank has left and returned to", () => {
    const { linked, pay, move, cap, renew, balances } = start("p", "p");
    cap(0, 50);
    pay("p", 0, 1, 140);
    move(0, "hub");
    const restore = linked.checkpoint("p");
    pay("p", 1, 0, 60);
    outwaitMove(linked);
    move(0, "p");
    restore();
    renew();
    expect(balances()).toEqual([{ p: -40 }, { p: 240 }]);
    expect(linked.ledger("hub").state.links!.all[0]).toMatchObject({ disputed: undefined, withheld: undefined });
  });

  test("is not forgiven by a restored former home that has yet to learn of the move", () => {
    const { linked, pay, move, cap } = start("p", "p");
    cap(0, 50);
    pay("p", 0, 1, 150);
    const restore = linked.checkpoint("p");
    move(0, "q");
    restore();
    linked.relink("p");
    expect(linked.relay("p", "hub")).toBe("packet-stale");
    linked.relay("hub", "q");
    expect(pay("q", 0, 1, 1)).toBe("insufficient-funds");
  });

  test("is not forgiven by a restored hub that has lost its move", () => {
    const { linked, pay, begin, move, cap, renew } = start("p", "p");
    cap(0, 50);
    pay("p", 0, 1, 150);
    const restore = linked.checkpoint("hub");
    move(0, "q");
    restore();
    renew();
    expect(linked.balance("q", 0)).toBe(-50);
    expect([begin(0, "q"), linked.balance("q", 0)]).toEqual(["", -50]);
  });

  test("cannot be withdrawn at the hub by a bank that may still pay elsewhere", () => {
    const { linked, cap, euro } = start("p", "p");
    cap(0, 50);
    linked.govern("hub", { kind: "set-home", bics: [bicOf(0)], home: "hub", moving: true });
    const withdrawal = { kind: "withdraw", ...euro(0), amount: 50, reference: newReference() } as const;
    expect(linked.govern("hub", withdrawal)).toMatch(/is moving/);
  });

  test.each(["funding", "a higher cap"])("that the hub cannot explain keeps the move open, until %s", (remedy) => {
    const { linked, pay, begin, finish, fund, cap, renew, balances } = start("p", "p");
    const restore = linked.checkpoint("hub");
    fund(0, 30);
    pay("p", 0, 1, 130);
    restore();
    renew();
    expect([begin(0, "q"), finish(0, "q")]).toEqual(["", expect.stringMatching(/owes more in p/)]);
    if (remedy === "funding") fund(0, 30);
    else cap(0, 30);
    expect(finish(0, "q")).toBe("");
    expect(balances()).toEqual([remedy === "funding" ? {} : { q: -30 }, { p: 230 }]);
  });

  test("that the hub cannot explain is repaid by funding that overtakes the old home's report", () => {
    const { linked, pay, finish, fund, euro, renew, balances } = start("p", "p");
    const restore = linked.checkpoint("hub");
    fund(0, 30);
    pay("p", 0, 1, 130);
    restore();
    renew();
    linked.govern("hub", { kind: "set-home", bics: [bicOf(0)], home: "q", moving: true });
    linked.govern("hub", { kind: "fund", ...euro(0), amount: 30, reference: newReference() });
    linked.relayAll();
    expect([finish(0, "q"), ...balances()]).toEqual(["", {}, { p: 230 }]);
  });
});

describe("a hostile shard", () => {
  /** Has p make up a move of bank 1, by the hub that it is linked to. */
  function claimMove(linked: LinkedChains, { from, home, moves }: { from: string; home: string; moves: number }) {
    const { institutions, links } = linked.ledger("p").state;
    const movedBy = [[hubIdOf(links!.all[0]!.peer), moves % 2 === 1 ? moves : moves - 1]];
    const formerHomes = [{ name: from, leftAt: linked.now, height: 1 }];
    Object.assign(institutions[1]!, { home, firstHome: "q", moves, movedBy, formerHomes });
    Object.assign(links!.all[0]!, { ahead: noteMove(undefined, 1, institutions[1]) });
    Object.assign(links!, { unswept: true });
  }

  test("cannot take back what it has paid, not even after a restore of the hub", () => {
    const { linked, pay, cap, forge, renew } = start("p", "q");
    cap(1, 50);
    pay("p", 0, 1, 30);
    linked.relayAll();
    forge("p", 1, 0, 1e6);
    linked.checkpoint("hub")();
    renew();
    expect(linked.balance("q", 1)).toBe(130);
  });

  test("charges a bank that is leaving no more than its cap, and one that has left nothing", () => {
    const { linked, begin, finish, move, cap, forge } = start("p", "p", "p");
    for (const bank of [0, 1]) cap(bank, 50);
    move(0, "q");
    forge("p", 0, 2, 10);
    begin(1, "q");
    for (const amount of [40, 40]) forge("p", 1, 2, amount);
    expect([linked.balance("q", 0), linked.balance("q", 1), linked.balance("hub", 1)]).toEqual([100, 100, -50]);
    expect(finish(1, "q")).toMatch(/owes more in p/);
  });

  test("takes back with a restore no more than it has paid", () => {
    const { linked, pay, forge } = start("p", "q");
    pay("p", 0, 1, 30);
    linked.relayAll();
    linked.checkpoint("p")();
    linked.relink("p");
    linked.relay("hub", "p");
    forge("p", 1, 0, 1e6);
    expect([linked.balance("q", 1), linked.ledger("hub").state.links!.all[0]!.withheld]).toEqual([100, true]);
  });

  test("takes nothing back when governors only renew the keys of its chain", () => {
    const { linked, pay, forge } = start("p", "q");
    pay("p", 0, 1, 30);
    linked.relayAll();
    // The hub trusts none of the shard's present keys, as after a rotation that it has missed.
    Object.assign(linked.ledger("hub").state.links!.all[0]!, {
      peer: { ...linked.peer("p"), members: linked.peer("q").members },
    });
    linked.relink("p");
    forge("p", 1, 0, 30);
    expect([linked.balance("q", 1), linked.ledger("hub").state.links!.all[0]!.withheld]).toEqual([130, true]);
  });

  test.each([
    ["a move that the hub has lost", "hub"],
    ["an ordinary move", "p"],
  ])("cannot pose as the old home in %s", (_, restored) => {
    const { linked, begin, move, renew, forge, balances } = start("p", "q");
    const restore = linked.checkpoint(restored);
    if (restored === "hub") move(1, "hub");
    restore();
    if (restored === "p") {
      // The shard runs honest code, which would not take this directory once it has the false move.
      linked.relink("p");
      linked.relay("hub", "p");
    }
    claimMove(linked, { from: "p", home: "hub", moves: 99 });
    renew();
    expect(begin(1, "hub")).toBe("");
    expect(linked.ledger("hub").state.institutions[1]!.formerHomes).toMatchObject([{ name: "q" }]);
    forge("p", 1, 0, 100);
    expect(balances()[1]).toEqual({ hub: 100 });
  });

  test("cannot ascribe a move to another hub than the lost one, which would shut the honest shards out", () => {
    const { linked } = start("p", "q");
    linked.checkpoint("hub")();
    linked.relink("p");
    linked.relay("hub", "p");
    claimMove(linked, { from: "q", home: "p", moves: 2 });
    expect(linked.relay("p", "hub")).toBe("packet-refused");
  });

  test("is not believed about another shard's bank while that shard has yet to answer", () => {
    const { linked, begin } = start("p", "q");
    linked.checkpoint("hub")();
    claimMove(linked, { from: "p", home: "hub", moves: 99 });
    linked.relink("p");
    linked.relay("hub", "p");
    linked.relay("p", "hub");
    expect(begin(1, "hub")).toMatch(/only p reports/);
  });

  test("gets no bank by claiming a lost move, and its own restore ends the claim", () => {
    const { linked, pay, renew, balances } = start("hub", "q");
    const honest = linked.checkpoint("p");
    claimMove(linked, { from: "q", home: "p", moves: 2 });
    linked.checkpoint("hub")();
    renew();
    expect([pay("hub", 0, 1, 1), ...balances()]).toEqual(["not-home", { hub: 100 }, { q: 100 }]);
    honest();
    renew();
    expect(pay("hub", 0, 1, 1)).toBe("settled");
  });
});

describe("a restored hub", () => {
  test("leaves a bank what it was paid by a shard that has not answered yet", () => {
    const { linked, pay, renew, balances } = start("p", "q");
    const restore = linked.checkpoint("hub");
    pay("p", 0, 1, 30);
    linked.relayAll();
    restore();
    linked.relink("q");
    linked.relay("hub", "q");
    expect(pay("q", 1, 0, 130)).toBe("settled");
    renew();
    expect(balances()).toEqual([{ p: 200 }, {}]);
  });

  test("lets no bank pay, withdraw or move until every shard has answered, or governors give one up", () => {
    const { linked, pay, euro } = start("hub", "q");
    linked.checkpoint("hub")();
    const attempts = () => [
      pay("hub", 0, 1, 1),
      linked.govern("hub", { kind: "withdraw", ...euro(0), amount: 1, reference: newReference() }),
      linked.govern("hub", { kind: "set-home", bics: [bicOf(1)], home: "hub", moving: true }),
    ];
    linked.relink("q");
    linked.relay("hub", "q");
    linked.relay("q", "hub");
    expect(attempts()).toEqual(["not-home", ...Array(2).fill(expect.stringContaining("waits for p:"))]);
    linked.govern("hub", { kind: "set-link", name: "p", peer: linked.peer("p"), assumeNothingLost: true });
    expect(attempts()).toEqual(["settled", "", ""]);
  });

  test.each([
    ["hub", "hub"],
    ["p", "hub"],
    ["p", "hub p"],
  ])("gives a bank that has left %s no second home when %s lost the move", (from, restored) => {
    const { linked, pay, begin, move, renew, balances } = start(from, "q");
    const restores = restored.split(" ").map((name) => linked.checkpoint(name));
    move(0, "q");
    pay("q", 0, 1, 100);
    for (const restore of restores) restore();
    renew();
    expect(pay(from, 0, 1, 100)).toBe("not-home");
    expect(begin(0, from === "p" ? "hub" : "p")).toMatch(/has moved to q/);
    move(0, "q");
    expect([pay(from, 1, 0, 1), pay("q", 1, 0, 1)]).toEqual(["not-home", "settled"]);
    expect(balances()).toEqual([{ q: 1 }, { q: 199 }]);
  });

  test("keeps an overdraft until it knows that the bank has moved on", () => {
    const { linked, pay, finish, cap, balances } = start("p", "p");
    cap(0, 50);
    pay("p", 0, 1, 150);
    linked.govern("hub", { kind: "set-home", bics: [bicOf(0)], home: "q", moving: true });
    linked.relay("hub", "p");
    const restore = linked.checkpoint("hub");
    linked.relayAll();
    finish(0, "q");
    outwaitMove(linked);
    linked.govern("hub", { kind: "set-home", bics: [bicOf(0)], home: "hub", moving: true });
    linked.relay("hub", "q");
    restore();
    for (const name of linked.shards) linked.relink(name);
    for (const name of linked.shards) linked.relay("hub", name);
    linked.relay("p", "hub");
    expect(linked.govern("hub", { kind: "set-home", bics: [bicOf(0)], home: "q" })).toMatch(/waits for q/);
    linked.relay("q", "hub");
    for (const moving of [true, undefined] as const)
      expect(linked.govern("hub", { kind: "set-home", bics: [bicOf(0)], home: "hub", moving })).toBe("");
    expect(pay("hub", 0, 1, 1)).toBe("insufficient-funds");
    linked.relayAll();
    expect(balances()).toEqual([{ hub: -50 }, { p: 250 }]);
  });

  test("repays a former home with money that arrives after the overdraft", () => {
    const { linked, pay, begin, finish, move, cap, balances } = start("p", "p");
    cap(0, 50);
    const restore = linked.checkpoint("hub");
    move(0, "q");
    pay("q", 0, 1, 150);
    outwaitMove(linked);
    begin(0, "hub");
    restore();
    for (const name of linked.shards) linked.relink(name);
    linked.relay("hub", "p");
    linked.relay("p", "hub");
    linked.relay("hub", "q");
    linked.relay("q", "hub");
    expect([begin(0, "hub"), finish(0, "hub")]).toEqual(["", ""]);
    expect(balances()).toEqual([{ hub: -50 }, { p: 250 }]);
  });

  test.each(["p", "q"])("ends no move to %s before a former home has told of the overdraft", (home) => {
    const { linked, pay, finish, cap, renew, balances } = start("p", "p");
    const step = (to: string, moving?: true) =>
      linked.govern("hub", { kind: "set-home", bics: [bicOf(0)], home: to, moving });
    cap(0, 50);
    pay("p", 0, 1, 150);
    step("hub", true);
    linked.relay("hub", "p");
    const restore = linked.checkpoint("hub");
    linked.relayAll();
    finish(0, "hub");
    outwaitMove(linked);
    step(home, true);
    linked.relay("hub", "q");
    restore();
    linked.relink("q");
    linked.relay("hub", "q");
    linked.relay("q", "hub");
    expect([step(home, true), step(home)]).toEqual(["", expect.stringMatching(/waits for p/)]);
    renew();
    expect([finish(0, home), pay(home, 0, 1, 1)]).toEqual(["", "insufficient-funds"]);
    expect(balances()).toEqual([{ [home]: -50 }, { p: 250 }]);
  });

  test("catches up with several lost moves at once, with the overdraft of each home", () => {
    const { linked, pay, move, cap, renew, balances } = start("p", "q");
    cap(0, 50);
    const restore = linked.checkpoint("hub");
    pay("p", 0, 1, 120);
    for (const home of ["q", "hub"]) {
      move(0, home);
      if (home === "q") pay("q", 0, 1, 20);
      outwaitMove(linked);
    }
    restore();
    renew();
    move(0, "hub");
    expect(balances()).toEqual([{ hub: -40 }, { q: 240 }]);
    const [hub, ...shards] = linked.chains.keys().map((name) => linked.ledger(name).state.institutions[0]);
    expect([hub?.moves, ...shards]).toEqual([4, hub, hub]);
  });
});
