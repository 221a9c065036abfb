import { describe, expect, test } from "vitest";
import { type CoverageChange, epoch, type RegionCertificate, zeroDigest } from "../../../consensus/types.ts";
import type { GenesisDocument } from "../../state/genesis.ts";
import { type ActionDocument, closesEpoch, type SiteRole } from "../../state/governance/action.ts";
import { diffSeats } from "../../state/governance/seat-changes.ts";
import { buildSiteTransaction } from "../../state/governance/transaction.ts";
import { minBeaconViews } from "../../state/membership/leader-election-beacon.ts";
import { acceptingCrypto, newReference, signAction, type TestChain, testChain } from "../../testing/chain.ts";
import { inSites } from "../../testing/sites.ts";
import { movedPower } from "./validator-set-changes.ts";

type Members = GenesisDocument["members"];

const hex = (n: number, bytes: number) => n.toString(16).padStart(2 * bytes, "0");
const fresh = (n: number, region = "eu-west"): Members[number] => ({
  id: `new-${n}`,
  power: 1,
  region,
  zones: [],
  blsKey: hex(500 + n, 48),
  peerKey: hex(500 + n, 32),
  proofOfPossession: hex(500 + n, 96),
});

const membersOf = ({ ledger }: TestChain): Members =>
  ledger.state.set.members.map((member, i) => ({
    ...member,
    zones: [...member.zones],
    proofOfPossession: ledger.state.set.possession[i] ?? "",
  }));

/** Executes the actions in one closing block. Returns the reasons in its receipts, "" for granted ones. */
function executeActions(chain: TestChain, ...actions: readonly ActionDocument[]): readonly string[] {
  const governance = actions.map((action, i) => signAction(chain, action, i));
  const closing = governance.some((transaction) => transaction.closesEpoch);
  return chain.execute([], { governance }, { closing }).governance.map(({ reason }) => reason);
}

interface SeatRef {
  readonly seat: string;
}
type ChangeLearners = Extract<ActionDocument, { kind: "change-learners" }>;
const learners = (change: Partial<ChangeLearners>): ChangeLearners => ({
  kind: "change-learners",
  admit: [],
  dismiss: [],
  ...change,
});
const addLearner = ({ seat }: SeatRef, n: number, learner = `next-${n}`) =>
  learners({ admit: [{ seat, learner, peerKey: hex(n, 32) }] });

const rotate = (chain: TestChain, n: number, more: { readonly key?: number } = {}) => {
  const seat = chain.ledger.state.set.members[n];
  if (!seat) throw new Error("no seat");
  const key = more.key ?? 700 + n;
  const names = { seat: seat.id, currentKey: seat.blsKey };
  const keys = { blsKey: hex(key, 48), peerKey: hex(key, 32), proofOfPossession: hex(key, 96) };
  return { kind: "rotate-seat", ...names, ...keys } as const;
};

describe("the power that moves", () => {
  test("is the larger of power gained and lost, counted by key", () => {
    const of = (...members: readonly (readonly [string, number])[]) =>
      members.map(([blsKey, power]) => ({ ...fresh(1), blsKey, power })) as never;
    expect(movedPower(of(["a", 3], ["b", 3]), of(["a", 3], ["b", 3]))).toBe(0);
    expect(movedPower(of(["a", 3], ["b", 3]), of(["a", 5], ["b", 3]))).toBe(2);
    expect(movedPower(of(["a", 3], ["b", 3]), of(["a", 3]))).toBe(3);
    expect(movedPower(of(["a", 3], ["b", 3]), of(["a", 2], ["c", 4]))).toBe(4);
  });

  test("is counted over all changes of a block: two that are allowed alone are not together", () => {
    const chain = testChain();
    const [first, second] = membersOf(chain);
    if (!first || !second) throw new Error("no members");
    const one: ActionDocument = { kind: "set-members", members: [fresh(1, first.region)], remove: [first.id] };
    const two: ActionDocument = { kind: "set-members", members: [fresh(2, second.region)], remove: [second.id] };
    const refused = "the change would move 2 voting power, more than the 1 that the chain can lose";
    expect(executeActions(chain, one, two)).toEqual(["", refused]);
    expect(executeActions(chain, two)).toEqual([""]);
    const third = testChain();
    expect(executeActions(third, rotate(third, 0), rotate(third, 1))).toEqual(["", refused]);
    expect(third.ledger.epochConfig.members.map(({ blsKey }) => blsKey)).toContain(hex(700, 48));
  });
});

describe("a set", () => {
  test("keeps every required region's power, known zones, and a quorum without any one member", () => {
    const chain = testChain();
    const members = membersOf(chain);
    const [first] = members;
    if (!first) throw new Error("no members");
    const setMembers = (next: Members) => executeActions(chain, { kind: "set-members", ...diffSeats(members, next) });
    expect(setMembers(members.slice(1))).toEqual([
      // Three members tolerate no fault, so F = 0.
      "the change would move 1 voting power, more than the 0 that the chain can lose",
    ]);
    expect(setMembers(members.with(0, fresh(1, "us-east")))).toEqual([
      "region eu-west would hold 0 power, settlement requires 1",
    ]);
    expect(setMembers([...members, { ...fresh(1), zones: ["US"] }])).toEqual(["the chain has no zone US"]);
    expect(setMembers(members.with(0, { ...first, power: 2 }))).toEqual([
      "a member would hold more voting power than the chain can lose: no member could be replaced any more",
    ]);
    expect(setMembers(members.with(0, { ...first, peerKey: hex(5, 32) }))).toEqual([
      `${first.id}: a key pair changes as a whole`,
    ]);
    expect(setMembers([...members, { ...fresh(1), peerKey: first.peerKey }])).toEqual([
      "two members share a name or a key",
    ]);
  });

  test("admits only keys whose possession is proven", () => {
    const chain = testChain({}, { crypto: { ...acceptingCrypto, provesPossession: () => false } });
    const members = [...membersOf(chain), fresh(1)];
    expect(executeActions(chain, { kind: "set-members", members })).toEqual([
      "new-1: the proof of possession is not the key's",
    ]);
    expect(executeActions(chain, rotate(chain, 0))).toEqual(["the proof of possession is not the key's"]);
  });
});

describe("a rotation", () => {
  test("names seat and key; an old one is refused", () => {
    const chain = testChain();
    const stale = rotate(chain, 0);
    expect(executeActions(chain, { ...stale, seat: "nobody" })).toEqual(["no seat nobody"]);
    expect(executeActions(chain, stale)).toEqual([""]);
    expect(executeActions(chain, stale)).toEqual([`${stale.seat} has another key now`]);
  });

  test("may go back to the recorded predecessor, and to no other key that was used", () => {
    const chain = testChain();
    const first = chain.ledger.state.set.members[0];
    const other = chain.ledger.state.set.members[1];
    if (!first || !other) throw new Error("no members");
    expect(executeActions(chain, { ...rotate(chain, 0), keepAs: "blue" })).toEqual([""]);
    const keys = (of: typeof first) => ({ blsKey: of.blsKey, peerKey: of.peerKey });
    expect(executeActions(chain, { ...rotate(chain, 0), ...keys(other) })).toEqual(["a key is never used again"]);
    expect(executeActions(chain, { ...rotate(chain, 0), ...keys(first), keepAs: "green" })).toEqual([""]);
    expect(chain.ledger.state.set.members[0]?.blsKey).toBe(first.blsKey);
    // The seat's recorded predecessor is now the key from which it was rolled back.
    expect(executeActions(chain, rotate(chain, 0))).toEqual([""]);
  });
});

test("a seat's owner cannot make the set grow without end: only the newest former keys are refused", () => {
  const chain = testChain();
  for (let key = 1_000; key < 1_400; key++) expect(executeActions(chain, rotate(chain, 0, { key }))).toEqual([""]);
  const { usedKeys } = chain.ledger.state.set;
  expect(usedKeys.length).toBeLessThan(420);
  for (const key of [1_399, 1_398, 1_300])
    expect(executeActions(chain, rotate(chain, 1, { key }))).toEqual(["a key is never used again"]);
  expect(executeActions(chain, rotate(chain, 1, { key: 1_000 }))).toEqual([""]);
});

const ownerOf = (n: number) => hex(0xa0 + n, 32);
const operator = hex(0xb0, 32);
/** A test signature is the key's last byte repeated. It is valid if that byte matches. */
const crypto = {
  ...acceptingCrypto,
  verifyEd25519: () => true,
  verifySignature: (key: Uint8Array, _: Uint8Array, signature: Uint8Array) => key.at(-1) === signature[0],
};
/** Three seats are those of the site "own", and the fourth is run by hand. */
const createOwnedChain = () => {
  const { members, governance } = testChain().genesis;
  return testChain(
    inSites(members, governance, (n) => (n < 3 ? { name: "own", owner: ownerOf(0), operator } : undefined)),
    { crypto },
  );
};
function executeAsSite(
  chain: TestChain,
  action: ActionDocument,
  role: SiteRole = "operator",
  by = operator,
): string | undefined {
  const sign = () => Buffer.alloc(64, Buffer.from(by, "hex").at(-1));
  const governance = [
    buildSiteTransaction(chain.chainId, chain.ledger.state.set.epoch, action, { site: "own", role, sign }),
  ];
  return chain.execute([], { governance }, { closing: true }).governance[0]?.reason;
}
const seatRef = ({ ledger }: TestChain, n: number) => ({
  seat: ledger.state.set.members[n]?.id ?? "",
});

describe("a seat", () => {
  const notOperator = "not a good signature of the operator of own";

  test("only its site's owner and operator rotate it", () => {
    const chain = createOwnedChain();
    expect(executeAsSite(chain, rotate(chain, 0), "owner", ownerOf(0))).toBe("");
    expect(executeAsSite(chain, rotate(chain, 1))).toBe("");
    expect(executeAsSite(chain, rotate(chain, 2), "owner", ownerOf(1))).toBe(
      "not a good signature of the owner of own",
    );
    expect(executeAsSite(chain, rotate(chain, 2), "operator", ownerOf(0))).toBe(notOperator);
    expect(executeAsSite(chain, rotate(chain, 3))).toBe("test-eu-north is not a seat of own");
  });

  test("the owner names and revokes the operator", () => {
    const chain = createOwnedChain();
    const revocation = { kind: "set-site-operator", site: "own" } as const;
    expect(executeAsSite(chain, revocation)).toBe("only a site's owner names its operator");
    expect(executeAsSite(chain, revocation, "owner", ownerOf(0))).toBe("");
    expect(executeAsSite(chain, rotate(chain, 0))).toBe(notOperator);
    expect(executeAsSite(chain, { ...revocation, operator }, "owner", ownerOf(0))).toBe("");
    expect(executeAsSite(chain, rotate(chain, 0))).toBe("");
  });
});

describe("a seat's learners", () => {
  test("it has at most two learners, and one that takes the seat is no longer a learner", () => {
    const chain = createOwnedChain();
    const add = (n: number) => executeAsSite(chain, addLearner(seatRef(chain, 0), n));
    const { seat } = seatRef(chain, 0);
    expect([add(700), add(701), add(702)]).toEqual(["", "", `${seat} would have more than 2 learners`]);
    expect(executeAsSite(chain, rotate(chain, 0))).toBe("");
    expect(chain.ledger.state.set.learners.map(({ id }) => id)).toEqual(["next-701"]);
    const remove = (n: number) => learners({ dismiss: [{ seat: seatRef(chain, n).seat, learner: "next-701" }] });
    expect(executeAsSite(chain, remove(1))).toContain("has no learner next-701");
    expect(executeAsSite(chain, remove(0))).toBe("");
    expect(executeAsSite(chain, addLearner(seatRef(chain, 0), 702, seat))).toBe(
      "two of the swarm share a name or a key",
    );
  });

  test("learner changes for several seats are atomic", () => {
    const chain = createOwnedChain();
    const [first, second, foreign] = [0, 1, 3].map((n) => seatRef(chain, n).seat);
    const admission = (seat = "", n: number) => ({ seat, learner: `next-${n}`, peerKey: hex(n, 32) });
    const ids = () => chain.ledger.state.set.learners.map(({ id }) => id);
    const both = () => learners({ admit: [admission(first, 700), admission(second, 701)] });
    const withForeign = learners({ admit: [admission(first, 700), admission(foreign, 701)] });
    expect(executeAsSite(chain, withForeign)).toBe(`${foreign} is not a seat of own`);
    const twice = learners({ admit: [admission(first, 700), admission(second, 700)] });
    expect(executeAsSite(chain, twice)).toBe("two of the swarm share a name or a key");
    expect(ids()).toEqual([]);
    expect(executeAsSite(chain, both())).toBe("");
    expect(ids()).toEqual(["next-700", "next-701"]);
    const swap = learners({
      admit: [admission(first, 702)],
      dismiss: [
        { seat: first ?? "", learner: "next-700" },
        { seat: second ?? "", learner: "next-701" },
      ],
    });
    expect(executeAsSite(chain, swap)).toBe("");
    expect(ids()).toEqual(["next-702"]);
  });

  test("the previous holder stays as a learner if the rotation says so", () => {
    const chain = createOwnedChain();
    const before = chain.ledger.state.set.members[0];
    const keep = (keepAs: string) => ({ ...rotate(chain, 0), keepAs });
    expect(executeAsSite(chain, keep(seatRef(chain, 1).seat))).toBe("two of the swarm share a name or a key");
    expect(executeAsSite(chain, keep("former"))).toBe("");
    expect(chain.ledger.state.set.learners).toEqual([
      { id: "former", peerKey: before?.peerKey, seat: seatRef(chain, 0).seat, site: "own" },
    ]);
    // After the way back the key is the seat's again and no longer a learner's.
    const keys = { blsKey: before?.blsKey ?? "", peerKey: before?.peerKey ?? "" };
    const back = { ...rotate(chain, 0), ...keys, proofOfPossession: hex(1, 96) };
    expect(executeAsSite(chain, back)).toBe("");
    expect(chain.ledger.state.set.learners).toEqual([]);
  });
});

describe("what governance may not do", () => {
  test("bring more money into a currency than its sum can hold exactly", () => {
    const chain = testChain();
    const max = Number.MAX_SAFE_INTEGER - 400_000_000;
    const fund = (institution: string, amount: number) =>
      ({ kind: "fund", institution, currency: "EUR", amount, reference: newReference() }) as const;
    expect(executeActions(chain, fund("QSWADEFFXXX", max))).toEqual([""]);
    expect(executeActions(chain, fund("QSWBUS33XXX", 1))).toEqual(["the money in this currency would not fit"]);
    expect(
      executeActions(chain, {
        kind: "withdraw",
        institution: "QSWADEFFXXX",
        currency: "EUR",
        amount: max,
        reference: newReference(),
      }),
    ).toEqual([""]);
    expect(executeActions(chain, fund("QSWBUS33XXX", 1))).toEqual([""]);
    const account = { institution: "QSWADEFFXXX", currency: "CHF", openingBalance: Number.MAX_SAFE_INTEGER };
    expect(executeActions(chain, { kind: "open-account", account })).toEqual([""]);
    expect(
      executeActions(chain, { kind: "open-account", account: { ...account, institution: "QSWBUS33XXX" } }),
    ).toEqual(["the money in this currency would not fit"]);
  });

  test("withdraw below the debit cap, or set a cap above what is owed", () => {
    const chain = testChain();
    const at = { institution: "QSWADEFFXXX", currency: "USD" };
    expect(executeActions(chain, { kind: "withdraw", ...at, amount: 100_050_001, reference: newReference() })).toEqual([
      "the balance would fall below its debit cap",
    ]);
    expect(executeActions(chain, { kind: "withdraw", ...at, amount: 100_050_000, reference: newReference() })).toEqual([
      "",
    ]);
    expect(executeActions(chain, { kind: "relimit", ...at, debitCap: 49_999 })).toEqual([
      "the balance is already below the new debit cap",
    ]);
    expect(executeActions(chain, { kind: "relimit", ...at, debitCap: 50_000, perPaymentLimit: 1 })).toEqual([""]);
    expect(chain.ledger.accounts.fields(1)).toMatchObject({ balance: -50_000, perPaymentLimit: 1 });
  });

  test("close an epoch from a block that does not say so", () => {
    const chain = testChain();
    const transaction = signAction(chain, { kind: "set-parameters", parameters: {} });
    expect(chain.execute([], { governance: [transaction] }).governance[0]?.reason).toBe(
      "only a block that closes its epoch may carry it",
    );
    expect(executeActions(chain, { kind: "set-parameters", parameters: { epochBlocks: 1 } })[0]).toMatch(
      /^parameters: epochBlocks/,
    );
    expect(executeActions(chain, { kind: "set-parameters", parameters: { epochBlocks: 50 } })).toEqual([""]);
    expect(chain.ledger.epochConfig.parameters.epochBlocks).toBe(50);
  });
});

describe("coverage", () => {
  const change = (kind: CoverageChange["kind"], region: string, modeSeq: number): CoverageChange => {
    const certificate: RegionCertificate = {
      kind: kind === "degrade-region" ? "suspect" : "sight",
      epoch: epoch(0),
      modeSeq,
      regions: zeroDigest,
      signers: [],
      signature: new Uint8Array(96),
    };
    return { kind, regions: region.split(" "), certificate };
  };

  test("changes only in the mode that its certificate names, and counts each change", () => {
    const chain = testChain();
    const mode = (...coverage: readonly CoverageChange[]) => chain.execute([], { coverage }).coverage;
    const start = chain.ledger.executed.root;
    expect(mode(change("degrade-region", "eu-west", 1))).toEqual({ modeSeq: 0, degraded: [] });
    expect(mode(change("restore-region", "eu-west", 0))).toEqual({ modeSeq: 0, degraded: [] });
    expect(mode(change("degrade-region", "mars", 0))).toEqual({ modeSeq: 0, degraded: [] });
    expect(mode(change("degrade-region", "us-east", 0), change("degrade-region", "eu-west", 1))).toEqual({
      modeSeq: 2,
      degraded: ["eu-west", "us-east"],
    });
    expect(mode(change("degrade-region", "us-east", 2)).modeSeq).toBe(2);
    expect(mode(change("restore-region", "eu-west", 2))).toEqual({ modeSeq: 3, degraded: ["us-east"] });
    expect(mode(change("degrade-region", "ap-south eu-west", 3)).degraded).toHaveLength(3);
    expect(mode(change("restore-region", "ap-south us-east", 4))).toEqual({ modeSeq: 5, degraded: ["eu-west"] });
    expect(chain.ledger.executed.root).not.toBe(start);
  });

  test("a region that is required no longer leaves the degraded ones, in a new mode", () => {
    const chain = testChain();
    chain.execute([], { coverage: [change("degrade-region", "us-east", 0)] });
    const requiredRegions = { "eu-west": 1, "ap-south": 1, "eu-north": 1 };
    expect(executeActions(chain, { kind: "set-members", members: membersOf(chain), requiredRegions })).toEqual([""]);
    expect(chain.ledger.executed.coverage).toEqual({ modeSeq: 2, degraded: [] });
  });
});

test("the beacon of a long epoch is made from the reveals of the epoch two before; too few hash it forward", () => {
  const members: Partial<GenesisDocument> = { parameters: { minReveals: 2 } };
  const run = (first: readonly number[]) => {
    const chain = testChain(members);
    for (const byte of first) chain.execute([], {}, { reveal: new Uint8Array(96).fill(byte) });
    const beacons = [chain.ledger.epochConfig.beacon];
    for (let i = 0; i < 3; i++) {
      chain.execute([], {}, { closing: true, view: minBeaconViews });
      beacons.push(chain.ledger.epochConfig.beacon);
    }
    return beacons;
  };
  const [none, one, two, other] = [run([]), run([1]), run([1, 2]), run([1, 3])];
  expect(one).toEqual(none);
  expect(two.slice(0, 2)).toEqual(none.slice(0, 2));
  expect(new Set([none[2], two[2], other[2]]).size).toBe(3);
  expect(new Set(two).size).toBe(4);
});

describe("learners", () => {
  const learner = (n: number) => ({ id: `learner-${n}`, peerKey: hex(900 + n, 32) });

  test("are named by governance from the next epoch on, each once, beside the members", () => {
    const chain = testChain({ learners: [learner(1)] });
    expect(chain.ledger.state.set.learners).toEqual([learner(1)]);
    expect(closesEpoch({ kind: "set-learners" })).toBe(true);
    expect(
      executeActions(chain, {
        kind: "set-learners",
        learners: [learner(2), learner(3)],
        remove: [{ id: "learner-1" }],
      }),
    ).toEqual([""]);
    expect(chain.ledger.state.set.learners).toEqual([learner(2), learner(3)]);
    const twice = [learner(2), { ...learner(4), peerKey: learner(2).peerKey }];
    const member = chain.ledger.state.set.members[0]?.peerKey ?? "";
    for (const learners of [twice, [{ ...learner(5), peerKey: member }]])
      expect(executeActions(chain, { kind: "set-learners", learners })).toEqual([
        "two of the swarm share a name or a key",
      ]);
  });

  test("are learners no more once their key is a member's", () => {
    const chain = testChain({ learners: [{ id: "next", peerKey: hex(700, 32) }, learner(1)] });
    expect(executeActions(chain, rotate(chain, 0))).toEqual([""]);
    expect(chain.ledger.state.set.learners).toEqual([learner(1)]);
  });
});
