import { describe, expect, test } from "vitest";
import { digest, epoch, seatIndex, view } from "../../../consensus/types.ts";
import { parseGenesis } from "../../state/genesis.ts";
import { diffSeats } from "../../state/governance/seat-changes.ts";
import { cardOf, foundConsortium, keyOf, proofsOf, seatOf, validatorKeys } from "../../testing/consortium.ts";
import { buildEvidence } from "../membership/equivocation-evidence.ts";
import { resizeGovernance } from "./changes.ts";

const admit = (card = cardOf("e")) => ({ kind: "admit-site", card }) as const;
const expel = (site: string) => ({ kind: "expel-site", site }) as const;
const reweigh = (site: string, weight: number) => ({
  kind: "change-site" as const,
  site,
  regions: [{ name: site, weight }],
});

describe("a site's weight", () => {
  test("is split by the site alone, and neither raised nor lowered, not even by the founder", () => {
    const { split, run, bySite, chain } = foundConsortium();
    expect(split("a", 12, 11)).toBe("a would hold 23 power in a, and is granted 12");
    expect(split("a", 11)).toBe("a would hold 11 power in a, and is granted 12");
    expect(run(bySite("a", { kind: "set-members", members: chain.genesis.members }))).toContain("governance set's");
    expect(split("a", 4, 4, 4)).toBe("");
  });

  test("cannot hide in genesis", () => {
    const genesis = structuredClone(foundConsortium().chain.genesis);
    genesis.governance.sites![0]!.regions[0]!.weight = 74;
    expect(parseGenesis(genesis)).toMatchObject({
      reasons: [expect.stringContaining("weight 74 in a, but its seats hold 12")],
    });
  });

  test.each([
    ["requiredOnceSeated", { requiredOnceSeated: { a: 12 } }],
    [
      "no seat in x",
      {
        regions: [
          { name: "a", weight: 12 },
          { name: "x", weight: 0, zones: ["Z"] },
        ],
      },
    ],
    ["__proto__", { profile: { subjects: ["__proto__"] } }],
    ["is reserved", { regions: [{ name: "constructor", weight: 12 }] }],
  ])(
    "comes with nothing in genesis that founders are not shown, or that breaks the chain later: %s",
    (reason, fields) => {
      const genesis = structuredClone(foundConsortium().chain.genesis);
      Object.assign(genesis.governance.sites![0]!, fields);
      expect(parseGenesis(genesis)).toMatchObject({
        reasons: expect.arrayContaining([expect.stringContaining(reason)]),
      });
    },
  );

  test("follows governance, in that direction only", () => {
    const { split, govern, chain } = foundConsortium();
    expect([govern(reweigh("a", 8)), split("a", 10)]).toEqual(["", ""]);
    expect(split("a", 11)).toContain("is granted 8");
    expect(govern({ kind: "set-members", members: [seatOf("a", 0, 6), ...chain.genesis.members.slice(1)] })).toBe("");
    expect(split("a", 8)).toContain("is granted 6");
  });

  test("is split into no more seats than are granted", () => {
    const { split, govern } = foundConsortium([17, 17, 17, 17]);
    const ones = Array(17).fill(1);
    expect(split("a", ...ones)).toBe("a may have 16 seats; more need the governance set");
    expect([govern({ kind: "change-site", site: "a", maxSeats: 17 }), split("a", ...ones)]).toEqual(["", ""]);
  });

  function convictFirstSeat({ chain, run }: ReturnType<typeof foundConsortium>): void {
    const vote = (byte: string) => ({
      kind: "notarize" as const,
      epoch: epoch(0),
      view: view(1),
      block: digest(byte.repeat(64)),
      signer: seatIndex(0),
      signature: new Uint8Array(96),
    });
    expect(run(buildEvidence(chain.chainId, validatorKeys("a-0"), vote("a"), vote("b"))!)).toBe("");
  }

  test("that was slashed returns only by governance, and blocks no other site meanwhile", () => {
    const banks = foundConsortium([12, 12, 12, 12, 12]);
    const { split, govern, powerOf } = banks;
    convictFirstSeat(banks);
    expect([powerOf("a"), split("b", 6, 6)]).toEqual([0, ""]);
    expect(split("a", 0, 12)).toContain("is granted 0");
    expect([govern(reweigh("a", 12)), split("a", 0, 12)]).toEqual(["", ""]);
  });

  test("cannot flee from a convicted seat", () => {
    const banks = foundConsortium();
    convictFirstSeat(banks);
    expect(banks.split("a", 1, 11)).toContain("a-0 is convicted");
    for (const change of [validatorKeys("new"), { id: "a-1" }]) {
      const changes = diffSeats([seatOf("a", 0, 12)], [{ ...seatOf("a", 0, 12), ...change }]);
      expect(banks.run(banks.bySite("a", { kind: "set-seats", site: "a", ...changes }))).toContain(
        "only by rotate-seat",
      );
    }
  });
});

test("a site ends eight epochs at once, then one in 10 s, and voids no other site's change of seats", () => {
  const { run, bySite, ledger, chain } = foundConsortium();
  const waiting = bySite("a", { kind: "set-seats", site: "a", members: [seatOf("a", 0, 6), seatOf("a", 1, 6)] });
  const change = (n: number) =>
    bySite("d", { kind: "set-site-profile", site: "d", profile: { subjects: [`CN=${n}`] } });
  for (let n = 0; n < 8; n++) expect(run(change(n), 0)).toBe("");
  expect(ledger.admissionStatus(change(8))).toMatchObject({ kind: "early", notBefore: chain.genesis.time + 10_000 });
  expect(run(waiting, 0)).toBe("");
});

test("a site's profile and learners are bounded", () => {
  const { run, bySite } = foundConsortium();
  const endpoint = { seat: "d-0", p2p: [`/dns/${"x".repeat(150)}/tcp/1`], rpc: `https://${"x".repeat(150)}:1` };
  const publish = (count: number) =>
    run(bySite("d", { kind: "set-site-profile", site: "d", profile: { endpoints: Array(count).fill(endpoint) } }));
  expect([publish(80), publish(100)]).toEqual(["", "governance: not a canonical action"]);
  const learners = Array.from({ length: 33 }, (_, n) => ({ seat: `d-${n}`, learner: "next", peerKey: keyOf(`${n}`) }));
  expect(run(bySite("d", { kind: "change-learners", admit: learners, dismiss: [] }))).toBe("d may have 32 learners");
});

describe("admission", () => {
  test("one proposal gives a fifth bank its site, account and say; its region is required once it has its weight", () => {
    const { run, byGovernance, split, ledger } = foundConsortium();
    const admission = byGovernance({
      ...admit(),
      accounts: [{ institution: "QSWECATTXXX", currency: "EUR", openingBalance: 5 }],
    });
    expect([ledger.admissionStatus(admission).kind, ledger.accounts.count]).toEqual(["waits", 8]);
    expect(run(admission)).toBe("");
    expect(ledger.accounts.fields(8)).toMatchObject({ institution: 4, balance: 5 });
    expect(ledger.state.governance).toMatchObject({ threshold: 4, keys: [..."abcde"].map(keyOf) });
    expect(ledger.state.set.learners).toMatchObject([{ seat: "e-0", site: "e" }]);
    expect([split("b", 6, 6), ledger.state.set.learners.length]).toEqual(["", 1]);
    expect([split("e", 5), ledger.state.set.requiredRegions["e"]]).toEqual(["", undefined]);
    expect([split("e", 12), ledger.state.set.requiredRegions["e"]]).toEqual(["", 1]);
  });

  test.each([
    ["was altered", { ...cardOf("e", [seatOf("e", 0, 13)]), signature: cardOf("e").signature }],
    ["has expired", cardOf("e", undefined, { expiresAt: 1 })],
    ["is for the chain other", cardOf("e", undefined, { chainName: "other" })],
    ["has another site's seat", cardOf("e", [seatOf("a", 1, 12)])],
    ["but its seats hold 1", cardOf("e", undefined, { seats: [seatOf("e", 0, 1)] })],
    ["already a site d", cardOf("d")],
    ["names could collide", cardOf("a-x")],
  ])("a card is refused, and changes nothing: %s", (reason, card) => {
    const { govern, ledger } = foundConsortium();
    expect(govern(admit(card))).toContain(reason);
    expect(ledger.state.institutions).toHaveLength(4);
  });

  test("a card is not replayed after an expulsion, and claims no other owner's institution", () => {
    const { govern } = foundConsortium();
    expect(govern(admit())).toBe("");
    expect(govern(admit(cardOf("f")))).toContain("QSWECATTXXX cannot belong to both e and f");
    for (const site of ["e", "d"]) {
      expect(govern(expel(site))).toBe("");
      expect(govern(admit(cardOf(site)))).toContain("was used before");
    }
    expect(govern(admit(cardOf("d", [seatOf("d", 1, 12)])))).toBe("");
  });

  test("of a second site ends the first one's special rights, and leaves it its institutions", () => {
    const { govern, split, ledger } = foundConsortium([12]);
    expect([split("a", 12, 3), govern(admit())]).toEqual(["", ""]);
    expect(split("a", 12, 4)).toContain("is granted 15");
    expect(ledger.state.governance.sites?.map(({ institutions }) => institutions.length)).toEqual([4, 1]);
  });
});

describe("expulsion", () => {
  test.each([12, 1])("removes one of four in one step, and the three can admit a fourth: power %i", (power) => {
    const { govern, split, ledger } = foundConsortium(Array(4).fill(power));
    expect(govern(expel("d"))).toBe("");
    expect(ledger.epochConfig.members.map(({ id }) => id)).toEqual(["a-0", "b-0", "c-0"]);
    expect(ledger.state.set.requiredRegions).toEqual({ a: 1, b: 1, c: 1 });
    expect(ledger.state.governance).toMatchObject({ threshold: 2, keys: [..."abc"].map(keyOf) });
    expect(split("d", power)).toBe("no site d");
    expect([govern(admit(cardOf("e", [seatOf("e", 0, power)]))), split("e", power)]).toEqual(["", ""]);
  });

  test("is refused if readers of proofs could not follow it", () => {
    expect(foundConsortium([4, 4, 20]).govern(expel("c"))).toContain("lower the weight of c first");
  });

  test("the default threshold is at least two thirds, and gives no key of three or more a veto", () => {
    let governors = { keys: ["0"] as readonly string[], threshold: 1 };
    for (const count of [2, 3, 4, 5, 6, 7, 6, 5, 4, 3, 2, 1]) {
      governors = resizeGovernance(governors, Array(count).fill(""));
      expect(3 * governors.threshold).toBeGreaterThanOrEqual(2 * count);
      expect(governors.threshold).toBeLessThanOrEqual(count < 3 ? count : count - 1);
    }
  });
});

test("a replaced owner loses its place in the governance set", () => {
  const { govern, ledger, chain } = foundConsortium();
  expect(govern({ kind: "change-site", site: "d", owner: keyOf("g"), proofs: proofsOf(chain.chainId, "g") })).toBe("");
  expect(ledger.state.governance.keys).toEqual([..."abcg"].map(keyOf));
});

test("version 9 is refused, and an approved version waits until the sites know it", () => {
  const { govern, run, bySite, chain, ledger } = foundConsortium();
  const activate = (version: number, ...leaveBehind: string[]) =>
    govern({ kind: "activate-protocol", version, leaveBehind });
  expect([activate(9), activate(2)]).toEqual(["version 1 is in force, and 2 the next", ""]);
  for (const seat of [1, 2, 3]) chain.execute([], {}, { header: { proposer: seatIndex(seat), protocol: 2 } });
  for (const site of "bcd") run(bySite(site, { kind: "set-site-profile", site, profile: { protocolVersion: 2 } }));
  expect(ledger.unknownRules).toBeUndefined();
  expect([activate(2, "a", "b"), activate(2, "a")]).toEqual([
    "it would leave 24 voting power behind, more than the 15 that the chain can lose",
    "",
  ]);
  expect(ledger.unknownRules).toEqual({ version: 2, height: ledger.executed.height + 64 });
});
