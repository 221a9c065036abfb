import { hash } from "node:crypto";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { ed25519Signer } from "../lib/keys/ed25519.ts";
import { blsSigner } from "../protocol/crypto/bls.ts";
import { parseGenesis } from "../protocol/ledger/state/genesis.ts";
import { provePeerKey } from "../protocol/ledger/state/membership/peer-proof.ts";
import { minorUnits } from "./api/spec/amounts.ts";
import { spec as specSchema } from "./api/spec/spec.ts";
import type { Edits } from "./api/testing/invalid-spec-types.ts";
import { withEdits } from "./api/testing/invalid-specs.ts";
import { readQuickstart } from "./api/testing/quickstart.ts";
import { variationsOf } from "./api/testing/single-field-variations.ts";
import { checkValidatorSwarm } from "./api/validator-swarm.ts";
import { diffGenesis } from "./genesis-document.ts";
import type { MemberChange } from "./plan/governance-transaction-types.ts";
import { foundAlone } from "./sites/found.ts";

type GenesisInput = Parameters<typeof foundAlone>[0];

const { spec } = readQuickstart();
const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString("hex");
const ed25519 = (seed: number) => seed.toString(16).padStart(2, "0").repeat(32);

function member(region: string, zones: readonly string[], seed: number): MemberChange {
  const signer = blsSigner(new Uint8Array(32).fill(seed));
  const peer = ed25519Signer(new Uint8Array(32).fill(seed));
  const peerKey = peer.publicKey;
  const peerProof = provePeerKey(peer, { chainName: "quickstart", site: "quickstart", seat: `quickstart-${region}-0` });
  return {
    id: `quickstart-${region}-0`,
    power: 12,
    region,
    zones,
    keys: { blsKey: hex(signer.publicKey), peerKey: hex(peerKey) },
    proofOfPossession: hex(signer.provePossession(peerKey)),
    peerProof,
  };
}

const members = spec.regions.map(({ name, zones }, i) => member(name, zones, i + 1));
const input: GenesisInput = {
  name: "quickstart",
  spec,
  members,
  operatorKey: ed25519(0xaa),
  institutionKeys: new Map([
    ...spec.genesis.institutions.map(({ bic }, i) => [bic, ed25519(i + 1)] as const),
    ["delegate", ed25519(0xdd)],
  ]),
  time: 1_700_000_000_000,
};

function genesisOf(given: GenesisInput) {
  const made = foundAlone(given);
  if (made.kind === "invalid") throw new Error(made.reason);
  const read = parseGenesis(JSON.parse(Buffer.from(made.bytes).toString("utf8")));
  if (read.kind !== "ok") throw new Error(read.reasons.join());
  expect(read.chainId).toBe(made.chainId);
  return read.genesis;
}

test("the sha256 of the published document is the chain id", () => {
  const made = foundAlone(input);
  if (made.kind === "invalid") throw new Error(made.reason);
  expect(hash("sha256", made.bytes)).toBe(made.chainId);
});

test("matches the spec, with the keys generated on the volumes", () => {
  const genesis = genesisOf(input);
  expect(genesis.members.map(({ id, power, zones }) => [id, power, zones])).toEqual([
    ["quickstart-eu-west-0", 12, ["EU"]],
    ["quickstart-us-east-0", 12, []],
    ["quickstart-ap-south-0", 12, []],
    ["quickstart-eu-north-0", 12, ["EU"]],
  ]);
  const [account] = genesis.accounts;
  expect(account).toMatchObject({ institution: "QSWADEFFXXX", currency: "EUR", openingBalance: 25_000_000_000 });
  expect(genesis.parameters.checkpointInterval).toBe(200);
  expect(genesis.institutions.map(({ key }) => key)).toEqual([1, 2, 3, 4].map(ed25519));
  const limits = ["EUR", "USD"].map((currency) => {
    return { currency, perPaymentLimit: 10_000_000, perDayLimit: 1_000_000_000 };
  });
  for (const { delegate } of genesis.institutions)
    expect(delegate).toEqual({ key: ed25519(0xdd), limits, decides: true });
});

test("a single cluster is a chain with one site", () => {
  const { governance, members } = genesisOf(input);
  expect(governance).toMatchObject({ keys: [], sites: [{ name: input.name, operator: input.operatorKey }] });
  expect(members.every(({ site }) => site === input.name)).toBe(true);
});

test("a chain begins with the protocol version of its spec", () => {
  expect(genesisOf(input).protocolVersion).toBe(1);
  expect(genesisOf({ ...input, spec: { ...spec, protocolVersion: 2 } }).protocolVersion).toBe(2);
});

test("of a retained chain is compared with a later spec", () => {
  const made = foundAlone(input);
  if (made.kind === "invalid") throw new Error(made.reason);
  const { genesis } = spec;
  const differing = (change: Partial<typeof genesis>, rest: Partial<typeof spec> = {}) =>
    diffGenesis(made.bytes, { ...spec, ...rest, genesis: { ...genesis, ...change } });
  expect(differing({})).toEqual([]);
  const [account, ...accounts] = genesis.accounts;
  const [institution, ...institutions] = genesis.institutions;
  if (!account || !institution) throw new Error("the quickstart has no accounts");
  expect(differing({ accounts: [{ ...account, balance: "250000000" }, ...accounts] })).toEqual([]);
  expect(differing({ accounts: [{ ...account, balance: "7777.00" }, ...accounts] })).toEqual([
    "account QSWADEFFXXX EUR",
  ]);
  expect(differing({ accounts })).toEqual(["account QSWADEFFXXX EUR"]);
  expect(differing({ institutions: [{ ...institution, bic: "QSWXDEFFXXX" }, ...institutions] })).toEqual([
    "institution QSWXDEFFXXX",
    "institution QSWADEFFXXX",
  ]);
  const governance = { threshold: 2, keys: [ed25519(1), ed25519(2)] };
  expect(differing({ governance, expiryWindowSeconds: 60, duplicateWindowDays: 7 }, { faultModel: "Crash" })).toEqual([
    "faultModel",
    "governance",
    "expiryWindowSeconds",
    "duplicateWindowDays",
  ]);
});

test("a spec differs from the genesis exactly when another genesis would be made of it", () => {
  const key = ed25519(1);
  const access = { principals: [{ name: "a", roles: ["pay" as const], subjects: ["CN=a"] }] };
  const genesis = {
    ...spec.genesis,
    institutions: [
      { bic: "QSWADEFFXXX", name: "", key, access, reachableParties: ["KLNBDE33XXX", "KLNBDE34XXX"] },
      { bic: "QSWBUS33XXX", name: "", reachableParties: [] },
    ],
    accounts: [
      {
        institution: "QSWADEFFXXX",
        currency: "EUR",
        balance: "1",
        debitCap: "2",
        perPaymentLimit: "3",
        perDayLimit: "4",
      },
    ],
    delegate: {
      key,
      limits: [
        { currency: "EUR", payment: "1", day: "2" },
        { currency: "USD", payment: "1" },
      ],
    },
    governance: { threshold: 1, keys: [ed25519(0xb1), ed25519(0xb2)] },
  };
  // What the spec leaves out is as it was.
  const institutionKeys = new Map(["QSWADEFFXXX", "QSWBUS33XXX", "delegate"].map((name) => [name, key]));
  const consensus = { ...spec.consensus, coverage: {} };
  const one = { ...input, members: members.slice(0, 1), institutionKeys };
  const specOf = (edits: Edits) => {
    const read = specSchema.safeParse(Object(withEdits({ spec: { ...spec, consensus, genesis } }, edits)).spec);
    return read.success ? read.data : undefined;
  };
  const made = foundAlone({ ...one, spec: specOf({})! });
  if (made.kind === "invalid") throw new Error(made.reason);
  const changed = new Set<string>();
  for (const { path, values } of variationsOf(genesis, "spec.genesis"))
    for (const value of values) {
      const other = specOf({ [path]: value });
      const next = other && foundAlone({ ...one, spec: other });
      if (next?.kind !== "ok") continue;
      const isOther = next.chainId !== made.chainId;
      expect(diffGenesis(made.bytes, other!).length > 0, `${path}: ${JSON.stringify(value)}`).toBe(isOther);
      if (isOther) changed.add(path.replace("spec.genesis.", ""));
    }
  expect(changed.size).toBeGreaterThan(20);
});

test("refuses a validator that does not prove that it holds its key", () => {
  const [first, second] = members;
  const stolen = { ...first!, proofOfPossession: second!.proofOfPossession };
  expect(foundAlone({ ...input, members: [stolen, ...members.slice(1)] })).toEqual({
    kind: "invalid",
    reason: "quickstart-eu-west-0 does not prove that it holds its key.",
  });
});

test.each([
  ["250000000.00", 2, "25000000000"],
  ["12.5", 2, "1250"],
  ["0", 2, "0"],
  ["0.05", 2, "5"],
  ["7", 0, "7"],
  ["7.000", 0, "7"],
  ["1.234", 3, "1234"],
  ["1.234", 2, undefined],
])("%s with %i decimals is %s minor units", (amount, digits, minor) => {
  expect(minorUnits(amount, digits)).toBe(minor);
});

test("can be made of whatever genesis the API admits", async () => {
  const bics = spec.genesis.institutions.map(({ bic }) => bic);
  const amount = fc.oneof(
    fc.constantFrom("0", "1.5", "1.500", "1.005", "007.00"),
    fc.stringMatching(/^[0-9]{12,15}(\.[0-9]{1,3})?$/),
  );
  const account = fc.record(
    {
      institution: fc.constantFrom(...bics, "NOSUDEFFXXX"),
      currency: fc.constantFrom("EUR", "JPY", "KWD", "IDR", "XXX"),
      balance: amount,
      debitCap: amount,
      perPaymentLimit: amount,
      perDayLimit: amount,
    },
    { requiredKeys: ["institution", "currency"] },
  );
  const keys = fc.uniqueArray(fc.constantFrom(0xaa, 0xb1, 0xb2, 0xb3).map(ed25519), { maxLength: 4 });
  const governance = fc.record({ threshold: fc.integer({ min: 1, max: 4 }), keys });
  const seen = { admitted: 0, refused: 0 };
  const [seat] = members;
  await fc.assert(
    fc.property(fc.array(account, { maxLength: 3 }), governance, (accounts, governance) => {
      const genesis = { ...spec.genesis, accounts, governance };
      const consensus = { ...spec.consensus, coverage: {} };
      const checked = checkValidatorSwarm({ ...readQuickstart(), spec: { ...spec, consensus, genesis } });
      seen[checked.kind === "ok" ? "admitted" : "refused"]++;
      if (checked.kind !== "ok") return;
      const built = foundAlone({ ...input, members: seat ? [seat] : [], spec: checked.swarm.spec });
      expect(built).toMatchObject({ kind: "ok" });
    }),
    { numRuns: 300 },
  );
  expect(Math.min(seen.admitted, seen.refused)).toBeGreaterThan(20);
});

test("an institution begins with the access in the spec, or else with a trial's client", () => {
  const [first, ...others] = spec.genesis.institutions;
  if (!first) throw new Error("the quickstart has no institution");
  const access = { principals: [{ name: "payments", roles: ["pay" as const], keys: ["ab".repeat(32)] }] };
  const institutions = [{ ...first, access }, ...others];
  const registered = (given: Partial<GenesisInput>) =>
    genesisOf({ ...input, spec: { ...spec, genesis: { ...spec.genesis, institutions } }, ...given }).institutions.map(
      (each) => each.access,
    );
  const trialClient = "cd".repeat(32);
  const trial = { principals: [{ name: "trial", roles: ["read", "pay"], keys: [trialClient] }] };
  expect(registered({ trialClient })).toEqual([access, trial, trial, trial]);
  expect(registered({})).toEqual([access, undefined, undefined, undefined]);
});
