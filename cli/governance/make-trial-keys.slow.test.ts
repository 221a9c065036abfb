import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parseAllDocuments } from "yaml";
import { ed25519Signer } from "../../lib/keys/ed25519.ts";
import { checkValidatorSwarm } from "../../operator/api/validator-swarm.ts";
import { createHome } from "../testing/run-cli-process.ts";

const manifests = join(import.meta.dirname, "../../manifests");

test("adds public keys to a trial's manifest, preceded by their Secrets", async () => {
  using home = createHome();
  const { code, out } = await home.run(["key", "make-trial", join(manifests, "trial.yaml")]);
  expect(code).toBe(0);
  const [institutions, operator, swarm] = parseAllDocuments(out).map((document) => document.toJS());
  expect([institutions.metadata.name, operator.metadata.name]).toEqual(["trial-institutions", "trial-governance"]);
  expect(operator.stringData.key).toMatch(/^[0-9a-f]{64}$/);
  expect(swarm.spec.genesis.accounts.at(-1)).toEqual({ institution: "QSWDSESSXXX", currency: "USD" });
  const checked = checkValidatorSwarm(swarm);
  if (checked.kind === "invalid") throw new Error(JSON.stringify(checked.problems));
  const publicOf = (seed: string) => Buffer.from(ed25519Signer(Buffer.from(seed, "hex")).publicKey).toString("hex");
  for (const { bic, key } of checked.swarm.spec.genesis.institutions)
    expect(key).toBe(publicOf(institutions.stringData[`${bic}.hex`]));
  expect(checked.swarm.spec.genesis.delegate?.key).toBe(publicOf(institutions.stringData["delegate.hex"]));
});

test("the Secrets are for the namespace of the swarm, where its operator looks for them", async () => {
  using home = createHome();
  const trial = readFileSync(join(manifests, "trial.yaml"), "utf8");
  const input = trial.replace("metadata:", "metadata:\n  namespace: payments");
  const { out } = await home.run(["key", "make-trial", "-"], { input });
  const namespaces = parseAllDocuments(out).map((document) => document.getIn(["metadata", "namespace"]));
  expect(namespaces).toEqual(["payments", "payments", "payments"]);
});

test("an export in the swarm's file is passed on", async () => {
  using home = createHome();
  const input = ["extensions/export", "trial"].map((name) => readFileSync(join(manifests, `${name}.yaml`), "utf8"));
  const { out } = await home.run(["key", "make-trial", "-"], { input: input.join("---\n") });
  const kinds = parseAllDocuments(out).map((document) => document.get("kind"));
  expect(kinds).toEqual(["Secret", "Secret", "ValidatorSwarm", "SwarmExport"]);
});

test("keeps existing keys, and rejects a file that is not a swarm", async () => {
  using home = createHome();
  const { out } = await home.run(["key", "make-trial", join(manifests, "production/frankfurt.yaml")]);
  expect(parseAllDocuments(out).map((document) => document.get("kind"))).toEqual(["Secret", "ValidatorSwarm"]);
  expect((await home.run(["key", "make-trial", "-"], { input: "kind: Pod" })).code).toBe(2);
});
