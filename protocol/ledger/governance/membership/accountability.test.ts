import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { electLeader } from "../../../consensus/leader-election.ts";
import { digest, epoch, seatIndex, view } from "../../../consensus/types.ts";
import { demotedIn } from "../../state/membership/leader-reputation.ts";
import { powerIn, seatsOfSite } from "../../state/membership/site.ts";
import { foundConsortium, seatOf, validatorKeys } from "../../testing/consortium.ts";
import { foundOneCluster, rotation } from "../../testing/one-cluster.ts";
import { buildEvidence } from "./equivocation-evidence.ts";

type Consortium = ReturnType<typeof foundConsortium>;

function evidence({ chain }: Consortium, key: string) {
  const ballot = { kind: "notarize", epoch: epoch(0), view: view(1), signer: seatIndex(0) } as const;
  const vote = (byte: string) => ({ ...ballot, block: digest(byte.repeat(32)), signature: new Uint8Array(96) });
  return buildEvidence(chain.chainId, validatorKeys(key), vote("aa"), vote("bb"))!;
}

/** Returns the site's power that is neither slashed nor convicted. */
function freePower({ chain }: Consortium, site: string): number {
  const { set } = chain.ledger.state;
  return powerIn(seatsOfSite(set, site).filter(({ id }) => !set.offenders.includes(id)));
}

/** Reports the seat's turns as late until it is demoted. */
function demote({ chain, ledger }: Consortium, seat: number): void {
  for (let at = 2; !ledger.epochConfig.demoted; at++) {
    if (electLeader(ledger.epochConfig, view(at - 1)) !== seat) continue;
    const header = { parentView: view(at - 1), proposer: seatIndex(0), turnDelay: 500 };
    chain.execute([], {}, { view: at, header, closing: ledger.state.reputation.standings[0]?.demoted === true });
  }
}

const demoted = ({ ledger }: Consortium) => [...demotedIn(ledger.state.set)].sort();

/** Each: a split of 12 power, how many seats it drops, and whether it drops all. */
const moves = fc.array(fc.tuple(fc.constantFrom([12], [1, 11], [11, 1], [6, 6], [4, 4, 4]), fc.nat(1), fc.boolean()), {
  minLength: 1,
  maxLength: 4,
});

function move({ split }: Consortium, steps: readonly [readonly number[], number, boolean][]): void {
  let seats = [0];
  let next = 1;
  for (const [powers, dropped, isAllNew] of steps) {
    const staying = isAllNew ? [] : seats.slice(dropped);
    seats = powers.map((_, i) => staying[i] ?? next++);
    expect(split("d", ...Array.from({ length: next }, (_, n) => powers[seats.indexOf(n)] ?? 0))).toBe("");
  }
}

describe("one of several sites", () => {
  test("answers for a key's whole power, however it moves its weight before the evidence lands", async () => {
    const property = fc.property(moves, fc.constantFrom(4, 5), (steps, count) => {
      const sites = foundConsortium(Array(count).fill(12));
      move(sites, steps);
      sites.chain.reopen();
      expect(sites.run(evidence(sites, "d-0"), 13 * 1_440)).toBe("");
      expect([..."abcd"].map((site) => freePower(sites, site))).toEqual([12, 12, 12, 0]);
    });
    await fc.assert(property, { numRuns: 30, seed: 1 });
  });

  test("keeps its demotion on all of its power", async () => {
    const property = fc.property(moves, (steps) => {
      const sites = foundConsortium();
      demote(sites, 3);
      move(sites, steps);
      const own = seatsOfSite(sites.ledger.state.set, "d").map(({ id }) => id);
      expect(demoted(sites)).toEqual(own.sort());
    });
    await fc.assert(property, { numRuns: 15, seed: 1 });
  });

  test("does not escape within the block that carries the evidence", () => {
    const sites = foundConsortium();
    const renaming = sites.bySite("d", {
      kind: "set-seats",
      site: "d",
      members: [seatOf("d", 1, 12)],
      remove: ["d-0"],
    });
    sites.chain.execute([], { governance: [renaming, evidence(sites, "d-0")] }, { closing: true });
    expect(sites.ledger.state.set.offenders).toEqual(["d-1"]);
  });

  test("loses only what the key held, and only once", () => {
    const sites = foundConsortium(Array(5).fill(12));
    expect([sites.split("d", 8, 4), sites.split("d", 8, 0, 2, 2)]).toEqual(["", ""]);
    expect(sites.run(evidence(sites, "d-1"))).toBe("");
    expect(sites.ledger.isAdmissibleInBlock(evidence(sites, "d-1"))).toBe(false);
    expect(freePower(sites, "d")).toBe(8);
  });

  test("no longer answers for a removed seat's key once governance has revoked one of its seats", () => {
    const sites = foundConsortium();
    expect([sites.split("d", 11, 1), sites.split("d", 12)]).toEqual(["", ""]);
    expect(sites.ledger.isAdmissibleInBlock(evidence(sites, "d-1"))).toBe(true);
    expect(sites.govern(rotation("d-0", "d-0", "clean"))).toBe("");
    expect(sites.ledger.state.set.liabilities).toBeUndefined();
  });

  test("cannot push a misused key off the record, which is bounded for each site", () => {
    const sites = foundConsortium([16, 16, 16, 16]);
    const replaceAll = (round: number) => sites.split("d", ...Array(1 + 16 * round).fill(0), ...Array(16).fill(1));
    for (let round = 0; round < 16; round++) expect(replaceAll(round)).toBe("");
    expect(replaceAll(16)).toContain("d already answers for 256 former keys");
    expect(sites.split("a", 0, 16)).toBe("");
    expect(sites.run(evidence(sites, "d-0"))).toBe("");
    expect(freePower(sites, "d")).toBe(0);
    expect(sites.govern({ kind: "expel-site", site: "d" })).toBe("");
    expect(sites.ledger.state.set.liabilities).toMatchObject([{ site: "a" }]);
  });
});

describe("the only site", () => {
  test("has one seat convicted for one key", () => {
    const cluster = foundOneCluster(5);
    expect(cluster.split("a", 12, 12, 12, 12, 0, 6, 6)).toBe("");
    expect(cluster.run(evidence(cluster, "a-4"))).toBe("");
    expect(freePower(cluster, "a")).toBe(54);
  });

  test("keeps a conviction under another name, and ends it for good with new keys", () => {
    const cluster = foundOneCluster(4);
    expect(cluster.ask(rotation("a-3", "a-3", "second"))).toBe("");
    expect(cluster.run(evidence(cluster, "second"))).toBe("");
    const renamed = { ...seatOf("a", 4, 12), ...validatorKeys("second") };
    expect(cluster.ask({ kind: "set-seats", site: "a", members: [renamed], remove: ["a-3"] })).toBe("");
    expect(cluster.ledger.state.set.offenders).toEqual(["a-4"]);
    expect(cluster.split("a", 12, 12, 12, 0, 12)).toBe("");
    for (const key of ["a-3", "second"]) expect(cluster.ledger.isAdmissibleInBlock(evidence(cluster, key))).toBe(false);
    expect(freePower(cluster, "a")).toBe(48);
  });

  test("passes a demotion to the seat's successor, and not to the seats among which it spreads the weight", () => {
    const cluster = foundOneCluster(5);
    demote(cluster, 4);
    expect([cluster.split("a", 12, 12, 12, 12, 0, 12), demoted(cluster)]).toEqual(["", ["a-5"]]);
    expect([cluster.split("a", 15, 15, 15, 15), demoted(cluster)]).toEqual(["", []]);
  });
});

describe("the only site, where new keys need approval,", () => {
  function guarded(seats: number) {
    const cluster = foundOneCluster(seats);
    expect(cluster.govern({ kind: "change-site", site: "a", keyApproval: true })).toBe("");
    return cluster;
  }

  test.each([
    [4, "before"],
    [4, "after"],
    [7, "after"],
  ])("has none of %i seats framed by a thief who equivocates %s giving each back", (seats, when) => {
    const cluster = guarded(seats);
    const { ask, run } = cluster;
    for (const seat of ["a-1", "a-2", "a-3"]) {
      const thief = `thief ${seat}`;
      expect(ask({ ...rotation(seat, seat, thief), keepAs: "parked" })).toBe("");
      if (when === "before") expect(run(evidence(cluster, thief))).toBe("");
      expect(ask(rotation(seat, thief, seat))).toBe("");
      if (when === "after") run(evidence(cluster, thief));
    }
    expect(freePower(cluster, "a")).toBe(12 * seats);
  });

  test("has no seat framed by an exchange of names", () => {
    const cluster = guarded(4);
    const { ask, run } = cluster;
    expect([ask(rotation("a-0", "a-0", "first")), ask(rotation("a-0", "first", "second"))]).toEqual(["", ""]);
    const members = [
      { id: "a-0", ...validatorKeys("a-1") },
      { id: "a-1", ...validatorKeys("second") },
    ];
    expect(ask({ kind: "set-seats", site: "a", members })).toBe("");
    run(evidence(cluster, "first"));
    expect(freePower(cluster, "a")).toBe(48);
  });

  test("still answers for an approved key", () => {
    const cluster = guarded(4);
    expect([cluster.ask(rotation("a-0", "a-0", "next")), cluster.run(evidence(cluster, "a-0"))]).toEqual(["", ""]);
    expect(freePower(cluster, "a")).toBe(36);
  });
});
