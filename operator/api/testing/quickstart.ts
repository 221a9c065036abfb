/** The quickstart's manifest as a fixture. Each call returns a new copy. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { parseValidatorSwarm, type ValidatorSwarm } from "../validator-swarm.ts";

export const quickstartText = readFileSync(join(import.meta.dirname, "../../../manifests/quickstart.yaml"), "utf8");

const centralBank = "QSWZDEFFXXX";

/**
 * Returns the document, untyped, for tests to edit. It has only the four banks that pay each other, because tests count
 * them and add up their money. It lacks Frankfurt's people, who would take the place of the trial client.
 */
export function readQuickstartDocument() {
  const document = parse(quickstartText);
  const { genesis } = document.spec;
  genesis.institutions = genesis.institutions.filter(({ bic }: { bic: string }) => bic !== centralBank);
  genesis.accounts = genesis.accounts.filter(({ institution }: { institution: string }) => institution !== centralBank);
  for (const bank of genesis.institutions) {
    delete bank.access;
    delete bank.approveEntries;
  }
  return document;
}

/** Returns the swarm with its defaults. Throws if the manifest is invalid. */
export function readQuickstart(): ValidatorSwarm {
  const parsed = parseValidatorSwarm(JSON.stringify(readQuickstartDocument()));
  if (parsed.kind !== "ok") throw new Error(JSON.stringify(parsed.problems));
  return parsed.swarm;
}

/** A swarm's stored object without its spec, as the owner of other objects. */
export const storedSwarm = (name: string, namespace: string) => ({
  apiVersion: "validatorswarm.io/v1alpha1",
  kind: "ValidatorSwarm",
  metadata: { name, namespace, uid: "u", resourceVersion: "1" },
});
