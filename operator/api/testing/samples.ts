/** The sample manifests, for tests and benchmarks. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";

const manifests = join(import.meta.dirname, "../../../manifests");

/** Returns the YAML of a sample with several clusters: its terms, and each site's manifest by name. */
export function readSites(sample: "consortium" | "production", folder = manifests) {
  const read = (file: string) => readFileSync(join(folder, sample, file), "utf8");
  const files = readdirSync(join(folder, sample)).filter((file) => file !== "terms.yaml");
  return { terms: read("terms.yaml"), sites: new Map(files.map((file) => [file.replace(".yaml", ""), read(file)])) };
}

/** Returns the YAML of a sample. `production` is merged into one swarm, for tests that have one cluster. */
export function readSample(name: string, folder = manifests): string {
  if (name !== "production") return readFileSync(join(folder, `${name}.yaml`), "utf8");
  const { terms, sites } = readSites(name, folder);
  const { chainName, faultModel, surviveRegionLoss, consensus, governance, accounts } = parse(terms);
  // Seats go to the regions in turn, so those with two come first.
  const specs = ["virginia", "mumbai", "dublin", "stockholm", "frankfurt", "milan"].map(
    (site) => parse(sites.get(site)!).spec,
  );
  const base = parse(sites.get("frankfurt")!.replaceAll("settlement-frankfurt-", "settlement-"));
  const { site: _, exposure: __, ...shared } = base.spec;
  const replicas = specs.reduce((sum, spec) => sum + spec.replicas, 0);
  const institutions = [...shared.genesis.institutions, ...specs[0].genesis.institutions];
  const spec = {
    ...shared,
    ...{ replicas, faultModel, consensus },
    regions: specs.flatMap(({ regions }) => regions),
    placement: { surviveRegionLoss },
    autoscaling: { minSeats: replicas, maxSeats: 2 * replicas },
    genesis: { ...shared.genesis, institutions, governance, accounts },
  };
  return stringify({ ...base, metadata: { name: chainName }, spec }, { aliasDuplicateObjects: false });
}
