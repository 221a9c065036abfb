/** A payment in a home that a restored hub has gone on without is undone, and never stands beside its resend. */
import { describe, expect, test } from "vitest";
import { maxOrderingHubs } from "../state/links/homes.ts";
import { maxDirectoryAgeMs, sweepIntervalMs } from "../state/links/timing.ts";
import { dayMs } from "../state/remembered-ids/duplicate-window.ts";
import { keyOf } from "../testing/consortium.ts";
import { banksAt, bicOf, LinkedChains } from "../testing/linked-chains.ts";
import { payOn, stepMove } from "../testing/linked-payments.ts";
import type { SignedChain } from "../testing/signed-chain.ts";

const conflict = /^p and the hub disagree on the homes of QAAADEFFXXX: restore p from before/;

function move(linked: LinkedChains, home: string): void {
  for (const step of ["begin", "finish"] as const) expect(stepMove(linked, step, [0], home)).toBe("");
}

function renew(linked: LinkedChains): void {
  for (const name of linked.shards) linked.relink(name);
  linked.relayAll();
}

function restoreHub(linked: LinkedChains, shards?: string[]): void {
  linked.execute("hub");
  linked.checkpoint("hub", undefined, shards)();
  renew(linked);
}

const giveUp = (linked: LinkedChains, peer: ReturnType<LinkedChains["peer"]>) =>
  expect(linked.govern("hub", { kind: "set-link", name: "p", peer, assumeNothingLost: true })).toBe("");

/** Returns why the receiver does not take the sender's newest packet; "" if it does. */
function refusalOf(linked: LinkedChains, from: string, to: string): string {
  linked.execute(from);
  const verdict = linked.ledger(to).judgePacket(linked.packet(from, to));
  return "reason" in verdict ? verdict.reason : "";
}

/** Returns what bank 1 has on the hub and in q. */
const received = (linked: LinkedChains) => linked.balance("hub", 1) + linked.balance("q", 1);

/**
 * Bank 0 moves from `first` to p, and pays bank 1 30 there. Then p falls silent, and the other chains are restored to before
 * the move. Bank 2 has always paid in p if the hub knows that shard, so that the hub would believe the 30.
 */
function loseMove(first: string, knowsShard: boolean) {
  const linked = new LinkedChains(
    knowsShard ? ["p", "q"] : ["q"],
    banksAt([first, "hub", knowsShard ? "p" : "hub"], 100),
  );
  const restores = ["hub", "q"].map((name) => linked.checkpoint(name));
  if (!knowsShard) linked.add("p");
  linked.relayAll();
  const restoreShard = linked.checkpoint("p");
  move(linked, "p");
  expect(payOn(linked, "p", 0, 1, { amount: 30 })).toBe("settled");
  const [silent, peer] = [linked.chain("p"), linked.peer("p")];
  linked.chains.delete("p");
  for (const restore of restores) restore();
  renew(linked);
  function bringBack(): void {
    linked.chains.set("p", silent);
    renew(linked);
  }
  return { linked, peer, silent, bringBack, restoreShard };
}

/** Lets p read the restored hub's directory and write its report, and then fall silent before the hub has that. */
function readDirectory(linked: LinkedChains, silent: SignedChain): void {
  linked.chains.set("p", silent);
  linked.relink("p");
  expect(linked.relay("hub", "p")).toBe("packet-taken");
  linked.now += sweepIntervalMs({ shard: "p" });
  linked.execute("p");
  expect(linked.ledger("p").state.links!.all[0]!.outbox.ahead).toBeDefined();
  linked.chains.delete("p");
}

describe.each([
  ["has given up", true],
  ["was not told of", false],
])("a shard with a move that the hub has lost, and which the hub %s,", (_, knowsShard) => {
  test.each<[string, (linked: LinkedChains) => void]>([
    ["nothing else has happened", () => {}],
    ["the bank has moved as often again", (linked) => move(linked, "q")],
    [
      "the bank has moved more often",
      (linked) => {
        move(linked, "q");
        for (let half = 0; half < 2; half++) {
          linked.now += 10 * dayMs;
          renew(linked);
        }
        move(linked, "hub");
      },
    ],
    ["the hub is restored again, and waits for it", (linked) => restoreHub(linked, ["p"])],
  ])("is credited nothing and gets nothing until it is restored, if %s", (_, meanwhile) => {
    const { linked, peer, bringBack, restoreShard } = loseMove("hub", knowsShard);
    if (knowsShard) giveUp(linked, peer);
    expect(payOn(linked, "hub", 0, 1, { amount: 30 }), "the resend").toBe("settled");
    meanwhile(linked);
    bringBack();
    expect([received(linked), refusalOf(linked, "hub", "p")]).toEqual([130, expect.stringMatching(conflict)]);
    expect(linked.relay("p", "hub")).not.toBe("packet-taken");
    restoreShard();
    renew(linked);
    expect([refusalOf(linked, "hub", "p"), refusalOf(linked, "p", "hub"), received(linked)]).toEqual(["", "", 130]);
    expect(payOn(linked, "hub", 1, 0)).toBe("settled");
  });
});

describe("a shard that was given up", () => {
  test("does not pass for the bank's home when the hub moves the bank there anew", () => {
    const { linked, peer, bringBack } = loseMove("hub", true);
    giveUp(linked, peer);
    expect(payOn(linked, "hub", 0, 1, { amount: 30 }), "the resend").toBe("settled");
    move(linked, "p");
    bringBack();
    expect([received(linked), refusalOf(linked, "hub", "p")]).toEqual([130, expect.stringMatching(conflict)]);
  });

  test("takes no more packets and stops paying, although it has read the directory while the hub still waited", () => {
    const { linked, peer, silent } = loseMove("hub", true);
    readDirectory(linked, silent);
    giveUp(linked, peer);
    expect(payOn(linked, "hub", 0, 1, { amount: 30 }), "the resend").toBe("settled");
    linked.chains.set("p", silent);
    linked.now += maxDirectoryAgeMs;
    linked.relayAll();
    expect([received(linked), payOn(linked, "p", 0, 1)]).toEqual([130, "not-home"]);
    expect(refusalOf(linked, "hub", "p")).toMatch(conflict);
  });

  test("is cut off too if the hub's wait ends with another shard's report", () => {
    const linked = new LinkedChains(["p", "q"], banksAt(["hub", "hub"], 100));
    const restore = linked.checkpoint("hub");
    const late = linked.chain("q");
    linked.chains.delete("q");
    move(linked, "p");
    restore();
    renew(linked);
    giveUp(linked, linked.peer("p"));
    const silent = linked.chain("p");
    expect(linked.relay("hub", "p")).toBe("packet-taken");
    linked.chains.delete("p");
    linked.chains.set("q", late);
    renew(linked);
    linked.chains.set("p", silent);
    expect(refusalOf(linked, "hub", "p")).toMatch(conflict);
  });

  test("gets no money with the packets that come before the page of its move", () => {
    const [resident, mover] = [0, 8];
    const linked = new LinkedChains(["p"], banksAt([...Array(mover).fill("p"), "hub"], 100));
    // A packet has room for six of these rows.
    for (let bank = 0; bank < mover; bank++) {
      const prefix = bicOf(100 + bank).slice(0, 8);
      const parties = Array.from({ length: 3_000 }, (_, i) => prefix + i.toString(36).toUpperCase().padStart(3, "0"));
      expect(linked.govern("hub", { kind: "route-parties", parties, through: bicOf(bank) })).toBe("");
    }
    linked.relayAll();
    const restore = linked.checkpoint("hub");
    expect(stepMove(linked, "begin", [mover], "p")).toBe("");
    restore();
    renew(linked);
    giveUp(linked, linked.peer("p"));
    expect(payOn(linked, "hub", mover, resident, { amount: 30 })).toBe("settled");
    expect([linked.relay("hub", "p"), linked.relay("hub", "p")]).toEqual(["packet-taken", "packet-refused"]);
    expect(linked.balance("p", resident)).toBe(100);
  });

  test("is refused with the report that it wrote while the hub still waited", () => {
    const { linked, peer, bringBack } = loseMove("hub", true);
    bringBack();
    const reporting = linked.chain("p");
    linked.chains.delete("p");
    giveUp(linked, peer);
    move(linked, "q");
    linked.chains.set("p", reporting);
    expect(refusalOf(linked, "p", "hub")).toMatch(conflict);
  });

  test("comes back as it is if the hub has repeated its move from another shard's report", () => {
    const linked = new LinkedChains(["p", "q"], banksAt(["hub", "hub"], 100));
    const restore = linked.checkpoint("hub");
    move(linked, "p");
    expect(payOn(linked, "p", 0, 1, { amount: 30 })).toBe("settled");
    const [silent, peer] = [linked.chain("p"), linked.peer("p")];
    linked.chains.delete("p");
    restore();
    renew(linked);
    giveUp(linked, peer);
    move(linked, "p");
    restoreHub(linked);
    linked.chains.set("p", silent);
    renew(linked);
    linked.relayAll();
    expect([linked.balance("p", 0), received(linked)]).toEqual([70, 130]);
  });
});

describe("a shard that was given up, and in which a bank began that the hub has lost,", () => {
  /** Adds bank 2 with an account. */
  function admit(linked: LinkedChains, home: string): void {
    const account = { institution: bicOf(2), currency: "EUR", debitCap: 50 };
    const institution = { bic: bicOf(2), key: keyOf("2"), home };
    expect(linked.govern("hub", { kind: "add-institution", institution })).toBe("");
    expect(linked.govern("hub", { kind: "open-account", account })).toBe("");
    linked.relayAll();
  }

  function admitAndPay(linked: LinkedChains, home: string): void {
    admit(linked, home);
    expect(payOn(linked, home, 2, 1, { amount: 30 })).toBe("settled");
  }

  /** Bank 2 is added in p, and pays bank 1 30. Then p falls silent, and the other chains are restored to before that. */
  function loseBank(hasReadDirectory: boolean) {
    const linked = new LinkedChains(["p", "q"], banksAt(["p", "hub"], 100));
    const restores = ["hub", "q"].map((name) => linked.checkpoint(name));
    admitAndPay(linked, "p");
    const [silent, peer] = [linked.chain("p"), linked.peer("p")];
    linked.chains.delete("p");
    for (const restore of restores) restore();
    renew(linked);
    if (hasReadDirectory) readDirectory(linked, silent);
    giveUp(linked, peer);
    function bringBack(): void {
      linked.chains.set("p", silent);
      renew(linked);
    }
    return { linked, silent, bringBack };
  }

  test.each([
    ["has yet to read the directory", false],
    ["has read the directory before that", true],
  ])("is credited nothing if the bank is added in another home, and the shard %s", (_, hasRead) => {
    const { linked, bringBack } = loseBank(hasRead);
    admitAndPay(linked, "q");
    bringBack();
    expect([received(linked), refusalOf(linked, "hub", "p")]).toEqual([130, expect.stringMatching(/^p and the hub/)]);
    expect(linked.relay("p", "hub")).not.toBe("packet-taken");
  });

  test("is not credited beside the bank's other home when a second restore loses that one too", () => {
    const { linked, bringBack } = loseBank(false);
    const restore = linked.checkpoint("hub");
    admitAndPay(linked, "q");
    restore();
    bringBack();
    const refusal = refusalOf(linked, "p", "hub");
    giveUp(linked, linked.peer("p"));
    admit(linked, "q");
    expect([received(linked), refusal]).toEqual([130, expect.stringMatching(/^p and q disagree on the lost banks/)]);
  });

  test("is refused in the very block that takes the report of the bank's other home", () => {
    const { linked, silent } = loseBank(false);
    const restore = linked.checkpoint("hub");
    admitAndPay(linked, "q");
    restore();
    linked.chains.set("p", silent);
    for (const name of linked.shards) {
      linked.relink(name);
      expect(linked.relay("hub", name)).toBe("packet-taken");
    }
    linked.now += sweepIntervalMs({ shard: "p" });
    for (const name of linked.shards) linked.execute(name);
    const reports = ["q", "p"].map((name) => linked.packet(name, "hub"));
    expect(linked.execute("hub", reports)).toEqual(["packet-taken", "packet-refused"]);
  });

  test("is credited nothing while the bank could get another home, and comes back once it is added there", () => {
    const { linked, bringBack } = loseBank(true);
    bringBack();
    const refusal = `p has a bank that the hub has lost: add ${bicOf(2)} in p first`;
    expect([received(linked), refusalOf(linked, "p", "hub")]).toEqual([100, refusal]);
    admit(linked, "p");
    expect([received(linked), refusalOf(linked, "p", "hub"), refusalOf(linked, "hub", "p")]).toEqual([130, "", ""]);
  });
});

describe("a hub that is restored to before it gave a shard up", () => {
  /** The bank's first home is q, where it has resent its payment. */
  function forgetful(meanwhile: (linked: LinkedChains) => void) {
    const { linked, peer, bringBack } = loseMove("q", true);
    const restore = linked.checkpoint("hub");
    giveUp(linked, peer);
    linked.relayAll();
    expect(payOn(linked, "q", 0, 1, { amount: 30 }), "the resend").toBe("settled");
    meanwhile(linked);
    restore();
    bringBack();
    return linked;
  }

  test("cannot take the bank out of a home in which it has paid since", () => {
    const linked = forgetful(() => {});
    expect(stepMove(linked, "begin", [0], "p")).toBe("");
    expect(refusalOf(linked, "hub", "q")).toMatch(/^q and the hub disagree/);
    expect(stepMove(linked, "finish", [0], "p")).toMatch(/may still pay in q/);
  });

  test("repeats only one of two moves that have the same number, and goes on waiting for the other's shard", () => {
    const linked = forgetful((chains) => move(chains, "hub"));
    expect(linked.govern("hub", { kind: "set-home", bics: [bicOf(0)], home: "hub", moving: true })).toBe("");
    expect(refusalOf(linked, "hub", "p")).toMatch(conflict);
    expect(refusalOf(linked, "p", "hub")).toMatch(conflict);
    expect(payOn(linked, "hub", 1, 0), "with money from both shards").toBe("not-home");
  });
});

test("a bank's row names a bounded number of hubs, and its shards follow beyond that", () => {
  const linked = new LinkedChains(["p"], banksAt(["hub"], 100));
  for (let round = 0; round <= maxOrderingHubs; round++) {
    linked.now += 20 * dayMs;
    restoreHub(linked);
    move(linked, round % 2 === 0 ? "p" : "hub");
  }
  expect(linked.ledger("p").state.institutions[0]!.movedBy).toHaveLength(maxOrderingHubs);
  expect(linked.balance("p", 0)).toBe(100);
});
