import { describe, expect, test } from "vitest";
import { readStartFile } from "../../devnet/read-start-file.ts";
import { resolvedDestination } from "../../operator/api/spec/storage.ts";
import { readQuickstart } from "../../operator/api/testing/quickstart.ts";
import { checkValidatorSwarm } from "../../operator/api/validator-swarm.ts";
import type { StoredObject } from "../../operator/kube/object-types-and-accessors.ts";
import { accountRowOf } from "../../protocol/ledger/links/directory.ts";
import type { RestorePoint } from "../../protocol/ledger/state/genesis.ts";
import { banksAt, bicOf, LinkedChains } from "../../protocol/ledger/testing/linked-chains.ts";
import { payOn, stepMove } from "../../protocol/ledger/testing/linked-payments.ts";
import { exitCodes } from "../output/exit-codes.ts";
import { linkShards, shardSpec } from "./add-and-renew.ts";
import { findUnderWay, protectedHeight } from "./checkpoints.ts";
import {
  awaitsPackets,
  type ChainView,
  checkEarlierWait,
  checkLineage,
  directionOf,
  type Family,
  findMissingZones,
  findObstacles,
  renewalOf,
} from "./findings.ts";
import { finishMove } from "./move.ts";
import { buildAudit, verdictOf } from "./reports.ts";
import { findTies } from "./retire.ts";
import type { Steps } from "./steps.ts";

const bank = bicOf(0);

/** Real ledgers, read as the commands read validators. */
function start(homes = ["p", "q"]) {
  const linked = new LinkedChains(["p", "q"], banksAt(homes, 100));
  const restores = new Map<string, RestorePoint[]>();
  function view(name: string): ChainView {
    const { state, accounts } = linked.ledger(name);
    const rows = Array.from({ length: accounts.count }, (_, index) => accountRowOf(state, accounts, index));
    return {
      kind: "chain",
      name,
      swarm: name,
      chainId: state.chainId,
      links: state.links,
      banks: state.institutions.map(({ moves = 0, ...bank }) => ({ ...bank, moves })),
      accounts: rows.map(({ institution, currency, name }) => ({ bic: institution, currency, name })),
      restores: restores.get(name) ?? [],
    };
  }
  function checkpoint(name: string) {
    const heightNow = () => linked.ledger(name).executed.height;
    const [{ chainId }, height] = [view(name), heightNow()];
    const [restore, earlier] = [linked.checkpoint(name), view(name).restores];
    return () => {
      restores.set(name, [...earlier, { chainId, height, stateRoot: "", settledHeight: heightNow() }]);
      restore();
    };
  }
  const family = (): Family => ({ kind: "family", hub: view("hub"), shards: [view("p"), view("q")], unknown: [] });
  const fund = (amount: number, reference: string) =>
    expect(linked.govern("hub", { kind: "fund", institution: bank, currency: "EUR", amount, reference })).toBe("");
  const audit = () => buildAudit(family(), family(), linked.now);
  const obstacles = (bic = bank, home = "q") => findObstacles(family(), family(), [bic], home, linked.now);
  return { linked, view, checkpoint, family, fund, audit, obstacles };
}

test("money in transit is listed, and is no debt even if it arrives between the readings", () => {
  const { linked, family, fund, audit, obstacles } = start();
  expect(audit()).toEqual({
    flows: [],
    debts: [],
    recovery: [],
    homes: [],
    lostBanks: [],
    lostAccounts: [],
    restores: [],
    problems: [],
    unknown: [],
  });
  const { hub } = family();
  fund(7, "a");
  expect(audit().flows).toEqual([{ from: "hub", to: "p", bic: bank, currency: "EUR", state: "in-transit", amount: 7 }]);
  expect([verdictOf(audit()), obstacles()]).toEqual([exitCodes.ok, []]);
  linked.relayAll();
  expect(buildAudit({ ...family(), hub }, family(), linked.now).flows).toEqual([]);
});

test("funding that a restored hub lost is owed until the link is renewed, and a debt fails the audit", () => {
  const { linked, checkpoint, family, fund, audit, obstacles } = start();
  const restore = checkpoint("hub");
  fund(7, "a");
  linked.relayAll();
  restore();
  const owed = { to: "p", bic: bank, state: "owed", amount: 7 };
  expect(audit()).toMatchObject({ flows: [owed], restores: [{ name: "hub" }] });
  expect(verdictOf(audit())).toBe(exitCodes.failed);
  for (const name of linked.shards) linked.relink(name);
  linked.relayAll();
  expect([linked.balance("p", 0), verdictOf(audit()), obstacles()]).toEqual([100, exitCodes.ok, []]);
  const debts = [{ bic: bank, currency: "EUR", amount: 7 }];
  expect(verdictOf(buildAudit(family(), family(), linked.now, debts))).toBe(exitCodes.failed);
});

test("a move and an account that a restored hub lost are listed", () => {
  const { linked, checkpoint, audit } = start();
  const restore = checkpoint("hub");
  linked.govern("hub", { kind: "open-account", account: { institution: bank, currency: "USD", openingBalance: 0 } });
  linked.govern("hub", { kind: "set-home", bics: [bank], home: "q", moving: true });
  linked.relay("hub", "p");
  restore();
  expect(audit().homes).toEqual([{ bic: bank, shard: "p", atShard: "moving to q", atHub: "p" }]);
  expect(audit().lostAccounts).toEqual([{ shard: "p", index: 2, bic: bank, currency: "USD" }]);
});

test("a move that a restored hub lost may be repeated, but only to the same home, and leaves no debt", () => {
  const { linked, checkpoint, audit, obstacles } = start();
  const restore = checkpoint("hub");
  const begin = () => {
    expect(linked.govern("hub", { kind: "set-home", bics: [bank], home: "q", moving: true })).toBe("");
    linked.relayAll();
    linked.relayAll();
  };
  begin();
  restore();
  for (const name of linked.shards) linked.relink(name);
  linked.relayAll();
  expect(audit().recovery).toEqual([
    expect.stringContaining("waits for p, q"),
    expect.stringContaining(`swarm link move hub ${bank} --to q`),
  ]);
  expect(obstacles(bank, "hub")).toEqual(expect.arrayContaining([...audit().recovery]));
  expect(obstacles(bicOf(1), "p")).toEqual(audit().recovery);
  expect(obstacles(bank, "q")).toEqual([]);
  begin();
  expect(audit()).toMatchObject({ flows: [], homes: [], recovery: [] });
  expect(["hub", "p", "q"].map((name) => linked.balance(name, 0))).toEqual([0, 0, 100]);
});

test("a renewal does not wait for money that a restored hub withholds", () => {
  const { linked, view, checkpoint, fund } = start();
  const restore = checkpoint("hub");
  fund(500, "a");
  linked.relayAll();
  payOn(linked, "p", 0, 1, { amount: 550 });
  restore();
  const awaits = () => awaitsPackets(view("hub"), view("p"), linked.now);
  for (const name of linked.shards) linked.relink(name);
  expect(awaits()).toBe(true);
  linked.relayAll();
  linked.relayAll();
  expect([directionOf(view("hub"), view("p"), linked.now).state, awaits()]).toEqual(["Withheld", false]);
});

test("a renewal does not wait for the move of a bank that a restored hub has lost", () => {
  const { linked, view, checkpoint } = start();
  const restore = checkpoint("hub");
  const bic = bicOf(2);
  linked.govern("hub", { kind: "add-institution", institution: { bic, key: "ab".repeat(32), home: "p" } });
  expect(linked.govern("hub", { kind: "set-home", bics: [bic], home: "q", moving: true })).toBe("");
  linked.relayAll();
  restore();
  for (const name of linked.shards) linked.relink(name);
  linked.relayAll();
  expect(view("hub").links?.all[0]).toMatchObject({ recovering: true, ahead: { 2: { home: "q" } } });
  expect(awaitsPackets(view("hub"), view("p"), linked.now)).toBe(false);
});

test("a shard that cannot be read fails the audit, and forbids only a move from it or to it", () => {
  const { linked, family } = start();
  const partial = { ...family(), unknown: [{ name: "r", reason: "Down." }] };
  expect(verdictOf(buildAudit(partial, family(), linked.now))).toBe(exitCodes.unreachable);
  expect(findObstacles(family(), partial, [bank], "r", linked.now)).toEqual(["What r has credited is unknown. Down."]);
  expect(findObstacles(family(), partial, [bank], "q", linked.now)).toEqual([]);
  linked.now += 60_000;
  linked.relay("p", "hub");
  linked.relay("hub", "p");
  expect(findObstacles(family(), family(), [bank], "hub", linked.now)).toEqual([]);
  expect(findObstacles(family(), family(), [bank], "q", linked.now)).toHaveLength(2);
});

test("a shard of which a restored hub knows only the name can be linked", () => {
  const { linked, view } = start();
  const { chainId } = view("hub");
  const restore = linked.checkpoint("hub", undefined, ["r"]);
  linked.add("r");
  restore();
  const hub = { ...view("hub"), restores: [{ chainId, height: 1, stateRoot: "", settledHeight: 1 }] };
  expect(renewalOf(hub, view("r"), linked.now)).toMatch(/trusts another chain/);
  expect(checkLineage(hub, view("r"))).toBe("");
});

describe("a hub that is restored to a height at which it waited for its shards", () => {
  const toGiveUp = (name: string) => expect.stringContaining(`swarm link renew hub ${name} --assume-nothing-lost`);
  const later = expect.stringContaining("no longer waits");

  /**
   * Bank 0 moves from q to p, and pays bank 1 30 there. The hub and q are restored to before the move, and p is silent
   * until the hub's second restore. Bank 2 has always paid in p, so that the hub would believe the 30.
   */
  function restoreTwice(isResent: boolean) {
    const { linked, view, checkpoint } = start(["q", "hub", "p"]);
    const restores = ["hub", "q"].map(checkpoint);
    const move = () => (["begin", "finish"] as const).map((step) => stepMove(linked, step, [0], "p"));
    expect([...move(), payOn(linked, "p", 0, 1, { amount: 30 })]).toEqual(["", "", "settled"]);
    const silent = linked.chain("p");
    const peers = new Map([["p", linked.peer("p")]]);
    linked.chains.delete("p");
    for (const restore of restores) restore();
    peers.set("q", linked.peer("q"));
    function giveUp(name: string): void {
      const peer = peers.get(name)!;
      expect(linked.govern("hub", { kind: "set-link", name, peer, assumeNothingLost: true })).toBe("");
    }
    linked.relink("q");
    linked.relayAll();
    const restoreAgain = checkpoint("hub");
    if (isResent) {
      giveUp("p");
      linked.relayAll();
      expect(payOn(linked, "q", 0, 1, { amount: 30 }), "the resend").toBe("settled");
    }
    restoreAgain();
    linked.chains.set("p", silent);
    /** Links what the command would, if it can read these shards. Returns why it leaves each out; "" if it does not. */
    function renew(names = ["p", "q"]): string[] {
      const unknown = linked.shards.filter((name) => !names.includes(name)).map((name) => ({ name, reason: "" }));
      const family: Family = { kind: "family", hub: view("hub"), shards: names.map(view), unknown };
      const reasons = family.shards.map((shard) => checkEarlierWait(family, shard));
      for (const [i, name] of names.entries()) if (reasons[i] === "") linked.relink(name);
      linked.relayAll();
      return reasons;
    }
    return { linked, view, move, giveUp, renew };
  }

  test("credits a resent payment once, because it has to give the same shard up again", () => {
    const { linked, giveUp, renew } = restoreTwice(true);
    const first = renew();
    giveUp("p");
    const [second, third] = [renew(), renew()];
    expect(linked.balance("hub", 1)).toBe(130);
    expect(first).toEqual([toGiveUp("p"), toGiveUp("p")]);
    expect([...second, ...third]).toEqual([later, "", "", ""]);
    expect(payOn(linked, "hub", 1, 0)).toBe("settled");
  });

  test("the command proposes nothing while the shards disagree, and says which to give up", async () => {
    const { view } = restoreTwice(true);
    const family: Family = { kind: "family", hub: view("hub"), shards: ["p", "q"].map(view), unknown: [] };
    // These steps have no cluster, so a proposal would throw.
    const steps = { reader: { family: async () => family }, output: { error() {} }, deadline: 0 } as unknown as Steps;
    const outcome = await linkShards(steps, family.hub, family.shards);
    expect(outcome).toMatchObject({ code: exitCodes.refused, reason: toGiveUp("p") });
  });

  test("credits it once if the shard that remembers is silent, and is given up instead", () => {
    const { linked, move, giveUp, renew } = restoreTwice(true);
    expect(renew(["p"])).toEqual([toGiveUp("q")]);
    giveUp("q");
    expect(renew()).toEqual(["", later]);
    expect(move()[0]).toBe("");
    expect([...renew(), linked.balance("hub", 1)]).toEqual(["", "", 130]);
  });

  test("links a shard that it has never known, so that it can repeat a move there", () => {
    const { linked, view } = start();
    linked.checkpoint("hub")();
    for (const name of linked.shards) linked.relink(name);
    const restoreAgain = linked.checkpoint("hub");
    linked.relayAll();
    linked.add("r");
    linked.relayAll();
    expect(stepMove(linked, "begin", [0], "r")).toBe("");
    restoreAgain();
    const family: Family = { kind: "family", hub: view("hub"), shards: linked.shards.map(view), unknown: [] };
    expect(family.shards.map((shard) => checkEarlierWait(family, shard))).toEqual(["", "", ""]);
    const unaware = { ...view("r"), links: { ...view("r").links!, formerHubs: undefined } };
    expect(checkEarlierWait(family, unaware), "if the earlier wait has ended without it").toEqual(later);
    for (const name of linked.shards) linked.relink(name);
    linked.relayAll();
    expect([stepMove(linked, "begin", [0], "r"), view("hub").links?.awaitsShards]).toEqual(["", undefined]);
  });

  test("links all shards if that wait never ended", () => {
    const { linked, move, renew } = restoreTwice(false);
    expect([...renew(), move()[0], linked.balance("hub", 1)]).toEqual(["", "", "", 130]);
  });
});

test("the audit names a lost bank, and a lost account in full", () => {
  const { linked, checkpoint, audit } = start();
  const restore = checkpoint("hub");
  const [bic, key] = [bicOf(2), "ab".repeat(32)];
  linked.govern("hub", { kind: "add-institution", institution: { bic, key, home: "q" } });
  linked.govern("hub", { kind: "open-account", account: { institution: bank, currency: "EUR", name: "reserve" } });
  linked.relay("hub", "p");
  restore();
  expect(audit().lostBanks).toEqual([{ shard: "p", index: 2, bic, home: "q" }]);
  for (const name of linked.shards)
    linked.govern("hub", { kind: "set-link", name, peer: linked.peer(name), assumeNothingLost: true });
  linked.govern("hub", { kind: "open-account", account: { institution: bank, currency: "EUR", name: "reserves" } });
  expect(audit().lostAccounts).toEqual([{ shard: "p", index: 2, bic: bank, currency: "EUR", name: "reserve" }]);
});

test("a shard that was lost while empty is retired or replaced, and one with a bank is neither", () => {
  const { linked, view, family } = start();
  linked.add("r");
  linked.create("r");
  expect(checkLineage(view("hub"), { ...view("r"), chainId: "new" })).toBe("");
  expect(findTies(family(), "r", false)).toEqual([]);
  expect(findTies(family(), "p", true)).toEqual([`Move these banks out of p first: ${bank}.`]);
});

test("only the linked chain or a restore of it may be linked, and only the end that needs it is renewed", () => {
  const { linked, view, checkpoint } = start();
  const renewals = (now = linked.now) => [
    renewalOf(view("hub"), view("p"), now),
    renewalOf(view("p"), view("hub"), now),
  ];
  expect(renewals()).toEqual(["", ""]);
  expect(renewals(linked.now + 15 * 86_400_000).join()).toMatch(/expired.*expired/);
  checkpoint("p")();
  expect(renewals()).toEqual([expect.stringContaining("another chain"), ""]);
  expect(checkLineage(view("hub"), view("p"))).toBe("");
  expect(checkLineage(view("hub"), { ...view("p"), restores: [] })).toContain("credited twice");
  expect(checkLineage({ ...view("hub"), chainId: "other" }, view("q"))).toContain("credited twice");
  expect(checkLineage(view("hub"), { ...view("q"), name: "p" })).toContain("not founded as the shard p");
});

test("a direction is stale from the sixtieth second, and then forbids a move", () => {
  const { view, family } = start();
  const { time } = view("hub").links!.all[0]!;
  expect(directionOf(view("hub"), view("p"), time + 59_999)).toMatchObject({ state: "Current", ageSeconds: 59 });
  expect(directionOf(view("hub"), view("p"), time + 60_000).state).toBe("Stale");
  expect(findObstacles(family(), family(), [bank], "q", time + 60_000)).toEqual([
    expect.stringContaining("From p to hub"),
  ]);
});

test("a shard that is modelled on its hub is valid, and has a folder of its own in each bucket", () => {
  const read = readStartFile(`${import.meta.dirname}/../../manifests/shards/hub.yaml`);
  if (read.kind !== "ok") return expect.unreachable();
  const store = (name: string) => ({ name, bucket: name, prefix: "euro/", region: "here", credentialsSecret: name });
  const hub = {
    ...read.swarm.spec,
    objectStores: [store("bank"), store("keys")],
    archive: { ...read.swarm.spec.archive!, destination: { objectStore: "bank" }, keyStore: "keys" },
  };
  const spec = shardSpec(hub, "hub", "p3");
  expect(checkValidatorSwarm({ ...read.swarm, spec })).toMatchObject({ kind: "ok" });
  const own = { prefix: "euro/shards/p3/" };
  expect(spec).toMatchObject({ objectStores: [own, own], archive: hub.archive });
});

test("a move that a restored hub repeats asks for no checkpoint until its first step is settled", async () => {
  const { linked, view, checkpoint, family } = start();
  const begin = () =>
    expect(linked.govern("hub", { kind: "set-home", bics: [bank], home: "q", moving: true })).toBe("");
  const restore = checkpoint("hub");
  begin();
  linked.relayAll();
  restore();
  for (const name of linked.shards) linked.relink(name);
  linked.relayAll();
  const { links: settled } = view("hub");
  expect(settled?.movedAt).toBeUndefined();
  expect(settled?.all[0]?.departures).toMatchObject({ 0: { moves: 1 } });
  begin();
  const reader = { chain: async () => ({ ...view("hub"), links: settled }) };
  const outcome = await finishMove({ reader, deadline: 0 } as unknown as Steps, family(), [bank], "q");
  expect(outcome).toMatchObject({ reason: expect.stringContaining("Waiting for the hub to settle") });
});

test.each([
  { at: "p", change: { disputed: { 0: 0 } }, waitsFor: /owes more in p/ },
  { at: "q", change: { disputed: { 0: 0 } }, waitsFor: /owes more in q/ },
  { at: "q", change: { recovering: true }, waitsFor: /the links to recover/ },
] as const)("a move takes no second step with $change at $at", async ({ at, change, waitsFor }) => {
  const { linked, view, family } = start();
  expect(linked.govern("hub", { kind: "set-home", bics: [bank], home: "q", moving: true })).toBe("");
  linked.relayAll();
  const hub = view("hub");
  const all = hub.links!.all.map((link) => (link.name === at ? { ...link, ...change } : link));
  const reader = { chain: async () => ({ ...hub, links: { ...hub.links, all } }) };
  const outcome = await finishMove({ reader, deadline: 0 } as unknown as Steps, family(), [bank], "q");
  expect(outcome).toMatchObject({ code: exitCodes.timeout, reason: expect.stringMatching(waitsFor) });
});

test("a move relies on no checkpoint in a store that the swarm has left", () => {
  const storeAt = (bucket: string) => ({ s3: { bucket, region: "eu-north-1", credentialsSecret: "store" } });
  const verification = { verifiedAt: "2026-01-01T00:00:00Z", replayedTo: 9, stateRoot: "" };
  const status = { conditions: [], chainId: "ab", height: 8, verification, destination: storeAt("former") };
  const heightWith = (bucket: string, spec = {}) =>
    protectedHeight({ spec, status }, "ab", resolvedDestination.parse(storeAt(bucket)));
  expect([heightWith("former"), heightWith("present")]).toEqual([8, undefined]);
  expect(heightWith("present", { destination: storeAt("former") }), "with a destination of its own").toBe(8);
});

test("a bank does not move to a home without its residency zone", () => {
  const { spec } = readQuickstart();
  const withZones = (zones: string[]) => ({ ...spec, regions: spec.regions.map((region) => ({ ...region, zones })) });
  const hub = { ...spec, gateway: { ...spec.gateway, institutions: [{ bic: bank, zone: "CH" }] } };
  expect(findMissingZones(hub, withZones(["EU"]), [bank])).toEqual([expect.stringContaining("residency zone CH")]);
  expect(findMissingZones(hub, withZones(["CH"]), [bank])).toEqual([]);
  expect(findMissingZones(hub, withZones(["EU"]), [bicOf(1)])).toEqual([]);
});

test.each([
  { checkpoint: "that is being taken", found: "one (It is running)" },
  { checkpoint: "that has not begun", status: { chainId: "" }, found: "one (It is running)" },
  { checkpoint: "of another swarm", spec: { swarm: "p2" } },
  { checkpoint: "of the former chain", status: { chainId: "cd" } },
  { checkpoint: "that will not be verified", spec: { verifyByRestore: false } },
  { checkpoint: "that has ended", status: { conditions: [] } },
])("whether a command waits for a checkpoint $checkpoint", ({ spec, status, found }) => {
  const [reason, message, lastTransitionTime] = ["Running", "It is running.", "2027-01-01T00:00:00Z"];
  const conditions = [
    { type: "Reconciling", status: "True", reason, message, lastTransitionTime, observedGeneration: 1 },
  ];
  const object = {
    metadata: { name: "one" },
    spec: { swarm: "p1", ...spec },
    status: { chainId: "ab", conditions, ...status },
  } as unknown as StoredObject;
  expect(findUnderWay([object], "p1", "ab")).toBe(found);
});
