import { describe, expect, test } from "vitest";
import { restoreLedger } from "../block-execution.ts";
import type { ActionDocument } from "../state/governance/action.ts";
import { maxLostRows, openLinks } from "../state/links/state.ts";
import { decodeTotals } from "../state/links/totals.ts";
import { dayMs } from "../state/remembered-ids/duplicate-window.ts";
import { createMemoryIds } from "../state/remembered-ids/in-memory.ts";
import { sharedCapacity } from "../state/shares/allocation.ts";
import { closingDailyAt } from "../testing/calendars.ts";
import { acceptingCrypto, governor, keyProofOf, message } from "../testing/chain.ts";
import { cardOf, keyOf, seatOf } from "../testing/consortium.ts";
import { banksAt, bicOf, LinkedChains } from "../testing/linked-chains.ts";
import { stepMove } from "../testing/linked-payments.ts";
import { carriedFromRetired } from "./retirement.ts";

let sent = 0;

/** Bank 0 pays in p and bank 1 in q. Each has 100. */
const start = () => new LinkedChains(["p", "q"], banksAt(["p", "q"], 100));

function pay(linked: LinkedChains, on: string, debtor: number, creditor: number, amount: number) {
  const valueDate = Number(new Date(linked.now).toISOString().slice(0, 10).replaceAll("-", ""));
  const header = { institution: debtor, expiry: linked.now + 3_600_000 };
  const payment = { id: ++sent, debtor, creditor, amount, valueDate };
  return linked.execute(on, [message(linked.chain(on), `m${sent}`, [payment], header)])[0];
}

const open = (name: string, bank = 1) =>
  ({ kind: "open-account", account: { institution: bicOf(bank), currency: "EUR", name } }) as const;
const add = (bank: number, home?: string) =>
  ({ kind: "add-institution", institution: { bic: bicOf(bank), key: keyOf(`${bank}`), home } }) as const;
const atHub = (linked: LinkedChains, ...actions: ActionDocument[]) => actions.map((each) => linked.govern("hub", each));
const receipts = (linked: LinkedChains) =>
  new Set(linked.shards.flatMap((name) => [linked.relay(name, "hub"), linked.relay("hub", name)]));
const allTaken = new Set(["packet-taken"]);

function relinkAll(linked: LinkedChains): void {
  for (const name of linked.shards) linked.relink(name);
  linked.relayAll();
}

/** Restores the hub from before these actions, which its shards have heard of. */
function lose(linked: LinkedChains, ...actions: ActionDocument[]): void {
  const restore = linked.checkpoint("hub");
  linked.execute("hub", [], actions);
  linked.relayAll();
  restore();
}

function expectSnapshotsHold(linked: LinkedChains): void {
  for (const [name, { genesis, chainId }] of linked.chains) {
    const options = { genesis, chainId, ids: createMemoryIds(), crypto: acceptingCrypto };
    const ledger = linked.ledger(name);
    expect(restoreLedger(options, ledger.snapshot(), ledger.executed.root).kind).toBe("ok");
  }
}

test("a calendar that is proposed in the evening stops no link", () => {
  const linked = start();
  linked.now = Date.UTC(2026, 0, 1, 17, 5);
  const calendar = { ...closingDailyAt("18:00"), zone: { offset: "+01:00" } };
  expect(atHub(linked, { kind: "set-calendar", currency: "EUR", calendar })).toEqual([""]);
  atHub(linked, { kind: "suspend-institution", bic: bicOf(0) });
  expect(receipts(linked)).toEqual(allTaken);
  expect(pay(linked, "p", 0, 1, 1)).toBe("suspended");
});

describe("a restored hub", () => {
  test("opens no account before it has heard from each shard, and then only the lost ones in their order", () => {
    const linked = start();
    lose(linked, open("reserve"), open("second", 0));
    expect(atHub(linked, open("reserves"), open("reserve"), add(2)).join()).toMatch(
      /^(the hub was restored[^,]*,[^,]*,?){3}$/,
    );
    linked.relink("p");
    linked.relayAll();
    expect(linked.govern("hub", open("reserve"))).toMatch(/q has not said yet/);
    relinkAll(linked);
    expectSnapshotsHold(linked);
    const refusal = `p has an account that the hub has lost: open ${bicOf(1)} EUR reserve first`;
    expect(atHub(linked, open("reserves"), open("reserve", 0), open("second", 0))).toEqual([refusal, refusal, refusal]);
    expect(atHub(linked, open("reserve"), open("second", 0), open("new"))).toEqual(["", "", ""]);
    linked.relayAll();
    expect(receipts(linked)).toEqual(allTaken);
    expect(linked.ledger("q").accounts.count).toBe(5);
  });

  test("carries suspensions and the other accounts' money while an account is lost, and that one's afterwards", () => {
    const linked = start();
    const restore = linked.checkpoint("hub");
    atHub(linked, open("reserve"));
    linked.relayAll();
    expect([pay(linked, "p", 0, 1, 30), pay(linked, "p", 0, 2, 5)]).toEqual(["settled", "settled"]);
    restore();
    atHub(linked, { kind: "suspend-institution", bic: bicOf(0) });
    relinkAll(linked);
    expect(receipts(linked)).toEqual(allTaken);
    expect([pay(linked, "p", 0, 1, 1), linked.balance("q", 1), linked.balance("q", 2)]).toEqual(["suspended", 130, 0]);
    atHub(linked, open("reserve"));
    linked.relayAll();
    expect(linked.balance("q", 2)).toBe(5);
  });

  test("adds lost banks in their order and homes, also through a site's card", () => {
    const linked = start();
    lose(linked, add(2, "q"), add(3));
    relinkAll(linked);
    const card = cardOf("e", [seatOf("e", 0, 1)]);
    const refusals = atHub(linked, add(3), add(2), add(2, "p"), { kind: "admit-site", card, threshold: 1 });
    expect(new Set(refusals)).toEqual(new Set([`p has a bank that the hub has lost: add ${bicOf(2)} in q first`]));
    expect(atHub(linked, add(2, "q"), add(3), add(4))).toEqual(["", "", ""]);
    expect(receipts(linked)).toEqual(allTaken);
  });

  test("hears of rows that only the shard of a lost link has", () => {
    const linked = start();
    const restore = linked.checkpoint("hub");
    linked.add("r");
    atHub(linked, open("reserve"));
    linked.relay("hub", "r");
    restore();
    for (const name of linked.shards) linked.relink(name);
    for (const name of ["p", "q"])
      for (const [from, to] of [
        ["hub", name],
        [name, "hub"],
      ])
        linked.relay(from!, to!);
    expect(linked.govern("hub", open("reserves"))).toMatch(/r has not said yet/);
    linked.relayAll();
    expect(atHub(linked, open("reserves"), open("reserve"))).toEqual([expect.stringMatching(/^r has an account/), ""]);
  });

  test("learns of more lost accounts than a packet names, part by part", () => {
    const linked = new LinkedChains(["p"], banksAt(["p", "hub"], 100));
    const accounts = Array.from({ length: maxLostRows + 1 }, (_, i) => open(`a${i}`));
    lose(linked, ...accounts);
    relinkAll(linked);
    linked.execute("hub", [], accounts.slice(0, -1));
    expect(linked.govern("hub", open("other"))).toMatch(/names it in its next packet/);
    linked.relayAll();
    expect(atHub(linked, open("other"), accounts.at(-1)!)).toEqual([expect.stringMatching(/a256 first$/), ""]);
  });

  test("goes on without a shard that is gone for good only if the governors say so", () => {
    const linked = start();
    linked.add("r");
    lose(linked);
    const peer = linked.peer("q");
    for (const name of ["q", "r"]) linked.chains.delete(name);
    relinkAll(linked);
    expect(
      atHub(linked, { kind: "set-link", name: "q", peer }, open("new"), { kind: "retire-link", name: "r" }),
    ).toEqual(["", expect.stringMatching(/q has not said yet/), expect.stringMatching(/only assumeNothingLost/)]);
    const waivers: ActionDocument[] = [
      { kind: "set-link", name: "q", peer, assumeNothingLost: true },
      { kind: "retire-link", name: "r", assumeNothingLost: true },
    ];
    expect(atHub(linked, ...waivers, open("new"))).toEqual(["", "", ""]);
  });

  test("is the only one that believes a shard about lost rows", () => {
    const linked = start();
    const { state } = linked.ledger("p");
    Object.assign(state, { links: { ...state.links, shared: { banks: 1, accounts: 1 }, unswept: true } });
    expect(linked.relay("p", "hub")).toBe("packet-taken");
    expect(linked.ledger("p").state.links!.all[0]!.outbox.lost).toBeDefined();
    expect(linked.ledger("hub").state.links!.all[0]!.lost).toBeUndefined();
  });
});

describe("retirement", () => {
  const retire = (linked: LinkedChains, name: string) => linked.govern("hub", { kind: "retire-link", name });
  const names = (linked: LinkedChains) => openLinks(linked.ledger("hub").state.links).map(({ name }) => name);
  const step = (linked: LinkedChains, bank: number, home: string, moving?: true) =>
    linked.govern("hub", { kind: "set-home", bics: [bicOf(bank)], home, moving });

  /** Bank 0 has paid 30 in p, and has just moved to q. */
  function emptied(): LinkedChains {
    const linked = start();
    pay(linked, "p", 0, 1, 30);
    expect(retire(linked, "p")).toBe(`${bicOf(0)} has not left p`);
    step(linked, 0, "q", true);
    expect(retire(linked, "p")).toBe(`${bicOf(0)} has not left p`);
    linked.relayAll();
    expect(step(linked, 0, "q")).toBe("");
    linked.relayAll();
    return linked;
  }

  test("a shard that was deleted while empty leaves nothing behind, and its name is free again", () => {
    const linked = start();
    linked.add("r");
    linked.relayAll();
    linked.chains.delete("r");
    expect([retire(linked, "r"), names(linked), retire(linked, "r")]).toEqual(["", ["p", "q"], "there is no link r"]);
    expect(linked.govern("hub", add(2, "r"))).toBe("there is no link r");
    linked.add("r");
    linked.relay("hub", "r");
    expect(receipts(linked)).toEqual(allTaken);
  });

  test("a bank that is moving to a shard which was lost while empty arrives in a new chain of that name", () => {
    const linked = start();
    linked.add("r");
    linked.relayAll();
    linked.chains.delete("r");
    expect(step(linked, 0, "r", true)).toBe("");
    linked.relayAll();
    linked.add("r");
    linked.relayAll();
    expect(step(linked, 0, "r")).toBe("");
    linked.relayAll();
    expect([linked.balance("r", 0), pay(linked, "r", 0, 1, 100)]).toEqual([100, "settled"]);
  });

  test("a link that was opened by mistake leaves a chain without links, even with a packet in the same block", () => {
    const linked = new LinkedChains(["p"], banksAt(["hub"], 100));
    expect(linked.govern("p", { kind: "retire-link", name: "p" })).toMatch(/at the hub/);
    linked.execute("p");
    linked.execute("hub", [linked.packet("p", "hub")], [{ kind: "retire-link", name: "p" }]);
    expect(linked.ledger("hub").state.links).toBeUndefined();
    expectSnapshotsHold(linked);
  });

  test("a former home retires once it knows no duplicates, without answering, and the books still add up", () => {
    const linked = emptied();
    expect(retire(linked, "p")).toMatch(/^p still knows duplicates: it may retire from 2026-01-18/);
    linked.now += 17 * dayMs;
    expect([retire(linked, "p"), names(linked)]).toEqual(["", ["q"]]);
    expect([step(linked, 1, "p", true), linked.govern("hub", add(2, "p"))]).toEqual(
      Array(2).fill("there is no link p"),
    );
    linked.execute("p");
    expect(linked.ledger("hub").judgePacket(linked.packet("p", "hub"))).toMatchObject({
      reason: "the shard p is retired",
    });
    const partOf = (name: string, account: number) =>
      BigInt(linked.balance(name, account)) - decodeTotals(linked.ledger(name).state.links!.swept, 2)[account]!;
    const carried = carriedFromRetired(linked.ledger("hub").state.links, 2);
    expect([0, 1].map((account) => partOf("hub", account) + partOf("q", account) + carried[account]!)).toEqual([
      70n,
      130n,
    ]);
    expectSnapshotsHold(linked);
  });

  test("a retired shard comes back with set-link, and is credited nothing twice", () => {
    const linked = emptied();
    linked.now += 17 * dayMs;
    retire(linked, "p");
    relinkAll(linked);
    expect(step(linked, 0, "p", true)).toBe("");
    linked.relayAll();
    expect(step(linked, 0, "p")).toBe("");
    linked.relayAll();
    expect([linked.balance("p", 0), linked.balance("q", 0), linked.balance("q", 1)]).toEqual([70, 0, 130]);
  });

  test("a restored hub waits for no retired shard", () => {
    const linked = emptied();
    linked.now += 17 * dayMs;
    retire(linked, "p");
    linked.chains.delete("p");
    linked.checkpoint("hub")();
    relinkAll(linked);
    expect(linked.govern("hub", open("new"))).toBe("");
  });

  test("a shard does not retire with money, whatever the governors assume", () => {
    const linked = emptied();
    linked.now += 17 * dayMs;
    const { state } = linked.ledger("hub");
    const refusals = [{ given: { EUR: 1 } }, { given: { EUR: -1 } }, { withheld: true }, { disputed: { 0: 0 } }].map(
      (change) => {
        const links = state.links!;
        Object.assign(linked.ledger("hub").state, {
          links: {
            ...links,
            all: links.all.with(0, { ...links.all[0]!, given: {}, withheld: undefined, ...change } as never),
          },
        });
        return linked.govern("hub", { kind: "retire-link", name: "p", assumeNothingLost: true });
      },
    );
    expect(refusals).toEqual([
      "p still has 1 minor units of EUR",
      "p owes 1 minor units of EUR",
      "the hub withholds money that p has sent",
      "the hub disputes a debt that p reports",
    ]);
  });
});

describe("other actions", () => {
  test("a chain that was linked under a wrong name can be linked under its own", () => {
    const linked = start();
    const action = linked.create("r");
    const wrong = { ...action, name: "typo" } as ActionDocument;
    const refusals = atHub(linked, wrong, action, { kind: "retire-link", name: "typo" }, action);
    expect(refusals).toEqual(["", "that chain is linked as typo", "", ""]);
    expect(linked.relay("hub", "r")).toBe("packet-taken");
  });

  test.each([
    ["another chain's keys", (linked: LinkedChains) => linked.peer("q").members],
    ["keys without power", (linked: LinkedChains) => linked.peer("p").members.map((each) => ({ ...each, power: 0 }))],
    [
      "keys that are no points",
      (linked: LinkedChains) => linked.peer("p").members.map((each) => ({ ...each, blsKey: "ff".repeat(48) })),
    ],
  ])("a link that trusts %s takes nothing, until it is set again", (_, membersOf) => {
    const linked = start();
    const trust = (members = linked.peer("p").members) =>
      linked.govern("hub", { kind: "set-link", name: "p", peer: { ...linked.peer("p"), members } });
    pay(linked, "p", 0, 1, 30);
    trust(membersOf(linked));
    expect(linked.relay("p", "hub")).toBe("packet-refused");
    trust();
    linked.relayAll();
    expect(linked.balance("q", 1)).toBe(130);
  });

  test("a height that wrongly trusted keys have signed does not outlast them", () => {
    const linked = start();
    const trust = (members = linked.peer("p").members) =>
      linked.govern("hub", { kind: "set-link", name: "p", peer: { ...linked.peer("p"), members } });
    trust(linked.peer("q").members);
    Object.assign(linked.ledger("hub").state.links!.all[0]!, { height: 2 ** 50 });
    trust();
    expect(linked.relay("p", "hub")).toBe("packet-taken");
  });

  test.each([
    ["hub", "p"],
    ["p", "hub"],
  ])("keys that %s replaces do not come back with their packet in the same block", (to, from) => {
    const linked = start();
    const peer = { ...linked.peer(from), members: linked.peer("q").members };
    linked.execute(from);
    linked.execute(to, [linked.packet(from, to)], [{ kind: "set-link", name: "p", peer }]);
    const { all, copy } = linked.ledger(to).state.links!;
    expect([all[0]!.height, all[0]!.recovering, copy]).toEqual([0, true, undefined]);
    expect(linked.relay(from, to)).toBe("packet-refused");
  });

  test("a shard's packet has no effect in the block that gives it up", () => {
    const linked = start();
    linked.execute("p");
    const before = linked.ledger("hub").state.links!.all[0]!.height;
    linked.execute("hub", [linked.packet("p", "hub")], [{ kind: "set-link", name: "p", assumeNothingLost: true }]);
    expect(linked.ledger("hub").state.links!.all[0]!.height).toBe(before);
    expect(linked.relay("p", "hub")).toBe("packet-taken");
  });

  test.each([
    ["hub", "p"],
    ["p", "hub"],
  ])("%s replaces a link's chain only by an action that names the one that it trusts", (at, other) => {
    const linked = start();
    const refusal = expect.stringContaining("only swarm link renew replaces");
    const former = linked.trust(at, other);
    linked.checkpoint(other)();
    const late = linked.trust(at, other);
    expect(linked.govern(at, { kind: "set-link", name: "p", peer: late.peer })).toEqual(refusal);
    linked.checkpoint(other)();
    expect(linked.govern(at, linked.trust(at, other))).toBe("");
    const { peer, ...waiver } = { ...former, assumeNothingLost: true } as const;
    expect([former, late, waiver].map((action) => linked.govern(at, action))).toEqual([refusal, refusal, refusal]);
  });

  test("governors are removed while a shard is out of reach only if they say so", () => {
    const linked = start();
    const governors = (...keys: string[]) => {
      const proofs = keys.map((key) => keyProofOf(linked.chain("hub").chainId, key));
      return { kind: "set-governance", threshold: 1, keys, proofs } as const;
    };
    linked.now += 3_600_000;
    linked.relay("p", "hub");
    expect(atHub(linked, governors(keyOf("new")), governors(governor.key, keyOf("a")))).toEqual([
      expect.stringMatching(/^q is out of reach/),
      "",
    ]);
    expect(linked.govern("hub", { ...governors(governor.key, keyOf("b")), withSilentShards: true })).toBe("");
    linked.relay("q", "hub");
    expect(linked.govern("hub", governors(governor.key))).toBe("");
  });

  test("nor does a site's owner leave the governors unasked while a shard is out of reach", () => {
    const linked = start();
    const seats = [seatOf("e", 0, 1)];
    const site = { ...cardOf("e", seats).content.site, institutions: [] };
    const card = cardOf("e", seats, { site, institutions: [] });
    expect(linked.govern("hub", { kind: "admit-site", card, threshold: 1 })).toBe("");
    linked.now += 3_600_000;
    const proofs = [keyProofOf(linked.chain("hub").chainId, keyOf("next"))];
    for (const action of [
      { kind: "change-site", site: "e", owner: keyOf("next"), proofs },
      { kind: "expel-site", site: "e", withoutLiveQuorum: true },
    ] satisfies ActionDocument[]) {
      expect(linked.govern("hub", action)).toMatch(/^p is out of reach/);
      expect(linked.govern("hub", { ...action, withSilentShards: true })).toBe("");
    }
  });

  test.each([0, 1])("a shard that admits a site in a block with %i packets gets the hub's governors back", (count) => {
    const linked = start();
    const seats = [seatOf("e", 0, 1)];
    const site = { ...cardOf("e", seats).content.site, institutions: [] };
    const card = cardOf("e", seats, { site, institutions: [] });
    linked.execute("hub");
    linked.execute("p", [linked.packet("hub", "p")].slice(0, count), [{ kind: "admit-site", card, threshold: 1 }]);
    expect(linked.ledger("p").state.governance.keys).toHaveLength(2);
    linked.relay("hub", "p");
    expect(linked.ledger("p").state.links!.governors).toEqual({ threshold: 1, keys: [governor.key] });
  });

  test("shares that the hub's shorter window has left too large can be lowered one by one", () => {
    const linked = start();
    const share = (bank: number, ids: number) =>
      linked.govern("p", { kind: "set-share", bic: bicOf(bank), share: { ids } });
    atHub(linked, { kind: "set-duplicate-window", days: 30 });
    linked.relayAll();
    linked.govern("p", { kind: "set-capacity", paymentsPerDay: 1e8 });
    const large = Math.floor(0.45 * sharedCapacity(1e8, 30).ids);
    expect([share(0, large), share(1, large)]).toEqual(["", ""]);
    atHub(linked, { kind: "set-duplicate-window", days: 3 });
    linked.relayAll();
    expect([share(0, large + 1), share(0, 1), share(1, 1)]).toEqual([expect.stringContaining("add up to"), "", ""]);
  });
});

describe("a hub that is restored with only retired shards", () => {
  /** Returns the chains once bank 0 has left p for the hub, and p has retired. */
  function retired() {
    const linked = new LinkedChains(["p"], banksAt(["p", "hub"], 100));
    for (const step of ["begin", "finish"] as const) stepMove(linked, step, [0], "hub");
    for (let half = 0; half < 2; half++) {
      linked.now += 10 * dayMs;
      linked.relayAll();
    }
    expect(atHub(linked, { kind: "retire-link", name: "p" })).toEqual([""]);
    return linked;
  }

  test("waits for nobody", () => {
    const linked = retired();
    linked.checkpoint("hub")();
    expect(pay(linked, "hub", 0, 1, 1)).toBe("settled");
  });

  test("hears of the moves into a shard whose reopening it has lost", () => {
    const linked = retired();
    const restore = linked.checkpoint("hub", undefined, ["p"]);
    relinkAll(linked);
    for (const step of ["begin", "finish"] as const) expect(stepMove(linked, step, [1], "p")).toBe("");
    restore();
    expect(pay(linked, "hub", 1, 0, 1)).toBe("not-home");
    relinkAll(linked);
    expect(linked.ledger("hub").state.links!.all[0]!.ahead).toEqual({
      1: { moves: 1, movedBy: [[expect.any(String), 1]], home: "p", from: "hub" },
    });
  });
});

describe("a hub that is restored to before its only shard", () => {
  /** Returns the chains after that restore, whose genesis names `shards`. Bank 0 had moved to the shard p, and paid 30. */
  function restored(shards?: string[]) {
    const linked = new LinkedChains([], banksAt(["hub", "hub"], 100));
    linked.execute("hub");
    const restore = linked.checkpoint("hub", undefined, shards);
    linked.add("p");
    linked.relayAll();
    const restoreShard = linked.checkpoint("p");
    for (const step of ["begin", "finish"] as const) expect(stepMove(linked, step, [0], "p")).toBe("");
    expect(pay(linked, "p", 0, 1, 30)).toBe("settled");
    restore();
    return { linked, restoreShard };
  }

  test("pays nothing until that shard has reported, and its move is repeated", () => {
    const { linked } = restored(["p"]);
    expect(pay(linked, "hub", 0, 1, 30)).toBe("not-home");
    expect(linked.govern("hub", open("new"))).toMatch(/p has not said yet/);
    expectSnapshotsHold(linked);
    relinkAll(linked);
    expect(pay(linked, "hub", 0, 1, 30)).toBe("not-home");
    for (const step of ["begin", "finish"] as const) expect(stepMove(linked, step, [0], "p")).toBe("");
    linked.relayAll();
    expect([linked.balance("p", 0), linked.balance("hub", 1)]).toEqual([70, 130]);
    expect([pay(linked, "hub", 0, 1, 1), pay(linked, "hub", 1, 0, 1)]).toEqual(["not-home", "settled"]);
  });

  test.each([
    ["was not told of it", undefined, undefined],
    ["has given it up", ["p"], "set-link"],
    ["has retired it", ["p"], "retire-link"],
  ] as const)("takes nothing from that shard until it has lost the move too, if it %s", (_, shards, kind) => {
    const { linked, restoreShard } = restored(shards && [...shards]);
    const waiver = { name: "p", assumeNothingLost: true } as const;
    if (kind) expect(linked.govern("hub", { kind, ...waiver })).toBe("");
    expect(pay(linked, "hub", 0, 1, 30), "the resend").toBe("settled");
    relinkAll(linked);
    expect(receipts(linked)).toEqual(new Set(["packet-stale", "packet-refused"]));
    expect(pay(linked, "hub", 1, 0, 1)).toBe("settled");
    restoreShard();
    relinkAll(linked);
    expect(receipts(linked)).toEqual(allTaken);
    expect([linked.balance("hub", 0), linked.balance("hub", 1)]).toEqual([71, 129]);
  });

  test("never stops for a shard that is added later", () => {
    const linked = new LinkedChains([], banksAt(["hub", "hub"], 100));
    linked.execute("hub");
    linked.checkpoint("hub")();
    linked.add("p");
    expect(pay(linked, "hub", 0, 1, 1)).toBe("settled");
    linked.relayAll();
    expect([pay(linked, "hub", 0, 1, 1), receipts(linked)]).toEqual(["settled", allTaken]);
  });
});
