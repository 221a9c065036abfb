/** The sample manifests are read like users' files, planned, and turned into a genesis document. */
import { randomBytes } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parseAllDocuments } from "yaml";
import { ed25519Signer } from "../../lib/keys/ed25519.ts";
import { parseValidatorSwarm, type ValidatorSwarmSpec } from "../../operator/api/validator-swarm.ts";
import { buildGenesisDocument } from "../../operator/genesis-document.ts";
import { delegateKey } from "../../operator/objects/names.ts";
import { desiredOf } from "../../operator/plan/api-conversion.ts";
import { solveLayout } from "../../operator/plan/placement.ts";
import { blsSigner } from "../../protocol/crypto/bls.ts";
import { readManifests } from "./read-manifest-files.ts";

const directory = join(import.meta.dirname, "../../manifests");
const files = readdirSync(directory).filter((name) => name.endsWith(".yaml"));
const scalers = "autoscaling.yaml";
const swarms = files.filter((name) => ![scalers, "network-policies.yaml", "webhooks.yaml"].includes(name));

const newKey = () => Buffer.from(ed25519Signer(randomBytes(32)).publicKey).toString("hex");

function read(name: string): { readonly name: string; readonly spec: ValidatorSwarmSpec } {
  const parsed = parseValidatorSwarm(readFileSync(join(directory, name), "utf8"));
  if (parsed.kind === "invalid") throw new Error(JSON.stringify(parsed.problems));
  return { name: parsed.swarm.metadata.name, spec: parsed.swarm.spec };
}

test.each(swarms)("%s is admitted, has a layout and starts a chain", (file) => {
  expect(readManifests([join(directory, file)], "bank").invalid).toEqual([]);
  const { name, spec } = read(file);
  const layout = solveLayout(desiredOf(name, spec), undefined);
  if (layout.kind !== "placed") throw new Error(JSON.stringify(layout));
  const own = layout.seats.map(({ id, power, region, zones }) => {
    const [bls, peer] = [blsSigner(randomBytes(32)), ed25519Signer(randomBytes(32)).publicKey];
    const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString("hex");
    return {
      ...{ id, power, region, zones, keys: { blsKey: hex(bls.publicKey), peerKey: hex(peer) } },
      proofOfPossession: hex(bls.provePossession(peer)),
    };
  });
  const others = spec.members.map(({ blsKey, peerKey, ...member }) => ({ ...member, keys: { blsKey, peerKey } }));
  const genesis = buildGenesisDocument({
    name,
    spec,
    members: [...own, ...others],
    managed: new Set(own.map(({ id }) => id)),
    operatorKey: newKey(),
    institutionKeys: new Map(
      [...spec.genesis.institutions.map(({ bic }) => bic), delegateKey].map((of) => [of, newKey()]),
    ),
    time: 1,
  });
  expect(genesis.kind === "invalid" ? genesis.reason : "").toBe("");
});

test.each(["production.yaml", "quickstart.yaml", "trial.yaml"])(
  "%s bundles single payments in every currency",
  (file) => {
    const { accounts, delegate } = read(file).spec.genesis;
    const bundled = new Set(delegate?.limits.map(({ currency }) => currency));
    expect(bundled).toEqual(new Set(accounts.map(({ currency }) => currency)));
  },
);

test("the production sample's delegate may sign all that an account may pay in a day", () => {
  const { accounts, delegate } = read("production.yaml").spec.genesis;
  for (const { currency, dayLimit } of accounts)
    expect(delegate?.limits).toContainEqual(expect.objectContaining({ currency, day: dayLimit }));
});

test("autoscalers stay within what their swarm allows", () => {
  const { name, spec } = read("production.yaml");
  const [gateways, seats] = parseAllDocuments(readFileSync(join(directory, scalers), "utf8")).map((each) =>
    each.toJS(),
  );
  expect(gateways.spec.scaleTargetRef).toEqual({ apiVersion: "apps/v1", kind: "StatefulSet", name: `${name}-gateway` });
  expect(seats.spec.scaleTargetRef).toMatchObject({ kind: "ValidatorSwarm", name });
  expect(spec.autoscaling).toMatchObject({ minSeats: seats.spec.minReplicas, maxSeats: seats.spec.maxReplicas });
});
