import { describe, expect, test } from "vitest";
import { restoreLedger } from "../block-execution.ts";
import type { ActionDocument } from "../state/governance/action.ts";
import { maxDirectoryAgeMs } from "../state/links/timing.ts";
import { createMemoryIds } from "../state/remembered-ids/in-memory.ts";
import { acceptingCrypto, message } from "../testing/chain.ts";
import { banksAt, bicOf, LinkedChains } from "../testing/linked-chains.ts";
import { payOn, stepMove } from "../testing/linked-payments.ts";

const hourMs = 3_600_000;
const bic = bicOf(0);
const suspend = { kind: "suspend-institution", bic } as const;
const resume = { kind: "resume-institution", bic } as const;
const revoke = { kind: "rotate-institution", bic, key: "a".repeat(64), overlapSeconds: 0 } as const;

const open = () => new LinkedChains(["p"], banksAt(["p", "p", "p"], 100));
const pay = (linked: LinkedChains) => payOn(linked, "p", 0, 1);

describe("a suspension in the shard", () => {
  test("stops one bank while no packet arrives, until the shard lifts it", () => {
    const linked = open();
    expect(linked.govern("p", suspend)).toBe("");
    expect([pay(linked), payOn(linked, "p", 1, 2)]).toEqual(["suspended", "settled"]);
    expect(linked.govern("p", resume)).toBe("");
    expect(pay(linked)).toBe("settled");
  });

  test("is what the shard advises instead of a revocation or a limit", () => {
    const linked = open();
    const limit = { kind: "relimit", institution: bic, currency: "EUR", perPaymentLimit: 0 } as const;
    for (const action of [revoke, limit, { kind: "delegate-institution", bic }] satisfies ActionDocument[])
      expect(linked.govern("p", action)).toMatch(/propose suspend-institution/);
  });

  test("ends the same pending payments as the hub's", () => {
    const endings = ["hub", "p"].map((by) => {
      const linked = open();
      linked.govern("hub", { kind: "configure-account", institution: bic, currency: "EUR", confirmInstant: true });
      linked.relayAll();
      const later = { valueDate: 20_260_105 };
      const waiting = [payOn(linked, "p", 0, 1, later), payOn(linked, "p", 1, 0, { instant: true })];
      expect([...waiting, payOn(linked, "p", 1, 2, later)]).toEqual(["scheduled", "held", "scheduled"]);
      linked.govern(by, suspend);
      if (by === "hub") linked.execute("p", [linked.packet("hub", "p")]);
      linked.execute("p");
      expect(linked.ledger("p").pending.entries()).toHaveLength(1);
      return linked
        .chain("p")
        .newest()
        .resolutions.map(({ code }) => code);
    });
    expect(endings[0]).toHaveLength(2);
    expect(endings[1]).toEqual(endings[0]);
  });

  test("outlasts the hub's later rows of the bank, and the hub's resumption", () => {
    const linked = open();
    linked.govern("p", suspend);
    for (const action of [revoke, suspend, resume]) {
      linked.govern("hub", action);
      linked.relayAll();
      expect(pay(linked)).toBe("suspended");
    }
    linked.govern("p", resume);
    expect(pay(linked)).toBe("settled");
  });

  test.each(["before", "after"])("cannot be used to lift one that the hub ordered %s it", (when) => {
    const linked = open();
    for (const by of when === "before" ? ["hub", "p", "p"] : ["p", "hub"]) {
      expect(linked.govern(by, suspend)).toBe("");
      linked.relayAll();
    }
    expect([linked.govern("p", resume), pay(linked)]).toEqual(["", "suspended"]);
    expect(linked.govern("p", resume)).toMatch(/the hub has suspended/);
    linked.govern("hub", resume);
    linked.relayAll();
    expect(pay(linked)).toBe("settled");
  });

  test.each(["checkpoint", "correction"])("survives a restore whose %s has it", (source) => {
    const linked = open();
    if (source === "checkpoint") linked.govern("p", suspend);
    linked.checkpoint("p", source === "correction" ? [suspend] : undefined)();
    linked.relink("p");
    linked.relayAll();
    expect([pay(linked), payOn(linked, "p", 1, 2)]).toEqual(["suspended", "settled"]);
    const { genesis, chainId } = linked.chain("p");
    const ledger = linked.ledger("p");
    const options = { genesis, chainId, ids: createMemoryIds(), crypto: acceptingCrypto };
    expect(restoreLedger(options, ledger.snapshot(), ledger.executed.root).kind).toBe("ok");
  });

  test("is not shed by a move, which ends once it is lifted", () => {
    const linked = open();
    linked.govern("p", suspend);
    expect(stepMove(linked, "begin", [0], "hub")).toBe("");
    expect(stepMove(linked, "finish", [0], "hub")).toMatch(/has not confirmed/);
    linked.govern("p", resume);
    linked.relayAll();
    expect(stepMove(linked, "finish", [0], "hub")).toBe("");
  });
});

describe("an old directory", () => {
  test("serves up to its bound, and then a message waits for the next packet with its id unused", () => {
    const linked = open();
    linked.now += maxDirectoryAgeMs - 60_000;
    expect(pay(linked)).toBe("settled");
    linked.now += 60_000;
    const header = { institution: 0, expiry: linked.now + hourMs };
    const payment = { id: 1e9, debtor: 0, creditor: 1, amount: 1, valueDate: 20_260_105 };
    const signed = message(linked.chain("p"), "late", [payment], header);
    expect(linked.execute("p", [signed])).toEqual(["not-home"]);
    linked.relay("hub", "p");
    expect(linked.execute("p", [signed])).toEqual(["scheduled"]);
  });

  test("is renewed by the packets of a hub on which nothing happens", () => {
    const linked = open();
    for (let round = 0; round < 3; round++) {
      linked.now += maxDirectoryAgeMs - hourMs;
      expect([pay(linked), linked.relay("hub", "p")]).toEqual(["settled", "packet-taken"]);
    }
  });

  test("is not renewed by packets that are held back or repeated, nor by set-link", () => {
    const linked = open();
    linked.execute("hub");
    const withheld = linked.packet("hub", "p");
    linked.now += maxDirectoryAgeMs + hourMs;
    expect([0, 1].flatMap(() => linked.execute("p", [withheld]))).toEqual(["packet-taken", "packet-stale"]);
    linked.relink("p");
    expect(pay(linked)).toBe("not-home");
  });

  test("is not renewed by a part of the next one", () => {
    const linked = new LinkedChains(["p"], banksAt(Array(8).fill("p"), 100));
    linked.now += maxDirectoryAgeMs + hourMs;
    // These banks' pages need more than one packet.
    for (let bank = 0; bank < 8; bank++) {
      const parties = Array.from(
        { length: 3_000 },
        (_, i) => `${bicOf(100 + bank).slice(0, 8)}${i.toString(36).toUpperCase().padStart(3, "0")}`,
      );
      expect(linked.govern("hub", { kind: "route-parties", parties, through: bicOf(bank) })).toBe("");
    }
    const results = [0, 1].map(() => `${linked.relay("hub", "p")} ${pay(linked)}`);
    expect(results).toEqual(["packet-taken not-home", "packet-taken settled"]);
  });
});
