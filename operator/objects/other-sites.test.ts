import { expect, test } from "vitest";
import { gatewayProgram } from "../../gateway/runtime/config.ts";
import { parseConfig } from "../../lib/service/config.ts";
import { siteProfileSchema, siteSchema } from "../../protocol/ledger/state/membership/site.ts";
import { fullSpec } from "../api/testing/full-swarm.ts";
import { readQuickstart, storedSwarm } from "../api/testing/quickstart.ts";
import { siteSubjects } from "../certificates/site-identity.ts";
import { clusterPlatform } from "../cluster/platform.ts";
import { textAt } from "../kube/object-types-and-accessors.ts";
import { gatewayObjects } from "./gateway.ts";
import { configObject } from "./validator-config.ts";

const { spec } = readQuickstart();
const swarm = storedSwarm("own", "bank");
const platform = clusterPlatform("image", "operators");
const bics = spec.genesis.institutions.map(({ bic }) => bic);
const identity = { name: "own-0-g1", seat: "own-0", generation: 1 };

/** `hosts`: the other sites, each with its address or none. */
function build(hosts: Readonly<Record<string, string>>, institutions = bics) {
  const sites = Object.entries({ own: "own.example", ...hosts }).map(([name, host]) => {
    const endpoints = host ? [{ seat: `${name}-0`, p2p: [`/dns/${host}/tcp/1`], rpc: `https://${host}:2` }] : [];
    return siteSchema.parse({
      name,
      institutions,
      regions: [{ name, weight: 12 }],
      profile: { endpoints, subjects: siteSubjects(name, "bank", spec) },
    });
  });
  const directory = { sites, members: sites.map(({ name }) => ({ id: `${name}-0`, site: name, power: 12 })) };
  const releases = { serving: { revision: "", spec }, green: undefined };
  const [map, ...workloads] = gatewayObjects(
    { swarm, spec, directory, validators: [{ ...identity, power: 12 }], ...releases },
    platform,
  );
  const parsed = parseConfig(gatewayProgram, JSON.parse(textAt(map?.object["data"], "config.json")));
  const { data } = configObject(
    { swarm, spec, directory, identity, region: "eu-west", genesis: undefined, others: [] },
    platform,
  );
  return { gateway: parsed, workloads, peers: JSON.parse(textAt(data, "config.json")).peers };
}

test("sites that join reach the configurations without a restart, and one without an address still counts", () => {
  const { gateway, workloads, peers } = build({ b: "b.example", c: "" });
  expect(gateway).toMatchObject({
    validators: [
      { seat: "own-0", power: 12 },
      { site: "b", url: "https://b.example:2" },
    ],
    unlistedPower: 12,
  });
  expect(peers).toEqual([{ seat: "b-0", addresses: ["/dns/b.example/tcp/1"] }]);
  expect(workloads).toEqual(build({}).workloads);
});

test("gateways need the keys of their site's institutions only, and restart when it gets another", () => {
  const { gateway, workloads } = build({ b: "b.example" }, bics.slice(0, 1));
  expect(gateway.institutions.map(({ bic }) => bic)).toEqual(bics.slice(0, 1));
  expect(workloads).not.toEqual(build({ b: "b.example" }).workloads);
});

test("of another site's certificates, only its validators' counts as a seat", () => {
  expect(build({ b: "b.example" }).gateway.sites?.["b"]?.subjects).toEqual(["CN=b-validator,O=bank"]);
});

test("other sites recognise both archivers of each of eight zones", () => {
  const names = Array.from({ length: 8 }, (_, at) => `Z${at}`);
  const archive = { ...fullSpec.archive!, zones: names.map((name) => ({ ...fullSpec.archive!.zones[0]!, name })) };
  const regions = fullSpec.regions.map((region) => ({ ...region, zones: names }));
  const institutions = names.map((zone) => ({ ...fullSpec.gateway.institutions[0]!, zone }));
  const zoned = { ...fullSpec, archive, regions, gateway: { ...fullSpec.gateway, institutions } };
  const { subjects } = siteProfileSchema.parse({ subjects: siteSubjects("own", "bank", zoned) });
  expect(subjects.filter((subject) => subject.includes("OU=zone-Z"))).toHaveLength(16);
});
