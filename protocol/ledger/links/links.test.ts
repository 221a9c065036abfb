import { describe, expect, test } from "vitest";
import { createRandom } from "../../../lib/random.ts";
import { buildPacketMessage, packetOf } from "../../codec/link-packet.ts";
import { checkMessage, type PaymentMessage } from "../../codec/payment-message.ts";
import { idOf, readPending } from "../../codec/pending-payment.ts";
import { unwrap } from "../../codec/testing/unwrap.ts";
import { restoreLedger } from "../block-execution.ts";
import { bookRange } from "../bookings.ts";
import { extensionRules } from "../extension-rules.ts";
import { verifyRange } from "../proofs/block-range.ts";
import { encodeRange } from "../proofs/block-range-codec.ts";
import { largeHub } from "../recent-states.ts";
import type { ActionDocument } from "../state/governance/action.ts";
import { maxLinkedInstitutions, maxLinkedParties } from "../state/links/state.ts";
import { decodeTotals, encodeTotals, unwrapTotal } from "../state/links/totals.ts";
import { receiptOf } from "../state/receipt-codes.ts";
import { dayMs } from "../state/remembered-ids/duplicate-window.ts";
import { createMemoryIds } from "../state/remembered-ids/in-memory.ts";
import { sharedCapacity } from "../state/shares/allocation.ts";
import { closingDailyAt } from "../testing/calendars.ts";
import {
  acceptingCrypto,
  bundle,
  keyProofOf,
  message,
  newReference,
  type PaymentFields,
  testChain,
  testGenesis,
} from "../testing/chain.ts";
import { banksAt, bicOf, LinkedChains } from "../testing/linked-chains.ts";
import { createSignedChain, memberNamed } from "../testing/signed-chain.ts";
import { buildDirectory } from "./directory.ts";
import { maxChecksPerBlock, maxChecksPerPacket } from "./execution.ts";

let sent = 0;

/** Bank 0 pays in p and bank 1 in q. Each has 100. */
const twoShards = (homes = ["p", "q"]) => new LinkedChains(["p", "q"], banksAt(homes, 100));

function pay(
  linked: LinkedChains,
  on: string,
  from: number,
  to: number,
  amount: number,
  more?: Partial<PaymentFields>,
) {
  const payment = { id: ++sent, debtor: from, creditor: to, amount, ...more };
  const header = { institution: from, expiry: linked.now + 3_600_000 };
  return linked.execute(on, [message(linked.chain(on), `m${sent}`, [payment], header)])[0];
}

const atHome = (linked: LinkedChains, homes = ["p", "q"]) => homes.map((home, bank) => linked.balance(home, bank));
const rewrap = (linked: LinkedChains, to: string, packet: Uint8Array): PaymentMessage =>
  unwrap(checkMessage(buildPacketMessage(linked.chain(to).chainId, packet)));
const reasonFor = (linked: LinkedChains, to: string, packet: PaymentMessage) => {
  const verdict = linked.ledger(to).judgePacket(packet);
  return verdict.kind === "taken" ? "" : verdict.reason;
};
const euro = (bank: number) => ({ institution: bicOf(bank), currency: "EUR" });

/** Returns the bank's money as its gateway adds it up, whatever is in transit. */
function moneyOf(linked: LinkedChains, account: number): number {
  const parts = [...linked.chains.keys()].map((name) => {
    const swept = decodeTotals(linked.ledger(name).state.links!.swept)[account] ?? 0n;
    return BigInt(linked.balance(name, account)) - swept;
  });
  return Number(unwrapTotal(parts.reduce((sum, part) => sum + part)));
}

describe("payments", () => {
  test("one settles only in its sender's home, once, and its money follows the receiver", () => {
    const linked = twoShards();
    const copies = ["p", "p", "q", "hub"].map((on) => pay(linked, on, 0, 1, 30, { id: 1e9 }));
    expect(copies).toEqual(["settled", "duplicate-payment", "not-home", "not-home"]);
    linked.relayAll();
    expect(atHome(linked)).toEqual([70, 130]);
  });

  test("a creditor decides on a hold in the sender's home", () => {
    const linked = twoShards();
    linked.govern("hub", { kind: "configure-account", ...euro(1), confirmInstant: true });
    linked.relayAll();
    expect(pay(linked, "p", 0, 1, 30, { instant: true })).toBe("held");
    const held = readPending(linked.ledger("p").pending.entries()[0]!.bytes);
    const id = BigInt(`0x${Buffer.from(idOf(held)).toString("hex")}`);
    expect(pay(linked, "p", 1, 1, 30, { id, debtor: 0, type: "accept" })).toBe("applied");
    linked.relayAll();
    expect(atHome(linked)).toEqual([70, 130]);
  });

  test.each([1, 2, 3])("lost, repeated and late packets change no bank's money, seed %i", (seed) => {
    const homes = ["p", "q", "hub", "p", "q"];
    const linked = twoShards(homes);
    const random = createRandom(seed);
    const below = (limit: number) => Math.floor(random() * limit);
    const expected = homes.map(() => 100);
    const travelling: [string, PaymentMessage][] = [];
    for (let step = 0; step < 60; step++) {
      const [from, to, amount] = [below(5), below(5), 1 + below(60)];
      if (pay(linked, homes[from]!, from, to, amount) === "settled") {
        expected[from]! -= amount;
        expected[to]! += amount;
      }
      linked.now += below(900);
      const ends = ["hub", below(2) ? "p" : "q"];
      const [source, target] = below(2) ? ends : ends.toReversed();
      travelling.push([target!, linked.packet(source!, target!)]);
      const [receiver, packet] = travelling.at(-1 - below(Math.min(6, travelling.length)))!;
      linked.execute(receiver, [packet]);
      expect(homes.map((_, bank) => moneyOf(linked, bank))).toEqual(expected);
    }
    linked.relayAll();
    expect(atHome(linked, homes)).toEqual(expected);
  });

  test("totals that wrap around still give their difference", () => {
    const [before, after] = decodeTotals(encodeTotals(BigInt64Array.of(2n ** 63n - 5n, 2n ** 63n + 25n)));
    expect(unwrapTotal(after! - before!)).toBe(30n);
  });

  test("proven ranges give books with each chain's balances, which add up to the money issued", () => {
    const linked = twoShards();
    linked.govern("hub", { kind: "open-account", account: { ...euro(1), name: "second", openingBalance: 7 } });
    pay(linked, "p", 0, 1, 30);
    linked.relayAll();
    let total = 0;
    for (const [name, chain] of linked.chains) {
      const proven = verifyRange(encodeRange(chain.range(1)), [], chain.anchor, { now: linked.now });
      const booked = proven.kind === "proven" ? bookRange(undefined, proven.range) : proven;
      if (booked.kind === "refused") throw new Error(booked.reason);
      const balances = booked.books.accounts.map(() => 0);
      for (const { debit, credit, amount } of booked.bookings) {
        if (debit !== "outside") balances[debit]! -= amount;
        if (credit !== "outside") balances[credit]! += amount;
      }
      expect(balances).toEqual([0, 1, 2].map((account) => linked.balance(name, account)));
      total += balances.reduce((sum, balance) => sum + balance);
    }
    expect(total).toBe(207);
  });

  test("a hub with many links keeps fewer of their states", () => {
    const linked = new LinkedChains([], banksAt(["hub"], 100));
    const actions = Array.from({ length: largeHub.fromLinks }, (_, i) => linked.create(`p${i}`));
    linked.execute("hub", [], actions);
    const { height } = linked.ledger("hub").executed;
    for (let i = 1; i < largeHub.recentStates; i++) linked.execute("hub");
    expect(linked.ledger("hub").outboxProof("p0", height, undefined)).toBeDefined();
    linked.execute("hub");
    expect(linked.ledger("hub").stateAt(height)).toBeUndefined();
  });

  test("a snapshot of either end has its root", () => {
    const linked = twoShards();
    pay(linked, "p", 0, 1, 30);
    for (const [name, { genesis, chainId }] of linked.chains) {
      const options = { genesis, chainId, ids: createMemoryIds(), crypto: acceptingCrypto };
      const ledger = linked.ledger(name);
      expect(restoreLedger(options, ledger.snapshot(), ledger.executed.root).kind).toBe("ok");
    }
  });
});

function paidAndSwept() {
  const linked = twoShards();
  pay(linked, "p", 0, 1, 30);
  linked.now += 1_000;
  linked.execute("p");
  return { linked, packet: linked.packet("p", "hub") };
}

describe("hostile packets", () => {
  test("no changed byte gets other money", () => {
    const { linked, packet } = paidAndSwept();
    const bytes = packetOf(packet);
    const genuine = linked.ledger("hub").judgePacket(packet);
    const verdicts = [...bytes.keys()]
      .filter((at) => at < 600 || at % 24 === 0)
      .map((at) => linked.ledger("hub").judgePacket(rewrap(linked, "hub", bytes.with(at, bytes[at]! ^ 1))));
    expect(genuine.kind).toBe("taken");
    for (const verdict of verdicts) if (verdict.kind === "taken") expect(verdict).toEqual(genuine);
    expect(checkMessage(packet.bytes.with(-1, packet.bytes.at(-1)! ^ 1)).kind).toBe("refused");
  });

  test("a set-link without a chain changes the credit of an open link, and nothing else", () => {
    const { linked } = paidAndSwept();
    const [before, ...others] = linked.ledger("hub").state.links!.all;
    expect(linked.govern("hub", { kind: "set-link", name: "p", credit: { EUR: 8_000 } })).toBe("");
    expect(linked.ledger("hub").state.links!.all).toEqual([{ ...before, credit: { EUR: 8_000 } }, ...others]);
    expect(linked.govern("hub", { kind: "set-link", name: "p" })).toBe("it needs peer, credit or assumeNothingLost");
    expect(linked.govern("hub", { kind: "set-link", name: "r", credit: { EUR: 1 } })).toBe("there is no open link r");
  });

  test("one that is replayed, misaddressed or signed by others says so, and changes nothing", () => {
    const { linked, packet } = paidAndSwept();
    expect(linked.execute("hub", [packet, packet])).toEqual(["packet-taken", "packet-stale"]);
    const forQ = linked.packet("hub", "q");
    const misaddressed = rewrap(linked, "p", packetOf(forQ));
    expect(reasonFor(linked, "hub", packet)).toMatch(/^the link has taken a packet of height/);
    expect(reasonFor(linked, "p", misaddressed)).toMatch(/^it is for chain/);
    linked.govern("q", {
      kind: "set-link",
      name: "q",
      peer: { ...linked.peer("hub"), members: linked.peer("p").members },
    });
    expect(reasonFor(linked, "q", forQ)).toMatch(/^0 power of the trusted set/);
    const before = [linked.ledger("p").state.links!.all, linked.ledger("q").state.links!.all];
    expect([linked.execute("p", [misaddressed]), linked.execute("q", [forQ])].flat()).toEqual(
      Array(2).fill("packet-refused"),
    );
    expect([linked.ledger("p").state.links!.all, linked.ledger("q").state.links!.all]).toEqual(before);
    expect(reasonFor({ ledger: () => testChain().ledger } as never, "", packet)).toBe("this chain has no links");
  });

  test("a block checks a bounded number, and the next takes what it left", () => {
    const { linked, packet } = paidAndSwept();
    const junk = Array.from({ length: maxChecksPerBlock }, (_, i) => rewrap(linked, "hub", Uint8Array.of(i, i >> 8)));
    expect(linked.execute("hub", [...junk, packet]).slice(-2)).toEqual(["packet-refused", "packet-stale"]);
    expect(linked.execute("hub", [packet])).toEqual(["packet-taken"]);
  });

  test("one that needs too many checks is refused until its link is renewed, and leaves room for others", () => {
    const { linked, packet } = paidAndSwept();
    const members = Array.from({ length: maxChecksPerPacket + 1 }, (_, i) => memberNamed(`large-${i}`, i % 4));
    const shard = { name: "r", hub: linked.peer("hub") };
    const genesis = testGenesis({ members, shard, institutions: [], accounts: [], time: linked.now });
    linked.chains.set("r", createSignedChain(genesis));
    linked.execute("r");
    const large = linked.packet("r", "hub");
    // Each signer that the hub does not know costs a check, and so does the certificate.
    const trust = (known: number) => {
      const peer = { ...linked.peer("r"), members: linked.peer("r").members.slice(0, known) };
      linked.govern("hub", { kind: "set-link", name: "r", peer });
      return reasonFor(linked, "hub", large);
    };
    expect(trust(2)).toMatch(/^the finalization is not signed/);
    expect(trust(1)).toMatch(/more than 128 signature checks: renew the link with set-link/);
    expect(linked.execute("hub", [large, packet])).toEqual(["packet-refused", "packet-taken"]);
    expect(trust(members.length)).toBe("the shard has to read this hub's directory first");
  });

  test("copies of one link's packets leave a block's checks to the other links", () => {
    const { linked, packet } = paidAndSwept();
    const copies = Array<PaymentMessage>(maxChecksPerBlock).fill(packet);
    for (const first of ["packet-taken", "packet-stale"]) {
      linked.execute("q");
      const receipts = linked.execute("hub", [...copies, linked.packet("q", "hub")]);
      expect([receipts[0], receipts.at(-1)]).toEqual([first, "packet-taken"]);
    }
  });
});

describe("hostile and silent shards", () => {
  test("a shard cannot have the hub keep more departures than there can be banks", () => {
    const linked = twoShards();
    const reasons = [maxLinkedInstitutions, maxLinkedInstitutions + 1].map((length) => {
      const departures = Object.fromEntries(Array.from({ length }, (_, bank) => [bank, { moves: 1, height: 1 }]));
      const { state } = linked.ledger("p");
      const link = state.links!.all[0]!;
      const all = [{ ...link, outbox: { ...link.outbox, departures } }];
      Object.assign(state, { links: { ...state.links, all, unswept: undefined } });
      linked.execute("p");
      return reasonFor(linked, "hub", linked.packet("p", "hub"));
    });
    expect(reasons).toEqual(["", "it is malformed"]);
  });

  test("a shard that invents money takes out only what it was given, and the debit caps", () => {
    const linked = twoShards();
    linked.govern("hub", { kind: "relimit", ...euro(0), debitCap: 50 });
    linked.relayAll();
    linked.ledger("p").accounts.columns.debitCap[0] = 1e9;
    expect(pay(linked, "p", 0, 1, 1e9)).toBe("settled");
    linked.relayAll();
    expect(linked.balance("q", 1)).toBe(250);
    expect(linked.ledger("hub").state.links!.all[0]).toMatchObject({ name: "p", withheld: true });
  });

  test("an expired link is renewed without loss", () => {
    const { linked } = paidAndSwept();
    linked.now += 15 * dayMs;
    expect(linked.relay("p", "hub")).toBe("packet-refused");
    expect(reasonFor(linked, "hub", linked.packet("p", "hub"))).toMatch(/^the trust anchor expired/);
    for (const name of linked.shards) linked.relink(name);
    linked.relayAll();
    expect(atHome(linked)).toEqual([70, 130]);
  });
});

describe("governance", () => {
  test("a suspension arrives with the next packet, which cannot leave it out", () => {
    const linked = twoShards();
    linked.govern("hub", { kind: "suspend-institution", bic: bicOf(1) });
    const { index, pages } = buildDirectory(linked.ledger("hub").state, linked.ledger("hub").accounts);
    const withoutPages = linked.packet("hub", "p", { pages: [...pages.keys()], revision: index.revision, rowsRead: 0 });
    expect(linked.execute("p", [withoutPages])).toEqual(["packet-stale"]);
    expect(linked.execute("p", [linked.packet("hub", "p")])).toEqual(["packet-taken"]);
    expect(pay(linked, "p", 0, 1, 1)).toBe("suspended");
  });

  test("a revoked key ends the payments that wait in a shard, and another change does not", () => {
    const linked = twoShards();
    const rotate = (key: string, overlapSeconds: number) => {
      linked.govern("hub", { kind: "rotate-institution", bic: bicOf(0), key: key.repeat(64), overlapSeconds });
      linked.relayAll();
    };
    rotate("a", 0);
    expect(pay(linked, "p", 0, 1, 1, { valueDate: 20_260_105 })).toBe("scheduled");
    linked.govern("hub", { kind: "suspend-institution", bic: bicOf(1) });
    rotate("b", 3_600);
    expect(linked.ledger("p").pending.entries()).toHaveLength(1);
    rotate("c", 0);
    expect(linked.ledger("p").pending.entries()).toHaveLength(0);
  });

  test("a revocation counts from its arrival in a shard whose clock is behind, and an overlap keeps its end", () => {
    const linked = twoShards();
    const { now } = linked;
    linked.now += 5_000;
    linked.govern("hub", { kind: "rotate-institution", bic: bicOf(0), key: "a".repeat(64), overlapSeconds: 0 });
    linked.govern("hub", { kind: "rotate-institution", bic: bicOf(0), key: "b".repeat(64), overlapSeconds: 60 });
    const packet = linked.packet("hub", "p");
    linked.now = now;
    expect(linked.execute("p", [packet])).toEqual(["packet-taken"]);
    const endsOn = (name: string) => linked.ledger(name).state.institutions[0]!.retired!.map(({ until }) => until);
    expect(endsOn("p")).toEqual([linked.now, endsOn("hub")[1]]);
  });

  test("limits, calendars, windows and governors follow the hub", () => {
    const linked = twoShards();
    const calendar = closingDailyAt("18:00", "17:00");
    const keys = [linked.ledger("hub").state.governance.keys[0]!, "e".repeat(64)];
    const actions: ActionDocument[] = [
      { kind: "relimit", ...euro(0), perPaymentLimit: 10 },
      { kind: "set-calendar", currency: "EUR", calendar },
      { kind: "set-duplicate-window", days: 9 },
      { kind: "set-governance", threshold: 1, keys, proofs: [keyProofOf(linked.chain("hub").chainId, keys[1]!)] },
    ];
    for (const action of actions) expect(linked.govern("hub", action)).toBe("");
    for (const action of actions) expect(linked.govern("p", action)).toMatch(/governed at the hub/);
    linked.relayAll();
    expect(pay(linked, "p", 0, 1, 11)).toBe("payment-limit");
    expect(linked.ledger("p").state).toMatchObject({
      calendars: { EUR: { rule: calendar } },
      duplicateWindow: 9 * dayMs,
    });
    expect(linked.ledger("p").executed.closesEpoch).toBe(true);
    linked.govern("p", { kind: "set-capacity", paymentsPerDay: 1_000 });
    expect(linked.ledger("p").state.governance.keys).toEqual(keys);
    expect(linked.ledger("p").executed.closesEpoch).toBeUndefined();
  });

  test("a shard that is added after the day's close books no payment on that day", () => {
    const linked = twoShards();
    const calendar = closingDailyAt("18:00", "17:00");
    expect(linked.govern("hub", { kind: "set-calendar", currency: "EUR", calendar })).toBe("");
    linked.now = Date.UTC(2026, 0, 1, 19);
    linked.add("r");
    for (const step of [{ moving: true } as const, {}]) {
      expect(linked.govern("hub", { kind: "set-home", bics: [bicOf(0)], home: "r", ...step })).toBe("");
      linked.relayAll();
    }
    expect(pay(linked, "r", 0, 1, 30)).toBe("late");
    pay(linked, "r", 0, 1, 30, { valueDate: 20_260_102 });
    const booked = bookRange(undefined, linked.chain("r").range(1));
    if (booked.kind === "refused") throw new Error(booked.reason);
    expect(booked.bookings.filter(({ kind }) => kind === "payment")).toMatchObject([{ date: 20_260_102 }]);
  });
});

describe("changes that arrive in one packet", () => {
  const bic = bicOf(0);
  const limits = [{ currency: "EUR", perPaymentLimit: 100 }];
  const delegate = (key: string) =>
    ({ kind: "delegate-institution", bic, delegate: { key: key.repeat(64), limits } }) as const;
  const rotate = (key: string, overlapSeconds: number) =>
    ({ kind: "rotate-institution", bic, key: key.repeat(64), overlapSeconds }) as const;
  const stops: readonly ActionDocument[] = [
    { kind: "delegate-institution", bic },
    rotate("c", 0),
    { kind: "suspend-institution", bic },
  ];
  const sequels: readonly ActionDocument[] = [delegate("b"), rotate("d", 3_600), { kind: "resume-institution", bic }];

  /** Schedules a payment by the bank's key and one by its delegate. Returns how many still wait after the actions. */
  function waitingAfter(home: string, actions: readonly ActionDocument[]) {
    const linked = new LinkedChains(["p"], banksAt([home, "p"], 100));
    linked.govern("hub", delegate("a"));
    linked.relayAll();
    const later = { valueDate: 20_260_105, debtor: 0, creditor: 1, amount: 1 };
    const entry = { ...later, message: "delegated", id: ++sent, expiry: linked.now + 3_600_000 };
    const signed = bundle(linked.chain(home), [entry], { delegate: "a".repeat(64), signedAt: linked.now });
    expect([linked.execute(home, [signed])[0], pay(linked, home, 0, 1, 1, later)]).toEqual(["scheduled", "scheduled"]);
    linked.execute("hub", [], actions);
    // The packet comes after every overlap has ended.
    linked.now += 7_200_000;
    linked.relayAll();
    return linked.ledger(home).pending.entries().length;
  }

  const pairs = stops.flatMap((first) => sequels.map((second) => ({ first, second })));
  test.each(pairs)("$first.kind and $second.kind end the same payments as on one chain", ({ first, second }) => {
    const waiting = first === stops[0] ? 1 : 0;
    expect(["hub", "p"].map((home) => waitingAfter(home, [first, second]))).toEqual([waiting, waiting]);
  });

  test("a rotation with an overlap ends none, however late it arrives", () => {
    expect(waitingAfter("p", [rotate("d", 3_600)])).toBe(2);
  });
});

describe("what only a shard knows", () => {
  test("its banks keep a tenth of the ids when the hub's shorter window leaves none beside a large share", () => {
    const linked = twoShards(["p", "q", "p"]);
    const paymentsPerDay = 100_000_000;
    const { ids } = sharedCapacity(paymentsPerDay, linked.ledger("p").state.duplicateWindow / dayMs);
    expect(linked.govern("p", { kind: "set-capacity", paymentsPerDay })).toBe("");
    expect(linked.govern("p", { kind: "set-share", bic: bicOf(0), share: { ids: Math.floor(0.85 * ids) } })).toBe("");
    expect(linked.govern("hub", { kind: "set-duplicate-window", days: 3 })).toBe("");
    linked.relayAll();
    expect(pay(linked, "p", 2, 1, 1)).toBe("settled");
  });

  test("stolen payments are exempted from the day's limit in the bank's home", () => {
    const linked = twoShards();
    linked.govern("hub", { kind: "relimit", ...euro(0), perDayLimit: 50 });
    linked.relayAll();
    expect([pay(linked, "p", 0, 1, 50), pay(linked, "p", 0, 1, 1)]).toEqual(["settled", "day-limit"]);
    const exempt = { kind: "relimit", ...euro(0), exemptToday: 50 } as const;
    for (const elsewhere of ["hub", "q"]) expect(linked.govern(elsewhere, exempt)).toMatch(/pays in p/);
    expect(linked.govern("p", { ...exempt, debitCap: 1 })).toMatch(/governed at the hub/);
    expect(linked.govern("p", exempt)).toBe("");
    expect(pay(linked, "p", 0, 1, 1)).toBe("settled");
  });

  test("a correction replaces its governors, until it has heard of the hub's", () => {
    const linked = twoShards();
    const keys = ["e".repeat(64)];
    linked.checkpoint("p", [{ kind: "set-governance", threshold: 1, keys }])();
    expect(linked.ledger("p").state.governance.keys).toEqual(keys);
    linked.relink("p");
    linked.relayAll();
    linked.govern("p", { kind: "set-capacity", paymentsPerDay: 1_000 });
    expect(linked.ledger("p").state.governance.keys).toEqual(linked.ledger("hub").state.governance.keys);
  });
});

describe("limits", () => {
  test("a debit cap below an overdraft counts at once", () => {
    const linked = twoShards();
    const relimit = (debitCap: number) => {
      linked.govern("hub", { kind: "relimit", ...euro(0), debitCap });
      linked.relayAll();
    };
    relimit(50);
    expect(pay(linked, "p", 0, 1, 140)).toBe("settled");
    relimit(0);
    pay(linked, "q", 1, 0, 25);
    linked.relayAll();
    expect(atHome(linked)).toEqual([-15, 215]);
    expect(pay(linked, "p", 0, 1, 1)).toBe("insufficient-funds");
  });

  test("money enters at the hub, and leaves only from an account that is at home there", () => {
    const linked = twoShards();
    const amount = { ...euro(0), amount: 5 };
    expect(linked.govern("hub", { kind: "fund", ...amount, reference: newReference() })).toBe("");
    expect(linked.govern("hub", { kind: "withdraw", ...amount, reference: newReference() })).toMatch(
      /has its money in p/,
    );
    linked.relayAll();
    expect(atHome(linked)).toEqual([105, 100]);
  });

  test("a directory that needs several packets credits nothing before it is whole", () => {
    const linked = new LinkedChains([], banksAt(Array(1_500).fill("p"), 100));
    linked.add("p");
    const balances = [1, 2].map(() => {
      expect(linked.relay("hub", "p")).toBe("packet-taken");
      return linked.ledger("p").state.issued["EUR"];
    });
    expect(balances).toEqual([0, 150_000]);
  });

  test("a bank's parties are bounded, so that its page fits a packet", () => {
    const linked = twoShards();
    const route = (first: number, length: number) => {
      const parties = Array.from({ length }, (_, i) => `USABA/${first + i}`);
      return linked.govern("hub", { kind: "route-parties", parties, through: bicOf(0) });
    };
    const half = maxLinkedParties / 2;
    expect([route(10, half), route(10 + half, half), route(1e6, 1)]).toEqual([
      "",
      "",
      expect.stringMatching(/at most/),
    ]);
    expect(linked.relay("hub", "p")).toBe("packet-taken");
  });
});

const move = (home: string, moving?: true) =>
  ({ kind: "set-home", bics: [bicOf(0)], home, moving }) satisfies ActionDocument;

describe("moves", () => {
  test.each([
    ["p", "q"],
    ["p", "hub"],
    ["hub", "q"],
  ])("from %s to %s, a bank never pays in both, and has its money when it starts", (from, to) => {
    const linked = twoShards([from, "q"]);
    const results = () => [from, to].map((on) => pay(linked, on, 0, 1, 1));
    expect(linked.govern("hub", move(to))).toMatch(/is not moving/);
    expect(linked.govern("hub", move(to, true))).toBe("");
    if (from !== "hub") expect(linked.govern("hub", move(to))).toMatch(/has not confirmed/);
    linked.relayAll();
    expect(results()).toEqual(["not-home", "not-home"]);
    expect(linked.govern("hub", move(to))).toBe("");
    if (to !== "hub") linked.relay("hub", to);
    expect(linked.balance(to, 0)).toBe(100);
    expect(results()).toEqual(["not-home", "settled"]);
    expect(linked.govern("hub", move(from, true))).toMatch(/too recently/);
  });

  test("the first step and the departure each ask for a checkpoint, and no other block does", () => {
    const linked = twoShards();
    const asks = () =>
      ["hub", "p", "q"].filter((name) => {
        const { state, executed } = linked.ledger(name);
        return extensionRules.awaitedHeight(state) === executed.height;
      });
    expect(asks()).toEqual([]);
    linked.govern("hub", move("q", true));
    expect(asks()).toEqual(["hub"]);
    for (const name of ["p", "q"]) linked.relay("hub", name);
    expect(asks()).toEqual(["p"]);
    linked.relayAll();
    expect(linked.govern("hub", move("q"))).toBe("");
    expect(asks()).toEqual([]);
  });

  test("waiting payments end, and a hold keeps the move open until it has ended", () => {
    const linked = twoShards();
    linked.govern("hub", { kind: "configure-account", ...euro(1), confirmInstant: true });
    linked.relayAll();
    pay(linked, "p", 0, 1, 1, { valueDate: 20_260_105 });
    pay(linked, "p", 0, 1, 30, { instant: true });
    linked.govern("hub", move("q", true));
    linked.relay("hub", "p");
    linked.execute("p");
    expect(
      linked
        .chain("p")
        .newest()
        .resolutions.map(({ code }) => receiptOf(code)?.name),
    ).toEqual(["bank-moved"]);
    linked.relayAll();
    expect(linked.govern("hub", move("q"))).toMatch(/has not confirmed/);
    linked.now += 60_000;
    linked.relayAll();
    expect(linked.govern("hub", move("q"))).toBe("");
    expect(linked.balance("q", 0)).toBe(100);
  });
});

describe("moves and restores", () => {
  test("an old home that is restored from before the move pays nothing until it has heard from the hub", () => {
    const linked = twoShards();
    const restore = linked.checkpoint("p");
    linked.govern("hub", move("q", true));
    linked.relayAll();
    restore();
    expect(pay(linked, "p", 0, 1, 1)).toBe("not-home");
    linked.relink("p");
    linked.relayAll();
    expect(pay(linked, "p", 0, 1, 1)).toBe("not-home");
    expect(linked.balance("q", 0)).toBe(100);
  });

  test("a departure counts no more once its chain is lost, because the restored one has other heights", () => {
    const linked = twoShards();
    const restore = linked.checkpoint("p");
    linked.govern("hub", move("q", true));
    linked.relayAll();
    restore();
    linked.relink("p");
    expect(linked.govern("hub", move("q"))).toMatch(/has not confirmed/);
    linked.relayAll();
    expect(linked.govern("hub", move("q"))).toBe("");
  });

  test("money that a lost hub has passed on is not credited again to a bank that moves", () => {
    const linked = twoShards();
    const restore = linked.checkpoint("hub");
    pay(linked, "q", 1, 0, 30);
    linked.relayAll();
    restore();
    for (const name of linked.shards) linked.relink(name);
    linked.relayAll();
    expect(linked.govern("hub", move("hub", true))).toBe("");
    linked.relayAll();
    expect(atHome(linked, ["hub", "q"])).toEqual([130, 70]);
    expect(linked.ledger("hub").state.links!.all.filter(({ withheld }) => withheld)).toEqual([]);
  });

  test("a restored hub sends no bank back, and can finish the move again", () => {
    const linked = twoShards();
    linked.govern("hub", move("q", true));
    const restore = linked.checkpoint("hub");
    linked.relayAll();
    linked.govern("hub", move("q"));
    linked.relayAll();
    restore();
    for (const name of linked.shards) linked.relink(name);
    linked.relayAll();
    expect(pay(linked, "q", 0, 1, 1)).toBe("settled");
    expect(linked.govern("hub", move("q"))).toBe("");
  });
});

describe("restores", () => {
  test("a payment that is resent after its shard's restore is credited once", () => {
    const linked = twoShards();
    const restore = linked.checkpoint("p");
    pay(linked, "p", 0, 1, 30, { id: 1e9 });
    linked.relayAll();
    restore();
    linked.relink("p");
    linked.relayAll();
    expect(atHome(linked)).toEqual([100, 100]);
    expect(pay(linked, "p", 0, 1, 30, { id: 1e9 })).toBe("settled");
    linked.relayAll();
    expect(atHome(linked)).toEqual([70, 130]);
  });

  test("a restored hub catches up by itself, although more has crossed than it had given", () => {
    const linked = twoShards();
    const restore = linked.checkpoint("hub");
    for (let round = 0; round < 3; round++) {
      pay(linked, "p", 0, 1, 90);
      pay(linked, "q", 1, 0, 88);
      linked.relayAll();
    }
    restore();
    for (const name of linked.shards) linked.relink(name);
    pay(linked, "p", 0, 1, 1);
    for (let round = 0; round < 3; round++) linked.relayAll();
    expect(atHome(linked)).toEqual([93, 107]);
  });

  test("an account that the hub has lost takes no money until it is opened again for the same bank", () => {
    const linked = twoShards();
    const restore = linked.checkpoint("hub");
    const again = linked.checkpoint("hub");
    const open = (bank: number) =>
      linked.govern("hub", { kind: "open-account", account: { ...euro(bank), name: "b" } });
    open(1);
    linked.relayAll();
    pay(linked, "p", 0, 2, 30);
    restore();
    linked.relink("p");
    expect(reasonFor(linked, "hub", linked.packet("p", "hub"))).toMatch(/accounts that the hub has lost/);
    linked.govern("hub", { kind: "set-link", name: "p", peer: linked.peer("p"), assumeNothingLost: true });
    linked.govern("hub", { kind: "set-link", name: "q", peer: linked.peer("q"), assumeNothingLost: true });
    open(0);
    expect(reasonFor(linked, "hub", linked.packet("p", "hub"))).toMatch(/other accounts than the hub/);
    expect(reasonFor(linked, "p", linked.packet("hub", "p"))).toMatch(/^the hub has the account/);
    again();
    for (const name of linked.shards) linked.relink(name);
    linked.relayAll();
    expect(open(1)).toBe("");
    linked.relayAll();
    linked.relayAll();
    expect(linked.balance("q", 2)).toBe(30);
  });
});
