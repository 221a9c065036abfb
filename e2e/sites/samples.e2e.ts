/** `npm run e2e:samples`: the samples with a manifest per cluster run as separate sites, and every site pays and is paid. */
import { hash } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";
import { bundlePrograms } from "../../devnet/devnet.ts";
import { connectBank } from "../../devnet/sites/bank-client.ts";
import { foundChain } from "../../devnet/sites/consortium.ts";
import { type DevnetSite, startSite } from "../../devnet/sites/site.ts";
import { ed25519Signer } from "../../lib/keys/ed25519.ts";
import { withScaledTimeout } from "../../lib/testing/cpu-speed-clock.ts";
import { secrets } from "../../operator/kube/kinds.ts";
import { pathOf } from "../../operator/kube/object-types-and-accessors.ts";
import { delegateKey, institutionKeys } from "../../operator/objects/names.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { useLogDirectory } from "../../testkit/scenario.ts";
import { root } from "../../tools/image/bundle.ts";

const logs = useLogDirectory("samples-");
const read = (...path: string[]) => parse(readFileSync(join(root, "manifests", ...path), "utf8"));
/** Sites that name the same public key get the same replacement. */
const seedFor = (publicKey: string) => hash("sha256", publicKey);

/** Replaces keys, image and buckets; leaves out monitoring, checkpoints, node pools and all gateways but one. */
async function startSample(sample: string, file: string, portBase: number, programs: Record<string, string>) {
  const manifest = read(sample, file);
  const { image: _, monitoring: __, checkpoints: ___, ...spec } = manifest.spec;
  spec.gateway = { ...spec.gateway, replicas: 1, tls: undefined };
  spec.archive &&= { ...spec.archive, destination: { pvc: {} }, keys: undefined, zones: undefined };
  for (const placed of [...spec.regions, spec.gateway, spec.archive ?? {}]) placed.nodeSelector = undefined;
  const data: Record<string, string> = {};
  for (const holder of spec.genesis.institutions.concat(spec.genesis.delegate ?? [])) {
    const seed = seedFor(holder.key);
    data[`${holder.bic ?? delegateKey}.hex`] = btoa(seed);
    holder.key = toHex(ed25519Signer(Buffer.from(seed, "hex")).publicKey);
  }
  const directory = join(logs, sample, manifest.metadata.name);
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, "owner.hex"), seedFor(spec.site.owner));
  const site = await startSite({
    manifest: { ...manifest, spec },
    directory,
    portBase,
    programs,
    onProblem: console.log,
  });
  onTestFinished(site.close);
  const value = { apiVersion: "v1", kind: "Secret", metadata: { name: institutionKeys(site.name) }, data };
  const created = await site.api.request({
    ...{ method: "POST", path: pathOf(secrets, site.namespace), body: { type: "application/json", value } },
    ...{ signal: new AbortController().signal, deadlineMs: 60_000 },
  });
  expect(created).toMatchObject({ kind: "ok" });
  return site;
}

test.each([
  { sample: "consortium", banksPerSite: 1, directions: 12 },
  { sample: "production", banksPerSite: 2, directions: 40 },
])("manifests/$sample settles and delivers in $directions directions", async ({ sample, banksPerSite, directions }) => {
  const programs = await bundlePrograms(join(logs, "programs"));
  const sites: DevnetSite[] = [];
  for (const file of readdirSync(join(root, "manifests", sample)))
    if (file !== "terms.yaml") sites.push(await startSample(sample, file, 27_200 + 200 * sites.length, programs));
  const terms: { accounts: { institution: string; currency: string }[] } = read(sample, "terms.yaml");
  await foundChain(sites, terms);
  await Promise.all(sites.map((site) => site.ready()));

  const gateways = sites.flatMap((site) => Array.from({ length: banksPerSite }, (_, bank) => site.gateway(bank)));
  const banks = gateways.map((gateway) => {
    const { currency } = terms.accounts.find(({ institution }) => institution === gateway.bic)!;
    return { ...connectBank({ gateway: () => gateway }, currency), currency };
  });
  for (const { close } of banks) onTestFinished(close);
  const payments = banks.flatMap((from) =>
    banks
      .filter((to) => to.bic !== from.bic && to.currency === from.currency)
      .map(async (to) => {
        const uetr = await from.pay(to.bic);
        expect(await from.report(uetr)).toBe("ACSC");
        await to.delivery(uetr);
      }),
  );
  expect(await withScaledTimeout(60_000, () => "payments are open", Promise.all(payments))).toHaveLength(directions);
});
