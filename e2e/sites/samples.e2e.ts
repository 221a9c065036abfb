/** The samples with a manifest per cluster run as separate sites, and every site pays and is paid. */

import { hash } from "node:crypto";
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { ed25519Signer } from "../../lib/keys/ed25519.ts";
import { delegateKey, institutionKeys } from "../../operator/objects/names.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { payEachOther } from "../../testkit/bank/all-directions.ts";
import type { Bank } from "../../testkit/bank/bank.ts";
import { scenario } from "../../testkit/scenario.ts";
import { foundConsortium, type Site, useSites } from "../../testkit/sites.ts";
import { accessFor } from "../../testkit/swarm/bank-access.ts";
import { publicKeyOf } from "../../testkit/swarm/governance.ts";
import { proveKeyFile } from "../../testkit/swarm/governor-keys.ts";
import { readManifest } from "../../testkit/swarm/manifests.ts";
import { root } from "../../tools/image/bundle.ts";

const { directory, launch } = useSites();
/** Sites that name the same public key get the same replacement. */
const seedFor = (publicKey: string) => hash("sha256", publicKey);

/** Replaces keys, access, image and buckets; leaves out monitoring, checkpoints, node pools and all gateways but one. */
async function launchSample(name: string): Promise<Site> {
  const manifest = readManifest(name);
  const { spec } = manifest;
  spec.archive &&= {
    ...spec.archive,
    destination: { pvc: {} },
    keyStore: undefined,
    second: undefined,
    zones: undefined,
  };
  for (const placed of [...spec.regions, spec.gateway?.podTemplate ?? {}, spec.archive?.podTemplate ?? {}])
    placed.nodeSelector = undefined;
  const keyFiles: Record<string, string> = {};
  for (const holder of spec.genesis.institutions.concat(spec.genesis.delegate ?? [])) {
    const seed = seedFor(holder.key);
    keyFiles[`${holder.bic ?? delegateKey}.hex`] = seed;
    holder.key = toHex(ed25519Signer(Buffer.from(seed, "hex")).publicKey);
  }
  for (const bank of spec.genesis.institutions) bank.access = accessFor(`CN=${bank.bic}`);
  mkdirSync(join(directory, name), { recursive: true });
  writeFileSync(join(directory, name, "owner.hex"), seedFor(spec.site.owner));
  const local = {
    image: null,
    monitoring: null,
    objectStores: null,
    checkpoints: null,
    gateway: { replicas: 1, tls: null },
  };
  const site = await launch(manifest, local, { folder: name });
  onTestFinished(site.close);
  await site.objects.createSecret(institutionKeys(site.name), keyFiles);
  return site;
}

/** Replaces the governors' placeholders by keys with proofs. */
function readTerms(sample: string): { accounts: { institution: string; currency: string }[] } {
  const terms = readManifest(`${sample}/terms`);
  const seeds: string[] | undefined = terms.governance.keys?.map(seedFor);
  terms.governance.keys = seeds?.map(publicKeyOf);
  terms.governance.proofs = seeds?.map((seed) => proveKeyFile(seed, terms.chainName));
  return terms;
}

for (const [sample, directions] of Object.entries({ consortium: 12, production: 40 }))
  scenario(`manifests/${sample} settles and delivers in ${directions} directions`, async () => {
    const sites: Site[] = [];
    for (const file of readdirSync(join(root, "manifests", sample)))
      if (file !== "terms.yaml") sites.push(await launchSample(`${sample}/${file.replace(".yaml", "")}`));
    const terms = readTerms(sample);
    await foundConsortium(sites, terms);

    const banks = sites.flatMap(({ view, bank }) => view.swarm.spec.genesis.institutions.map(({ bic }) => bank(bic)));
    const currencyOf = ({ bic }: Bank) => terms.accounts.find(({ institution }) => institution === bic)!.currency;
    let paid = 0;
    for (const [currency, holders] of Map.groupBy(banks, currencyOf))
      paid += (await payEachOther(holders, currency, 60_000)).length;
    expect(paid).toBe(directions);
  });
